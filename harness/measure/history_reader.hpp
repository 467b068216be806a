// Feeds the merged events of several sources to a checker, in bounded time and memory. If the
// checker cannot keep up, it shrinks the sample of keys and asks the sources to follow.
#pragma once

#include <cstdint>
#include <functional>
#include <vector>

#include "harness/base/time/clock.hpp"
#include "harness/measure/check/merge.hpp"
#include "harness/measure/history_checker.hpp"

namespace lockmark::run {

struct reading_limits {
  std::function<time_point()> now{};  // empty: there are no limits
  duration slice = std::chrono::milliseconds{20};
  std::size_t backlog_events = check::default_backlog_events;
};

// The time that the checker gets for its backlog after the load has ended.
inline constexpr duration checking_after_load = std::chrono::seconds{3};

class history_reader {
 public:
  using event_sink = std::function<void(const check::event&)>;

  // The journals and the window must outlive this. `sink`, if any, receives the events of the
  // attempts that began on a checked key.
  history_reader(const std::vector<check::journal*>& sources, const history_checker::shape& shape,
                 window& w, reading_limits limits, event_sink sink = {});

  // Checks events for one slice of time.
  void read();
  // The last slice ended before all available events were read.
  bool is_behind() const { return behind_; }
  // It is so far behind that no more events should be fetched for now.
  bool is_full() const { return behind_ && backlog_ > limits_.backlog_events; }
  std::int64_t reported_until_ns() const { return merger_.reported_until_ns(); }
  // The backlog must be finished in this time. If none is left, checking stops.
  void hurry(duration left);

  history_checker& checker() { return checker_; }
  const history_checker& checker() const { return checker_; }

 private:
  std::size_t tolerable_backlog() const;
  void limit_backlog();

  window& window_;
  const reading_limits limits_;
  const event_sink sink_;
  check::merger merger_;
  history_checker checker_;
  duration tolerable_lag_;
  bool behind_ = false;
  std::size_t backlog_ = 0;
  time_point advanced_at_;  // when it last read an event
  std::uint64_t checked_events_ = 0;
  std::int64_t cpu_ns_ = 0;
};

}  // namespace lockmark::run
