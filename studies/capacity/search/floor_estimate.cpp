#include "studies/capacity/search/floor_estimate.hpp"

#include <algorithm>
#include <cmath>

#include "harness/base/stats/distributions.hpp"

namespace lockmark::capacity {
namespace {

// Wilson and Hilferty's approximation. `z` is the same quantile of the normal distribution.
double gamma_quantile(double mean, double variance, double z) {
  if (mean <= 0) return 0;
  const double v = variance / (9 * mean * mean);
  return mean * std::pow(std::max(0.0, 1 - v + (z * std::sqrt(v))), 3);
}

// The upper bound allows for one more event of `event_s` that was missed by chance.
bounds bound_events(double sum_s, double variance_s2, double event_s, double length_s, double z) {
  const double high_s = gamma_quantile(sum_s + event_s, variance_s2 + (event_s * event_s), z);
  return {.value = std::min(1.0, sum_s / length_s),
          .low = std::min(1.0, gamma_quantile(sum_s, variance_s2, -z) / length_s),
          .high = std::min(1.0, high_s / length_s)};
}

struct stall_totals {
  double sum_s = 0;
  double squares_s2 = 0;
  double length_s = 0;  // of all steps
};

stall_totals total_stalls(std::span<const step_sample> steps, double low_per_s) {
  stall_totals all;
  for (const step_sample& s : steps) {
    all.length_s += s.length_s();
    if (s.rate_per_s > low_per_s && s.rare_stall_s() <= 0) continue;
    for (const double stall_s : s.stalls_s) {
      all.sum_s += stall_s;
      all.squares_s2 += stall_s * stall_s;
    }
  }
  return all;
}

// The steps in a range of rates. Late attempts are counted as the time in which they arrived.
struct pooled_steps {
  int count = 0;
  double length_s = 0;
  double attempts = 0;
  double late_s = 0;
  double overloaded_s = 0;    // the part of `late_s` in overloaded steps
  double independent_s2 = 0;  // the variance of `late_s` if attempts were independent
  double within_s2 = 0;       // according to the bursts within each step
  double between_s2 = 0;      // according to the differences between the steps

  double share() const { return late_s / length_s; }
  double rate_per_s() const { return attempts / length_s; }
};

pooled_steps pool_steps(std::span<const step_sample> steps, double above_per_s, double to_per_s) {
  const auto is_included = [=](const step_sample& s) {
    return s.rate_per_s > above_per_s && s.rate_per_s <= to_per_s && s.late.worth > 0;
  };
  pooled_steps p;
  for (const step_sample& s : steps) {
    if (!is_included(s)) continue;
    ++p.count;
    p.length_s += s.length_s();
    p.attempts += s.attempts();
    const double late_s = s.late.share * s.length_s();
    p.late_s += late_s;
    p.overloaded_s += s.overloaded ? late_s : 0;
    p.independent_s2 += late_s * (1 - s.late.share) / s.rate_per_s;
    p.within_s2 += late_s * (1 - s.late.share) * s.length_s() / s.late.worth;
  }
  for (const step_sample& s : steps) {
    if (!is_included(s) || p.count < 2) continue;
    const double off_s = (s.late.share - p.share()) * s.length_s();
    p.between_s2 += off_s * off_s * p.count / (p.count - 1);
  }
  return p;
}

}  // namespace

double usual_stall_s(std::span<const step_sample> steps, double low_per_s) {
  const stall_totals stalls = total_stalls(steps, low_per_s);
  const pooled_steps low = pool_steps(steps, 0, low_per_s);
  const double unexplained_s2 =
      std::max(low.between_s2, low.within_s2) - (chance_variation * low.independent_s2);
  return std::max(stalls.sum_s > 0 ? stalls.squares_s2 / stalls.sum_s : 0,
                  low.late_s > 0 ? unexplained_s2 / low.late_s : 0);
}

bounds bound_stalled_share(std::span<const step_sample> steps, double low_per_s, double doubt) {
  const stall_totals stalls = total_stalls(steps, low_per_s);
  if (stalls.sum_s <= 0 || stalls.length_s <= 0) return {};
  return bound_events(stalls.sum_s, stalls.squares_s2, stalls.squares_s2 / stalls.sum_s,
                      stalls.length_s, stats::student_quantile(doubt, HUGE_VAL));
}

bounds bound_floor(std::span<const step_sample> steps, double low_per_s, double doubt) {
  const pooled_steps low = pool_steps(steps, 0, low_per_s);
  if (low.count == 0) return {.high = 1};
  const double event_s = std::max(usual_stall_s(steps, low_per_s), 1 / low.rate_per_s());
  const double variance_s2 =
      std::max({low.within_s2, low.between_s2, low.late_s / low.rate_per_s()});
  bounds b = bound_events(low.late_s, variance_s2, event_s, low.length_s,
                          stats::student_quantile(doubt, std::max(3, low.count - 1)));
  // Lateness that the load causes falls at least in proportion to the rate.
  const pooled_steps faster =
      pool_steps(steps, std::max(low_per_s, 2 * low.rate_per_s()), 20 * low_per_s);
  if (low.overloaded_s > low.late_s / 2) return {.high = b.high};
  if (faster.count == 0) return {.value = b.value, .low = 0, .high = b.high};
  const double ratio = low.rate_per_s() / faster.rate_per_s();
  const auto without_load = [&](double share) {
    return std::clamp((share - (ratio * faster.share())) / (1 - ratio), 0.0, share);
  };
  return {.value = without_load(b.value),
          .low = low.count < 2 ? 0 : without_load(b.low),
          .high = b.high};
}

}  // namespace lockmark::capacity
