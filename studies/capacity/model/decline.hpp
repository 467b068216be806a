// Finds a lock that still meets the objectives at the wanted rate, but would soon miss them.
//
// A search offers the wanted rate in its first and in its last steps, so the load cannot explain a
// difference between them. Noise can, but it only adds latency. The comparison is therefore between
// the slowest of the first steps and the fastest of the last. A clear rise is extended in a
// straight line, and counts if it would break an objective within `decline_horizon_s`.
#pragma once

#include <cstddef>
#include <optional>
#include <span>

#include "studies/capacity/search/objective.hpp"
#include "studies/capacity/search/probed.hpp"

namespace lockmark::capacity {

inline constexpr double decline_horizon_s = 600;
inline constexpr std::size_t closing_steps = 2;

struct decline {
  double rate_per_s = 0;
  // The objective whose percentile rose. Nothing if it was the time of a call.
  std::optional<std::size_t> objective{};
  bool is_of_releases = false;
  double first_s = 0;
  double last_s = 0;
  double within_s = 0;  // the time between the two
  double left_s = 0;    // until an objective is missed at this pace; 0 if no headroom is left
  // The percentile ended among failed attempts, so `last_s` only ranks it and must not be shown.
  bool ends_in_failures = false;
};

// The first closing step that clearly missed an objective or had too many failures, or null.
const probed* find_missed_closing_step(std::span<const probed> steps);

// The decline that leaves the least time. `limit_per_s` is the estimated limit, if there is one.
// Nothing unless the search ended with its closing steps.
std::optional<decline> find_decline(std::span<const probed> steps,
                                    std::span<const objective> objectives,
                                    std::optional<double> limit_per_s);

}  // namespace lockmark::capacity
