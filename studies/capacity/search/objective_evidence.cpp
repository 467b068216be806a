#include "studies/capacity/search/objective_evidence.hpp"

#include <algorithm>
#include <cmath>
#include <utility>

#include "studies/capacity/search/floor_estimate.hpp"

namespace lockmark::capacity {
namespace {

// Even long steps cannot tell rates apart that differ by less than this factor.
constexpr double blind_spot = 1.03;

}  // namespace

void objective_evidence::add(step_sample step) {
  steps_.push_back(std::move(step));
  estimate();
}

objective_evidence objective_evidence::undisturbed() const {
  objective_evidence rest(goal_, ceiling_per_s_);
  for (const step_sample& s : steps_) {
    if (!s.disturbed || (!s.overloaded && s.late.share <= allowed())) rest.steps_.push_back(s);
  }
  if (!rest.steps_.empty()) rest.estimate();
  return rest;
}

// Near the limit, bursts of late attempts come from the queue. Well below it, they are stalls.
void objective_evidence::estimate() {
  if (edge_.is_empty()) edge_ = {goal_, steps_, usual_stall_s(steps_, 0), ceiling_per_s_};
  edge_ = {goal_, steps_, usual_stall_s(steps_, low_per_s()), ceiling_per_s_};
}

// A bad step lowers the median at once, and would then exclude itself. A high quantile is steadier.
double objective_evidence::low_per_s() const {
  double limit_per_s = std::min(edge_.quantile_per_s(0.9), highest_per_s());
  for (const step_sample& s : steps_) {
    if (s.overloaded) limit_per_s = std::min(limit_per_s, s.rate_per_s);
  }
  return 1.02 * operating_share * std::max(limit_per_s, estimate_per_s());
}

double objective_evidence::highest_per_s() const {
  return std::ranges::max_element(steps_, {}, &step_sample::rate_per_s)->rate_per_s;
}

double objective_evidence::estimate_per_s() const {
  return std::min(edge_.quantile_per_s(0.5), highest_per_s());
}

// A step starts with an empty queue, so it can pass at a rate slightly above the limit. That error
// grows if the step has few attempts, or is short compared to the latency limit. It matters
// only for a steep rise, which takes a long queue.
double objective_evidence::lower_bound_per_s(double doubt) const {
  const double median = edge_.quantile_per_s(0.5);
  double length_s = 0;
  for (const step_sample& s : steps_) {
    if (s.rate_per_s >= 0.9 * median) length_s = std::max(length_s, s.length_s());
  }
  const double limit_s = goal_.limit_s();
  const double unseen =
      length_s > 0 ? (2.5 / std::sqrt(median * length_s)) + (0.5 * limit_s / length_s) : 0;
  const double error =
      std::hypot(std::log(median / edge_.quantile_per_s(doubt)),
                 std::log(blind_spot) + (std::min(unseen, 0.2) * std::min(1.0, edge_.slope() / 6)));
  return median / std::exp(error);
}

// The confirmation rejects about half of the rates that are too high. With this doubt, a confirmed
// rate is below the limit with a probability of more than 95 %.
double objective_evidence::planned_per_s() const {
  constexpr double doubt = 0.08;
  return std::min(operating_share * estimate_per_s(), lower_bound_per_s(doubt));
}

std::optional<rate_interval> objective_evidence::limit() const {
  constexpr double tail = 0.025;
  // With stalls, lateness rises gently at first, which leads the model to underestimate the limit.
  constexpr double high_tail = 0.004;
  const double no_limit = edge_.chance_of_no_limit();
  const double high_per_s = edge_.quantile_per_s(1 - tail);
  const bool is_located = high_per_s <= blind_spot * highest_per_s() ||
                          highest_per_s() >= operating_share * ceiling_per_s_;
  if (no_limit > 0.5 || !is_located) return std::nullopt;
  const bool may_be_none = no_limit >= tail || stalls_may_break_it();
  // Stalls come in clusters, so a search that met any may have met far fewer than usual. The
  // allowance was chosen by simulation.
  const bool has_stalls = std::ranges::any_of(
      steps_, [](const step_sample& s) { return !s.overloaded && !s.stalls_s.empty(); });
  const double unseen_stalls = has_stalls ? 0.85 : 1;
  return rate_interval{
      .low = may_be_none ? 0 : unseen_stalls * lower_bound_per_s(tail - no_limit),
      .estimate = estimate_per_s(),
      .high = std::min(edge_.quantile_per_s(1 - high_tail), 1.2 * high_per_s) * blind_spot};
}

bool objective_evidence::stalls_may_break_it() const {
  return bound_stalled_share(steps_, low_per_s(), 0.05).high > allowed();
}

}  // namespace lockmark::capacity
