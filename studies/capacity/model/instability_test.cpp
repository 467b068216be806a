#include "studies/capacity/model/instability.hpp"

#include <gtest/gtest.h>

#include <utility>
#include <vector>

namespace lockmark::capacity {
namespace {

// Each step is a rate and its service time in ms.
std::optional<service_growth> growth_of(const std::vector<std::pair<double, double>>& measured) {
  std::vector<probed> steps;
  for (const auto& [rate, ms] : measured) {
    probed& step = steps.emplace_back();
    step.what.rate_per_s = rate;
    step.service_s = ms / 1000;
  }
  return find_service_growth(steps);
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

}  // namespace
}  // namespace lockmark::capacity
