#include "studies/capacity/model/instability.hpp"

#include <gtest/gtest.h>

#include <utility>
#include <vector>

namespace lockmark::capacity {
namespace {

// Each step is a rate and its service time in ms.
using rates_and_times = std::vector<std::pair<double, double>>;

std::vector<probed> steps_of(const rates_and_times& measured) {
  std::vector<probed> steps;
  for (const auto& [rate, ms] : measured) {
    probed& step = steps.emplace_back();
    step.what.rate_per_s = step.granted_per_s = rate;
    step.what.length_s = 2;
    step.service_s = ms / 1000;
  }
  return steps;
}

std::optional<service_growth> growth_of(const rates_and_times& measured) {
  return find_service_growth(steps_of(measured));
}

TEST(service_growth, is_found_despite_steps_with_a_queue_and_a_long_round_trip) {
  EXPECT_TRUE(growth_of({{60, 43}, {60, 43.2}, {230, 150}, {190, 51}, {76, 45}, {76, 45.5}}));
  EXPECT_FALSE(growth_of({{60, 43}, {60, 43.2}, {230, 150}, {190, 51}, {95, 60}, {76, 43.1}}));
}

TEST(service_growth, is_steady_only_if_the_rate_does_not_explain_it) {
  const auto is_steady = [](double second_ms, double third_ms) {
    return growth_of({{60, 7},
                      {84, 9},
                      {168, 15},
                      {235, 20},
                      {300, 26},
                      {300, second_ms},
                      {300, third_ms}})
        .value_or(service_growth{})
        .is_steady;
  };
  EXPECT_TRUE(is_steady(28, 30));
  EXPECT_FALSE(is_steady(26.1, 26.2));
}

TEST(service_growth, is_steady_if_only_the_first_rate_was_repeated) {
  const auto is_steady = [](double second_ms, double third_ms) {
    return growth_of({{500, 1.8},
                      {500, second_ms},
                      {500, third_ms},
                      {703, 9.4},
                      {1400, 10.8},
                      {2800, 12.4},
                      {3920, 14},
                      {3340, 16.5},
                      {2950, 21.3}})
        .value_or(service_growth{})
        .is_steady;
  };
  EXPECT_TRUE(is_steady(4.3, 6.9));
  EXPECT_FALSE(is_steady(1.9, 2));
}

TEST(warm_up, is_a_lasting_drop_that_the_rate_does_not_explain) {
  const warm_up found =
      find_warm_up(steps_of({{96, 4.3}, {380, 4.3}, {784, 4.2}, {980, 0.17}, {784, 0.18}}))
          .value_or(warm_up{});
  EXPECT_EQ(found.length_s, 6);
  EXPECT_DOUBLE_EQ(found.length_by_grants_s, 2 * (96 + 380 + 784) / 96.0);
  EXPECT_DOUBLE_EQ(found.warm_s, 0.00018);
  EXPECT_FALSE(find_warm_up(steps_of({{96, 0.4}, {380, 0.4}, {980, 0.17}, {500, 0.18}})));
  EXPECT_FALSE(find_warm_up(steps_of({{96, 40}, {190, 40}, {980, 2}, {784, 2}})));
  EXPECT_FALSE(find_warm_up(steps_of({{96, 9}, {96, 9}, {96, 1}, {96, 9}, {96, 1}, {96, 1}})));
}

}  // namespace
}  // namespace lockmark::capacity
