// One worker's arrivals in an open loop, from a schedule or from a trace.
#pragma once

#include <optional>

#include "harness/job/pace/schedule.hpp"
#include "harness/job/trace/spool.hpp"

namespace lockmark::pace {

struct arrival {
  duration due{};                    // since the start of the load
  std::uint64_t number = 0;          // over all workers
  std::optional<std::uint32_t> key;  // from a trace
  std::optional<duration> hold;      // from a trace
};

class arrivals {
 public:
  // If `endless`, a trace starts again at its end. Throws usage_error if it cannot be read.
  arrivals(const config::job& job, share mine, bool endless);

  // Nothing after the last arrival.
  std::optional<arrival> next();

  // Whether the job has stages that end at a rate above zero, and that rate is not yet resumed.
  bool can_resume() const { return last_per_s_ > 0; }
  // Continues at that rate for the cooldown, with offsets from zero. REQUIRES: can_resume().
  void resume();

 private:
  std::optional<arrival> next_traced(trace::spool_reader& rows, std::uint64_t number);

  const config::job* job_;
  share mine_;
  bool endless_;
  std::uint64_t count_ = 0;
  double last_per_s_ = 0;
  schedule schedule_;
  std::optional<trace::spool_reader> trace_;
  trace::row_range range_;
};

// Maps the offsets of arrivals to times, at a speed that can change during the load.
class playback {
 public:
  playback(time_point start, double speed) : anchor_(start), speed_(speed) {}

  double speed() const { return speed_; }
  // A speed of 0 pauses the arrivals. Any that are overdue, starting with `next`, are postponed.
  void set_speed(double speed, time_point now, duration next);
  // time_point::max() while paused.
  time_point time_of(duration offset) const;

 private:
  time_point anchor_;
  duration offset_at_anchor_{};
  double speed_;
};

}  // namespace lockmark::pace
