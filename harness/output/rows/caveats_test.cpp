// A caveat applies only to the metrics that it can affect, and a note is printed once.
#include "harness/output/rows/caveats.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "harness/analysis/saving/result_json.hpp"
#include "harness/analysis/testing/sample_result.hpp"
#include "harness/output/rows/row.hpp"
#include "harness/output/testing/edited.hpp"
#include "harness/output/testing/rendered.hpp"

namespace lockmark::report {
namespace {

using testing::ElementsAre;

recorded_run limited_by(const char* reason, double steal = 0, std::int64_t stall_ns = 1'000) {
  run::sample_run sample;
  sample.r.verdict.bound = true;
  sample.r.verdict.reasons = {restored_message(reason, {"1", "2"})};
  sample.r.self.steal = steal;
  recorded_run run{"run", run::to_json(sample.r)};
  edited(run).content["durations"]["hiccup"]["p999_ns"] = stall_ns;
  return run;
}

std::vector<std::string_view> bounds_in(const row& r) {
  std::vector<std::string_view> names;
  for (const std::string_view name : {"tps", "p50", "p99", "fairness"}) {
    if (r.is_bound(known_figure(name))) names.push_back(name);
  }
  return names;
}

TEST(caveats, apply_to_the_metrics_that_they_affect) {
  EXPECT_THAT(bounds_in(row_of(limited_by("hiccups"))), ElementsAre("p99"));
  EXPECT_THAT(bounds_in(row_of(limited_by("lockmark_froze"))), ElementsAre("tps", "p99"));
  EXPECT_THAT(bounds_in(row_of(limited_by("steal", 0.03))), ElementsAre("tps"));
  EXPECT_THAT(bounds_in(row_of(limited_by("steal", 0.03, 1'000'000'000))),
              ElementsAre("tps", "p99"));
  EXPECT_THAT(bounds_in(row_of(limited_by("steal", 0.3))), ElementsAre("tps", "p50", "p99"));
  EXPECT_THAT(bounds_in(row_of(limited_by("starved"))), ElementsAre("tps", "p50", "p99"));
  EXPECT_TRUE(is_host_noise(restored_message("starved", {}).type()));
  EXPECT_THAT(bounds_in(row_of(limited_by("busy_worker"))), ElementsAre("tps", "p50", "p99"));
  EXPECT_THAT(bounds_in(row_of(limited_by("from_the_future"))), ElementsAre("tps", "p50", "p99"));
}

TEST(caveats, apply_per_metric_in_the_report_of_one_run) {
  EXPECT_THAT(run_text(limited_by("hiccups"), 300),
              testing::AllOf(testing::ContainsRegex("response   p50 [0-9].* p90 <= "),
                             testing::ContainsRegex("rate       [0-9]")));
}

TEST(caveats, of_any_run_mark_the_median) {
  const row limited = row_of(limited_by("busy_worker"));
  row measured = limited;
  measured.bound = false;
  EXPECT_THAT(bounds_in(merged({measured, limited, measured})), ElementsAre("tps", "p50", "p99"));
  EXPECT_THAT(bounds_in(merged({measured, measured, measured})), testing::IsEmpty());
}

}  // namespace
}  // namespace lockmark::report
