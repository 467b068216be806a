// Builds the history and the trace of one attempt. Calls that outlive the attempt keep it alive.
#pragma once

#include <algorithm>
#include <cstddef>
#include <string>
#include <utility>
#include <vector>

#include "harness/async/wait_queue.hpp"
#include "studies/audit/model/history.hpp"
#include "studies/audit/stage/trace.hpp"

namespace lockmark::audit {

class recorder {
 public:
  // See trace for `noise` and `secrets`.
  recorder(loop& l, std::vector<std::string> noise, std::vector<std::string> secrets)
      : log(l, std::move(noise), std::move(secrets)), has_news(l), loop_(l) {}

  // The time of a new event, which is later than that of every other.
  time_point stamp() { return events.now = std::max(loop_.now(), events.now + duration{1}); }

  // A fault that is over at once.
  void add_fault(std::uint32_t process, disruption what) {
    const time_point at = stamp();
    events.faults.push_back({process, what, at, stamp()});
  }
  void begin_fault(std::uint32_t process, disruption what) {
    events.faults.push_back({process, what, stamp()});
  }
  void end_faults(std::uint32_t process) {
    for (fault_record& f : events.faults) {
      if (f.process == process && f.ended == never && f.what != disruption::exit) f.ended = stamp();
    }
  }

  history events;
  trace log;
  wait_queue has_news;  // woken when a call returns

 private:
  loop& loop_;
};

}  // namespace lockmark::audit
