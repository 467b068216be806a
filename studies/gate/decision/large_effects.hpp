// Stops a session early if the candidate is far worse than noise or a restart can explain.
//
// The sequential test uses little more than the sign of each round, so it needs about a dozen
// rounds for a slowdown of any size. This test looks at the gap between the sides instead: the
// factor by which the candidate's best block is worse than the baseline's worst.
//
// Suppose that the sides are equal, and that noise makes a process far slower with probability p.
// A gap then needs a slow candidate and a normal baseline in every round. For n rounds, that chance
// is (p * (1 - p))^n, which is at most 4^-n: less than 0.1 % for five rounds.
//
// Three rounds are enough if the throughput has a gap that no noise reaches. That does not hold for
// a percentile, which can jump from the time of a free lock to that of a wait.
#pragma once

#include "studies/gate/decision/samples.hpp"

namespace lockmark::gate {

// The share of a session's false alarms that is set aside for this test.
inline constexpr double large_effect_alarms = 0.001;

// In all functions, `index` is the position of the metric in each block's values.
// REQUIRES: each side has at least one block.

// The gap as a factor. It is below 1 if the sides overlap, and 0 if a bound makes it uncertain.
double gap_between_sides(const metric& m, std::size_t index, const samples& all);

// Whether the gap is so wide that more such blocks would prove a regression. Once this is false,
// more blocks cannot make it true.
bool has_wide_gap(const metric& m, std::size_t index, const samples& all);

bool is_large_effect_proven(const metric& m, std::size_t index, const samples& all);

}  // namespace lockmark::gate
