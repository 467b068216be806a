// The arrivals of an open loop that a worker still has to start after the load was stopped.
//
// A worker that is late at the stop has missed arrivals that were due in the measurement window.
// Omitting them would hide the delay. However, a worker that cannot keep up with its rate would
// need a long time to catch up, so it owes only a limited number. A trace is always replayed whole.
#pragma once

#include <cstdint>

#include "harness/config/job.hpp"
#include "harness/time/clock.hpp"

namespace lockmark::run {

class owed_arrivals {
 public:
  // The default size of the backlog, which would drop any further ones.
  static constexpr std::uint64_t limit = 10'000;

  void stop(time_point now, const config::job& job) {
    if (is_stopped()) return;
    until_ = now;
    left_ = job.trace_spool.empty() ? limit : UINT64_MAX;
  }
  void cancel() { until_ = time_point::min(); }
  void count_start() {
    if (is_stopped() && --left_ == 0) cancel();
  }

  bool is_stopped() const { return until_ != time_point::max(); }
  // Before the stop, this is true for every arrival.
  bool includes(time_point due) const { return due <= until_; }

 private:
  time_point until_ = time_point::max();
  std::uint64_t left_ = 0;
};

}  // namespace lockmark::run
