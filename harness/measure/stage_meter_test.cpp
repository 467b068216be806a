#include "harness/measure/stage_meter.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <vector>

namespace lockmark::run {
namespace {

using namespace std::chrono_literals;

// A spike from 2 s to 3 s, after which responses stay slow until `slow_until`.
std::vector<stage_result> results_of_spike(duration slow_until) {
  stage_meter meter({{.start = 0s, .length = 2s, .from_per_s = 500, .to_per_s = 500},
                     {.start = 2s, .length = 1s, .from_per_s = 5000, .to_per_s = 5000},
                     {.start = 3s, .length = 5s, .from_per_s = 500, .to_per_s = 500}},
                    1s);
  for (duration due = 0s; due < 8s; due += 2ms) {
    const duration took = due >= 2s && due < slow_until ? 300ms : 1ms;
    meter.see({.due_ns = due.count(), .took_ns = took.count(), .granted = due != 2500ms});
  }
  return meter.results(8s);
}

TEST(stage_meter, counts_an_attempt_in_the_stage_in_which_it_was_due) {
  const auto stages = results_of_spike(3s);
  ASSERT_EQ(stages.size(), 3U);
  EXPECT_EQ(stages[1].attempts, 500);
  EXPECT_EQ(stages[1].granted, 499);
  EXPECT_NEAR(static_cast<double>(stages[1].p50.value_or(stats::quantile_ns{}).value_ns), 300e6,
              3e6);
  EXPECT_EQ(stages[0].tps, 500);
  EXPECT_FALSE(stages[1].follows_spike);
}

TEST(stage_meter, measures_the_recovery_from_a_spike) {
  EXPECT_EQ(results_of_spike(3s)[2].recovery, 0s);
  EXPECT_EQ(results_of_spike(4500ms)[2].recovery, 1500ms);
  const stage_result never = results_of_spike(8s)[2];
  EXPECT_TRUE(never.follows_spike);
  EXPECT_EQ(never.recovery, std::nullopt);
}

}  // namespace
}  // namespace lockmark::run
