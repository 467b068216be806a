#include "studies/capacity/model/decline.hpp"

#include <gtest/gtest.h>

#include <vector>

namespace lockmark::capacity {
namespace {

// Seven steps of 10 s at 100/s, of which the last two are closing steps. Times are in ms.
std::vector<probed> steps_of(const std::vector<double>& service, const std::vector<double>& tail) {
  std::vector<probed> steps(7);
  for (std::size_t i = 0; i < steps.size(); ++i) {
    steps[i].what = {.rate_per_s = 100, .length_s = 10, .is_closing = i >= 5};
    steps[i].started_s = 10 * static_cast<double>(i);
    steps[i].service_s = service.at(i) / 1000;
    steps[i].tail_s = steps[i].far_tail_s = {tail.at(i) / 1000};
  }
  return steps;
}

std::optional<decline> decline_of(const std::vector<probed>& steps, double limit_per_s = 200) {
  const objective goal{.quantile = 0.99, .limit_ns = 100'000'000};
  return find_decline(steps, {&goal, 1}, limit_per_s);
}

std::vector<double> always(double ms) {
  std::vector<double> values(7, ms);
  return values;
}

TEST(decline, of_the_service_time_counts_if_it_would_soon_use_up_the_headroom) {
  const auto steps = steps_of({5, 5, 5, 5.6, 5.8, 6, 6.2}, always(20));
  const decline found = decline_of(steps).value_or(decline{});
  EXPECT_FALSE(found.objective);
  EXPECT_EQ(found.within_s, 30);
  EXPECT_NEAR(found.left_s, 180, 1e-6);
  EXPECT_FALSE(decline_of(steps, 2000));
}

TEST(decline, of_a_fast_server_counts_if_it_has_lasted) {
  EXPECT_TRUE(decline_of(steps_of({0.7, 0.72, 0.75, 0.87, 0.9, 0.93, 0.95}, always(4))));
}

TEST(decline, of_the_tail_counts_sooner_close_to_the_objective) {
  EXPECT_TRUE(decline_of(steps_of(always(1), {40.6, 44.4, 48.7, 70, 80, 90.8, 95.9})));
  EXPECT_TRUE(decline_of(steps_of(always(1), {67.9, 69.3, 71.1, 79, 85, 87.6, 86.9})));
  EXPECT_FALSE(decline_of(steps_of(always(1), {10, 11, 12, 17, 20, 22, 23})));
}

TEST(decline, is_not_a_percentile_that_jumps_between_two_kinds_of_attempts) {
  auto steps = steps_of(always(1), {5, 6, 5, 61, 10, 61.4, 61.5});
  EXPECT_TRUE(decline_of(steps));
  steps[1].far_tail_s = {0.061};
  EXPECT_FALSE(decline_of(steps));
}

TEST(decline, can_be_in_releases_alone) {
  auto steps = steps_of(always(1), always(5));
  for (probed& step : steps) step.release_s = 0.001 + (0.002 * step.started_s);
  EXPECT_TRUE(decline_of(steps).value_or(decline{}).is_of_releases);
}

TEST(closing_step, is_missed_if_requests_start_to_fail) {
  auto steps = steps_of(always(5), always(20));
  steps[3].found.granted_share = 0.5;
  EXPECT_EQ(find_missed_closing_step(steps), nullptr);
  steps.back().found.granted_share = 0.982;
  EXPECT_EQ(find_missed_closing_step(steps), &steps.back());
}

TEST(decline, is_not_a_slow_phase_of_the_machine) {
  EXPECT_FALSE(decline_of(steps_of({5, 5, 5, 5, 5, 7, 7}, always(20))));
  EXPECT_FALSE(decline_of(steps_of({5, 6, 5, 6, 6, 6, 6}, always(20))));
  EXPECT_FALSE(decline_of(steps_of({0.2, 0.2, 0.2, 0.27, 0.27, 0.27, 0.27}, always(20))));
  EXPECT_FALSE(decline_of(steps_of(always(5), {20, 20, 20, 90, 90, 90, 21})));
}

TEST(decline, of_the_tail_counts_unless_the_host_explains_it) {
  auto steps = steps_of(always(5), {15, 18, 20, 90, 90, 60, 65});
  const decline found = decline_of(steps).value_or(decline{});
  EXPECT_EQ(found.objective, 0U);
  EXPECT_NEAR(found.left_s, 30, 1e-6);
  steps.back().noise.longest_lag_s = 0.03;
  EXPECT_FALSE(decline_of(steps));
  EXPECT_FALSE(decline_of(steps_of(always(1), {2, 2, 2, 4, 4, 4, 4})));
}

TEST(decline, is_a_small_rise_that_has_broken_the_objective) {
  auto steps = steps_of(always(5), {95, 95, 95, 95, 95, 105, 105});
  EXPECT_FALSE(decline_of(steps));
  steps[5].found.granted_share = steps[6].found.granted_share = 0.9;
  EXPECT_EQ(decline_of(steps).value_or(decline{.left_s = 1}).left_s, 0);
}

TEST(decline, needs_the_closing_steps) {
  auto steps = steps_of(always(5), {15, 18, 20, 90, 90, 90, 90});
  steps.pop_back();
  EXPECT_FALSE(decline_of(steps));
}

}  // namespace
}  // namespace lockmark::capacity
