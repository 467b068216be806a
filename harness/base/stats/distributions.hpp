// Probability distributions. Only distributions.cpp includes Boost.Math, which is slow to compile.
#pragma once

#include <cstdint>

namespace lockmark::stats {

// The value that Student's t exceeds with probability `tail`. REQUIRES: 0 < tail < 1, freedom > 0.
double student_quantile(double tail, double freedom);

// For the number X of successes in n trials, each with probability q: the largest k with
// P(X < k) <= tail. REQUIRES: n >= 0, 0 < q < 1, and 0 < tail <= 0.5.
std::int64_t binomial_lower_bound(std::int64_t n, double q, double tail);

}  // namespace lockmark::stats
