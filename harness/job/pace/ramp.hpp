// Arrivals at a rate that changes over time, as set by `load.stages`.
#pragma once

#include <optional>
#include <vector>

#include "harness/job/job.hpp"

namespace lockmark::pace {

// Converts a number of expected arrivals to the time by which that many are due.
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

}  // namespace lockmark::pace
