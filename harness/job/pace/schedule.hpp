// When the next arrival is due: schedules as pure functions of (rate, seed, worker).
//
// Offsets count from the start of the load; a schedule reads no clock, waits for nobody and never
// catches up or slows down: a late arrival stays due at its own time.
#pragma once

#include <cstdint>
#include <optional>
#include <random>
#include <utility>
#include <variant>
#include <vector>

#include "harness/base/stats/random.hpp"
#include "harness/base/time/clock.hpp"
#include "harness/job/job.hpp"
#include "harness/job/values/quantity.hpp"

namespace lockmark::pace {

// The part of the load that one worker drives: number `worker` of `workers`. Invariant:
// worker < workers.
struct share {
  std::uint32_t worker = 0;
  std::uint32_t workers = 1;
};

// The offset of arrival `index` (from 0) at a constant rate: index * per / events, rounded down to
// the nanosecond and computed exactly, so nothing drifts. Saturates at the largest duration.
duration constant_offset(config::rate rate, std::uint64_t index);

// Converts a number of expected arrivals to the time by which `load.stages` has made them due.
class ramp {
 public:
  // The warm-up runs at the initial rate, and the stages follow it.
  explicit ramp(const config::job& job);

  // The offset from the start of the load, or nothing after the last stage. REQUIRES: `arrivals`
  // never decreases.
  std::optional<duration> offset_of(double arrivals);

 private:
  std::vector<config::load_stage> stages_;
  std::size_t current_ = 0;
  double passed_ = 0;  // arrivals of the stages before the current one
};

// The arrivals of one worker, in order. The same arguments always give the same plan.
class schedule {
 public:
  // No scheduled arrivals: in a closed loop the next attempt begins when the last one ends.
  static schedule closed();

  // Arrivals of the whole load at 0, 1/rate, 2/rate, ...; arrival i belongs to worker i mod
  // workers.
  static schedule constant(config::rate total, share mine);

  // Any number of arrivals at 0, for a burst.
  static schedule at_once(share mine);

  // Poisson arrivals. The workers' parts are independent Poisson processes of rate total / workers,
  // which add up to one of rate `total`; each is seeded with (seed, worker).
  static schedule poisson(config::rate total, share mine, std::uint64_t seed);

  // Arrivals that follow the job's stages, evenly spaced or at random as its loop requires.
  static schedule staged(const config::job& job, share mine);

  // The intended offset of this worker's next arrival; nullopt in a closed loop and after the last
  // stage.
  std::optional<duration> next();

 private:
  struct no_arrivals {};

  struct constant_arrivals {
    config::rate total;
    std::uint64_t index;
    std::uint64_t stride;
    duration next();
  };

  // mt19937_64 because the standard specifies its output: a plan does not depend on the library.
  // The offset keeps fractions of a nanosecond: rounding each gap would bias the rate.
  struct poisson_arrivals {
    double mean_gap_ns;
    double offset_ns;
    std::mt19937_64 random;
    duration next();
  };

  struct staged_arrivals {
    ramp rates;
    double count;   // of expected arrivals so far, over all workers
    double stride;  // the number of workers
    std::optional<std::mt19937_64> random;
    std::optional<duration> next();
  };
  using arrivals = std::variant<no_arrivals, constant_arrivals, poisson_arrivals, staged_arrivals>;
  explicit schedule(arrivals plan) : plan_(std::move(plan)) {}

  arrivals plan_;
};

// The arrivals of an open loop: when each is due, and what it wants (R2). The n-th arrival of a
// seed wants the same key for the same time in every run, whichever client serves it. So two runs
// can be compared arrival by arrival.
//
// REQUIRES: a loop whose attempts arrive by a rate.
schedule schedule_of(const config::job& job, share mine);

// The number of a worker's n-th arrival (from 0) over the whole load.
constexpr std::uint64_t number_of(std::uint64_t n, share mine) {
  return n * mine.workers + mine.worker;
}

// From which its key is drawn, and then its hold.
constexpr stats::random_source random_of_arrival(std::uint64_t seed, std::uint64_t number) {
  // Streams of lower numbers are clients'.
  constexpr std::uint64_t first = std::uint64_t{1} << 32;
  return {seed, first + number};
}

// A worker's n-th key with `keys: unique`. Keys repeat only after `keys` attempts, and then on the
// same worker.
constexpr std::uint32_t unique_key(std::uint64_t n, share mine,
                                   std::uint64_t keys = config::max_keys) {
  return static_cast<std::uint32_t>(number_of(n % (keys / mine.workers), mine));
}

}  // namespace lockmark::pace
