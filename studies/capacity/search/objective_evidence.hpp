// All steps of a rate search for one objective, and what follows from them.
#pragma once

#include <cmath>
#include <optional>
#include <span>
#include <vector>

#include "studies/capacity/search/edge_estimate.hpp"
#include "studies/capacity/search/objective.hpp"
#include "studies/capacity/search/search_conclusion.hpp"

namespace lockmark::capacity {

class objective_evidence {
 public:
  // The limit is known to be at most `ceiling_per_s`.
  explicit objective_evidence(const objective& goal, double ceiling_per_s = HUGE_VAL)
      : goal_(goal), ceiling_per_s_(ceiling_per_s) {}

  void add(step_sample step);
  // The same without the steps that missed the objective because of the load generator or its host.
  objective_evidence undisturbed() const;

  double allowed() const { return goal_.allowed(); }
  std::span<const step_sample> steps() const { return steps_; }

  // The following functions REQUIRE a step.
  const edge_estimate& edge() const { return edge_; }
  // The median of the limit, but not above the highest rate that was tried.
  double estimate_per_s() const;
  // Up to this rate, the load alone should not break the objective.
  double low_per_s() const;
  // `operating_share` of the estimate, or a lower confidence bound of the limit if that is lower.
  double planned_per_s() const;
  // Nothing unless the limit is probably within the rates that were tried, or near the ceiling.
  std::optional<rate_interval> limit() const;
  // Whether stalls are too long or too many to rule out that they alone break the objective.
  bool stalls_may_break_it() const;

 private:
  void estimate();
  double lower_bound_per_s(double doubt) const;
  double highest_per_s() const;

  objective goal_;
  double ceiling_per_s_;
  std::vector<step_sample> steps_;
  edge_estimate edge_;
};

}  // namespace lockmark::capacity
