#include "studies/capacity/report/prometheus.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cmath>

#include "harness/output/metrics/testing/result_pages.hpp"
#include "studies/capacity/testing/sample_document.hpp"

namespace lockmark::metrics {
namespace {

using testing::IsEmpty;
using testing::SizeIs;

TEST(capacity_results, of_a_capacity_search_have_its_curve_and_limit) {
  command_results results({"capacity", "1", 0, add_capacity});
  results.add_run("search", 0, sample_row());
  results.set_conclusion(sample_capacity());
  const scrape page = page_of(results);
  EXPECT_THAT(page.all("lockmark_row_verdict"), IsEmpty());
  EXPECT_EQ(page.value("lockmark_capacity_answer", {{"study", "redis/lua on redis"}}), 2);
  EXPECT_EQ(page.value("lockmark_capacity_objective_seconds"), 0.02);
  EXPECT_EQ(page.value("lockmark_capacity_confirmed_per_second"), 900);
  EXPECT_EQ(page.value("lockmark_capacity_limit_per_second", {{"bound", "low"}}), 950);
  EXPECT_EQ(page.value("lockmark_capacity_limit_per_second", {{"bound", "high"}}), infinity);
  const char* const latency = "lockmark_capacity_step_latency_seconds";
  EXPECT_EQ(page.value(latency, {{"step", "001"}, {"percentile", "objective"}}), 0.004);
  EXPECT_EQ(page.value(latency, {{"step", "002"}}), infinity);
  EXPECT_EQ(page.value("lockmark_capacity_step_verdict", {{"step", "002"}}), 2);
}

TEST(capacity_results, confirm_no_rate_for_a_broken_lock) {
  auto study = sample_capacity();
  study["lock_failure"] = {{"type", "violation"}};
  command_results results({"capacity", "1", 0, add_capacity});
  results.set_conclusion(study);
  EXPECT_EQ(page_of(results).value("lockmark_capacity_verdict"), 4);
  EXPECT_TRUE(std::isnan(page_of(results).value("lockmark_capacity_confirmed_per_second")));
}

TEST(capacity_results, tell_studies_with_one_name_apart_and_bound_their_steps) {
  auto study = sample_capacity();
  const auto step = study["probes"][0];
  while (study["probes"].size() < 100) study["probes"].push_back(step);
  command_results results({"capacity", "1", 0, add_capacity});
  results.set_conclusion({{"studies", {study, study}}});
  const scrape page = page_of(results);
  EXPECT_THAT(page.all("lockmark_capacity_step_verdict", {{"study", "redis/lua on redis (2)"}}),
              SizeIs(most_steps));
}

}  // namespace
}  // namespace lockmark::metrics
