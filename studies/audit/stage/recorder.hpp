// Builds the history and the trace of one attempt. Calls that outlive the attempt keep it alive.
#pragma once

#include <algorithm>
#include <cstddef>
#include <string>
#include <utility>
#include <vector>

#include "harness/base/async/wait_queue.hpp"
#include "studies/audit/model/history.hpp"
#include "studies/audit/stage/trace.hpp"

namespace lockmark::audit {

// The first word tells a refusal from a grant, unless it is a value such as the owner's id.
inline std::string first_word_of(const wire_message& reply) {
  return reply.text.substr(0, reply.text.find_first_of(" \"/0123456789"));
}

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

  // Records a request, or the reply to one.
  void add_message(std::uint32_t process, std::uint64_t connection,
                   std::optional<std::uint32_t> key, const wire_message& m) {
    if (m.role == wire_role::request) {
      unanswered_[{process, connection, m.exchange}] = events.requests.size();
      events.requests.push_back({process, key, m.name, stamp()});
    } else if (m.role == wire_role::reply) {
      const auto asked = unanswered_.extract({process, connection, m.exchange});
      if (asked.empty() || asked.mapped() >= events.requests.size()) return;
      events.requests[asked.mapped()].answered = stamp();
      events.requests[asked.mapped()].reply_kind = m.text.size() == 1 ? m.text : first_word_of(m);
    }
  }

  history events;
  trace log;
  wait_queue has_news;  // woken when a call returns

 private:
  loop& loop_;
  // Places in events.requests, by process, connection and exchange.
  std::map<std::tuple<std::uint32_t, std::uint64_t, std::uint64_t>, std::size_t> unanswered_;
};

}  // namespace lockmark::audit
