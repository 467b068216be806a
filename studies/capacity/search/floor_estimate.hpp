// Bounds on the floor: the share of attempts that are late at any rate, mostly because of stalls.
//
// A stall delays every attempt that arrives during it, so the evidence grows with the time observed
// and not with the number of attempts. The bounds are those of a sum of few events of unequal size
// (Fay and Feuer, 1997).
#pragma once

#include <span>

#include "studies/capacity/search/probe.hpp"

namespace lockmark::capacity {

// The usual time for which one event makes all attempts late, weighted by that time. It is taken
// from the stalls of all steps, and from the variation between the steps up to `low_per_s`.
double usual_stall_s(std::span<const step_sample> steps, double low_per_s);

// The share of the time of all steps that stalls took. Above `low_per_s`, only rare stalls count.
// Each bound is wrong with probability `doubt`. All values are 0 if there was no such stall.
bounds bound_stalled_share(std::span<const step_sample> steps, double low_per_s, double doubt);

// The floor according to the steps up to `low_per_s`. Faster steps show how much of their lateness
// the load may have caused; without such steps, the lower bound is 0.
bounds bound_floor(std::span<const step_sample> steps, double low_per_s, double doubt);

}  // namespace lockmark::capacity
