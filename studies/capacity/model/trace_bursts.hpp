// Finds a burst in a trace that needs a faster server than the replayed period has shown. The
// minute with the most requests need not be the one with the highest peak.
#pragma once

#include <optional>
#include <vector>

#include "studies/capacity/model/findings.hpp"

namespace lockmark::capacity {

// Returns the minute around the worst such burst. Both rates refer to the replayed period.
// Throws usage_error if the trace cannot be read.
std::optional<trace_period> find_unmeasured_burst(const replayed_trace& trace,
                                                  const std::vector<objective>& objectives,
                                                  double confirmed_per_s, double wanted_per_s);

}  // namespace lockmark::capacity
