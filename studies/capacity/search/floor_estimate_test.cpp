#include "studies/capacity/search/floor_estimate.hpp"

#include <gtest/gtest.h>

#include <cmath>
#include <vector>

namespace lockmark::capacity {
namespace {

// Ten seconds, with independent late attempts.
step_sample step_at(double rate_per_s, double share) {
  return {.rate_per_s = rate_per_s,
          .late = {
              .share = share, .attempts = std::llround(10 * rate_per_s), .worth = 10 * rate_per_s}};
}

TEST(floor_estimate, is_the_share_that_does_not_fall_with_the_rate) {
  std::vector<step_sample> steps(5, step_at(100, 0.03));
  EXPECT_EQ(bound_floor(steps, 100, 0.025).low, 0);
  steps.push_back(step_at(800, 0.03));
  const bounds flat = bound_floor(steps, 100, 0.025);
  EXPECT_NEAR(flat.value, 0.03, 1e-9);
  EXPECT_GT(flat.low, 0.02);
  EXPECT_LT(flat.high, 0.04);
  steps.back() = step_at(800, 0.24);
  EXPECT_NEAR(bound_floor(steps, 100, 0.025).value, 0, 1e-9);
}

TEST(floor_estimate, is_not_established_by_one_bad_step) {
  std::vector<step_sample> steps(5, step_at(100, 0));
  steps[2] = step_at(100, 0.3);
  steps.push_back(step_at(800, 0));
  const bounds floor = bound_floor(steps, 100, 0.025);
  EXPECT_NEAR(floor.value, 0.06, 1e-9);
  EXPECT_LT(floor.low, 0.01);
}

TEST(floor_estimate, counts_a_long_stall_at_any_rate_but_not_the_throttling_of_an_overload) {
  std::vector<step_sample> steps(9, step_at(100, 0));
  steps.push_back(step_at(800, 0.5));
  steps.back().stalls_s.assign(50, 0.06);
  EXPECT_EQ(bound_stalled_share(steps, 100, 0.05).high, 0);
  EXPECT_LT(bound_floor(steps, 100, 0.025).high, 0.001);
  steps.back().stalls_s = {1};
  // The exact Poisson bound after one event is 4.74.
  EXPECT_NEAR(bound_stalled_share(steps, 100, 0.05).high, 0.0474, 0.001);
  EXPECT_GT(bound_floor(steps, 100, 0.025).high, 0.03);
}

}  // namespace
}  // namespace lockmark::capacity
