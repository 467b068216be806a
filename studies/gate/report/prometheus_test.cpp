#include "studies/gate/report/prometheus.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "harness/output/metrics/testing/result_pages.hpp"
#include "studies/gate/testing/sample_document.hpp"

namespace lockmark::metrics {
namespace {

TEST(gate_results, of_a_gate_have_the_changes_that_its_report_prints) {
  command_results results({"gate", "1", 0, add_gate});
  results.set_conclusion(sample_gate());
  const scrape page = page_of(results);
  EXPECT_EQ(page.value("lockmark_gate_verdict"), 4);
  const auto change = [&page](const char* metric, const char* bound) {
    return page.value("lockmark_gate_change_ratio", {{"metric", metric}, {"bound", bound}});
  };
  EXPECT_NEAR(change("throughput", "estimate"), 800.0 / 1000 - 1, 1e-9);
  EXPECT_EQ(change("throughput", "low"), -infinity);
  EXPECT_NEAR(change("throughput", "high"), 1 / 1.2 - 1, 1e-9);
  EXPECT_NEAR(change("acquire_p50", "low"), -0.02, 1e-9);
  EXPECT_NEAR(change("acquire_p50", "high"), 0.04, 1e-9);
  EXPECT_EQ(page.value("lockmark_gate_value", {{"metric", "acquire_p50"}, {"side", "baseline"}}),
            0.002);
}

}  // namespace
}  // namespace lockmark::metrics
