#include "harness/base/stats/distributions.hpp"

#include <algorithm>
#include <boost/math/distributions/binomial.hpp>
#include <boost/math/distributions/students_t.hpp>
#include <ranges>

namespace lockmark::stats {
namespace {

// By default, Boost.Math computes in long double, which is slow and differs between processors.
using in_double = boost::math::policies::policy<boost::math::policies::promote_double<false>>;

}  // namespace

double student_quantile(double tail, double freedom) {
  const boost::math::students_t_distribution<double, in_double> t(freedom);
  return quantile(complement(t, tail));
}

std::int64_t binomial_lower_bound(std::int64_t n, double q, double tail) {
  const boost::math::binomial_distribution<double, in_double> successes(static_cast<double>(n), q);
  const auto is_in_tail = [&](std::int64_t k) {
    return cdf(successes, static_cast<double>(k)) <= tail;
  };
  const auto counts = std::views::iota(std::int64_t{0}, n + 1);
  return *std::ranges::partition_point(counts, is_in_tail);
}

}  // namespace lockmark::stats
