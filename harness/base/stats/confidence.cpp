#include "harness/base/stats/confidence.hpp"

#include <cmath>

#include "harness/base/stats/distributions.hpp"

namespace lockmark::stats {
namespace {

constexpr double tail = (1 - confidence_level) / 2;

// The bootstrap knows only the number of failures, so the order statistics supply their times.
confidence_interval with_failed_times(confidence_interval redrawn, const confidence_interval& exact,
                                      const quantile_ns& first_failure) {
  if (redrawn.low.censored) redrawn.low = exact.low.censored ? exact.low : first_failure;
  if (redrawn.high.censored) redrawn.high = exact.high.censored ? exact.high : first_failure;
  return redrawn;
}

// A failure ranks behind every grant, so each smaller quantile is another lower bound for it.
void keep_in_order(std::vector<quantile_estimate>& estimates) {
  const auto raise = [](quantile_ns& bound, const quantile_ns& smaller) {
    if (bound.censored) bound.value_ns = std::max(bound.value_ns, smaller.value_ns);
  };
  for (quantile_estimate& each : estimates) raise(each.value, each.interval.low);
  for (quantile_estimate& each : estimates) {
    for (const quantile_estimate& other : estimates) {
      if (other.q < each.q) raise(each.value, other.value);
    }
    raise(each.interval.high, each.value);
  }
}

}  // namespace

std::int64_t samples_needed(double q) {
  // The largest (for low quantiles, the smallest) of n attempts must lie beyond the quantile with a
  // probability of 97.5 %: q^n <= 0.025.
  const double worse = std::max(q, 1 - q);
  return static_cast<std::int64_t>(std::ceil(std::log(tail) / std::log(worse) - 1e-9));
}

bool is_supported(double q, std::int64_t n) {
  return q > 0 && q < 1 && n >= samples_needed(q);
}

rank_interval order_statistic_ranks(double q, std::int64_t n) {
  // The high rank is the low rank of the attempts above the quantile, counted from the other end.
  return {binomial_lower_bound(n, q, tail), n + 1 - binomial_lower_bound(n, 1 - q, tail)};
}

std::optional<confidence_interval> order_statistic_interval(const attempts& all, double q) {
  if (!is_supported(q, all.count())) return std::nullopt;
  const rank_interval ranks = order_statistic_ranks(q, all.count());
  return confidence_interval{all.at_rank(ranks.low), all.at_rank(ranks.high)};
}

confidence_interval wider(const confidence_interval& a, const confidence_interval& b) {
  if (a.high.censored != b.high.censored) return a.high.censored ? a : b;
  // If both are open above, the one that reaches lower.
  if (a.high.censored && a.low.censored != b.low.censored) return a.low.censored ? b : a;
  const std::int64_t width_a = a.high.value_ns - a.low.value_ns;
  const std::int64_t width_b = b.high.value_ns - b.low.value_ns;
  return width_a >= width_b ? a : b;
}

std::vector<quantile_estimate> estimate_quantiles(const attempts& all,
                                                  const interval_bootstrap& series,
                                                  std::span<const double> quantiles,
                                                  std::uint64_t seed) {
  const quantile_ns first_failure = all.at_rank(all.granted.count() + 1);
  const auto redrawn = series.intervals(quantiles, first_failure.value_ns, seed);
  std::vector<quantile_estimate> result;
  for (std::size_t i = 0; i < quantiles.size(); ++i) {
    const double q = quantiles[i];
    quantile_estimate estimate{q, all.count(), false, {}, {}};
    if (const auto exact = order_statistic_interval(all, q)) {
      estimate.supported = true;
      estimate.value = all.at_quantile(q);
      estimate.interval =
          wider(*exact, with_failed_times(redrawn[i].value_or(*exact), *exact, first_failure));
      // Resampled blocks can miss a tail that lies in one interval, such as a stall's.
      const auto is_below = [](const quantile_ns& a, const quantile_ns& b) {
        return !a.censored && !b.censored && a.value_ns < b.value_ns;
      };
      if (is_below(estimate.interval.high, estimate.value)) estimate.interval.high = exact->high;
      if (is_below(estimate.value, estimate.interval.low)) estimate.interval.low = exact->low;
      if (estimate.value.censored && is_supported(q, all.granted.count())) {
        estimate.of_grants_ns = all.granted.value_at_quantile(q);
      }
    }
    result.push_back(estimate);
  }
  keep_in_order(result);
  return result;
}

}  // namespace lockmark::stats
