// Lets a caller change the rate of an open loop while the run is in progress.
#pragma once

#include <cstdint>
#include <optional>

namespace lockmark::run {

struct interval;

// An attempt that was due within the measurement window. Times are relative to its start.
struct finished_attempt {
  std::int64_t due_ns = 0;
  std::int64_t took_ns = 0;  // until it was granted or failed
  bool granted = false;
  std::int64_t count = 1;  // attempts on unchecked keys are reported in groups of similar ones
  bool refused = false;    // before its timeout

  bool operator==(const finished_attempt&) const = default;
};

// The run controller calls a pacer on its own thread.
class pacer {
 public:
  pacer() = default;
  pacer(const pacer&) = delete;
  pacer& operator=(const pacer&) = delete;
  virtual ~pacer() = default;

  // The rate during the warm-up, in attempts per second.
  virtual double warmup_rate() const = 0;

  // Called about every 10 ms. Returns the rate from now on, or nothing to end the run. A rate of 0
  // also drops the backlog. `idle` is true if no attempt is in progress or unusually late.
  virtual std::optional<double> rate(std::int64_t now_ns, bool idle) = 0;

  // Attempts are reported in the order in which they finish, up to about 100 ms late. If
  // the checker cannot keep up, they are later and out of order.
  virtual void see(const finished_attempt& attempt) = 0;
  virtual void see(const interval& measured, std::int64_t at_ns) = 0;
  // Called before rate(): every attempt that was due before this time has its outcome.
  virtual void see_decided(std::int64_t /*until_ns*/) {}
};

}  // namespace lockmark::run
