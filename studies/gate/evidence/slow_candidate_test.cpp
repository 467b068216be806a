#include "studies/gate/evidence/slow_candidate.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "harness/analysis/saving/result_json.hpp"
#include "harness/analysis/testing/sample_result.hpp"
#include "harness/base/errors.hpp"
#include "harness/output/testing/edited.hpp"
#include "studies/gate/evidence/metrics.hpp"

namespace lockmark::gate {
namespace {

report::recorded_run block_with(int attempts, double window_s) {
  report::recorded_run run{"block", run::to_json(run::sample_run{}.r)};
  report::edited(run).content["samples"] = attempts;
  report::edited(run).content["run"]["window_s"] = window_s;
  return run;
}

TEST(baseline_pace, limits_the_blocks_of_a_candidate) {
  using std::chrono::seconds;
  config::job job = config::default_job();
  job.stop_duration = std::chrono::milliseconds{200};
  job.stop_at_most = seconds{18};
  baseline_pace pace;
  EXPECT_FALSE(pace.block_limit(job));
  pace.see(block_with(1000, 0.2));
  EXPECT_EQ(pace.block_limit(job), seconds{1});
  pace.see(block_with(400, 2));
  EXPECT_EQ(pace.block_limit(job), seconds{6});
  EXPECT_TRUE(pace.outpaces(block_with(99, 1)));
  EXPECT_FALSE(pace.outpaces(block_with(101, 1)));
  pace.see(block_with(400, 7));
  EXPECT_FALSE(pace.block_limit(job));
}

TEST(only_lacked_clients, accepts_no_other_shortfall) {
  const auto is_valid_with = [](const char* other) {
    report::recorded_run run = block_with(800, 4);
    report::edited(run).content["verdict"].update(
        {{"valid", false},
         {"incomplete", true},
         {"messages",
          {{{"id", "too_few_clients"}, {"values", {"1"}}}, {{"id", other}, {"values", {"1"}}}}}});
    return only_lacked_clients(run);
  };
  EXPECT_TRUE(is_valid_with("late_attempts"));
  EXPECT_FALSE(is_valid_with("agent_lost"));
}

TEST(with_bounded_percentiles, turns_a_missing_percentile_into_a_lower_bound) {
  report::recorded_run run = block_with(50, 1);
  for (auto& percentile : run.quantiles.response.quantiles) {
    percentile.supported = percentile.q == 0.5;
    percentile.value_ns = {20'000'000};
  }
  const std::vector metrics{metric{.name = "acquire_p50"}, metric{.name = "acquire_p99"}};
  EXPECT_THROW(block_of(metrics, run, "the candidate"), usage_error);
  const block b = block_of(metrics, with_bounded_percentiles(run), "the candidate");
  EXPECT_THAT(b.values, testing::ElementsAre(2e7, 2e7));
  EXPECT_FALSE(b.doubts[0].may_be_worse);
  EXPECT_TRUE(b.doubts[1].may_be_worse);
  EXPECT_THAT(b.doubts[1].why, testing::HasSubstr("too slow to make enough attempts"));
}

}  // namespace
}  // namespace lockmark::gate
