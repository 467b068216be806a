// Estimates the limit from all steps together. The limit, or edge, is the rate at which exactly as
// many attempts are late as an objective allows.
//
// The odds of a late attempt, relative to the allowed odds, are modeled as
//   floor + (1 - floor) * x * exp(steepness * (x - 1)),   where x = rate / limit.
// The floor does not depend on the rate, and the second term is the tail of the wait in a queue.
// There is no limit if the floor is 1 or more. The posterior of all three is computed on a grid.
#pragma once

#include <cmath>
#include <span>
#include <vector>

#include "studies/capacity/search/objective.hpp"
#include "studies/capacity/search/probe.hpp"

namespace lockmark::capacity {

class edge_estimate {
 public:
  edge_estimate() = default;
  // `stall_s`: the usual time for which one stall makes all attempts late.
  // `ceiling_per_s`: the limit is known to be no higher, whatever the steps show.
  // REQUIRES: a step.
  edge_estimate(const objective& goal, std::span<const step_sample> steps, double stall_s,
                double ceiling_per_s = HUGE_VAL);

  // True after the default constructor. The other functions REQUIRE that it is false.
  bool is_empty() const { return below_.empty(); }
  // The probability that the floor alone breaks the objective.
  double chance_of_no_limit() const { return no_limit_; }
  // The probability that this rate breaks the objective, for either reason.
  double chance_of_missing(double rate_per_s) const;
  // If there is a limit, it lies below this rate with probability `q`.
  double quantile_per_s(double q) const;
  // How steeply the log odds of being late rise with the log rate at the limit.
  double slope() const { return slope_; }

 private:
  std::vector<double> log_rates_;  // the borders of the grid's cells
  std::vector<double> below_;      // if there is a limit, the probability that it is below each
  double ceiling_per_s_ = HUGE_VAL;
  double no_limit_ = 0;
  double slope_ = 1;
};

}  // namespace lockmark::capacity
