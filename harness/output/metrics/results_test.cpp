// The results of a command, read back from the text that Prometheus would scrape.
#include "harness/output/metrics/results.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <limits>

#include "harness/output/metrics/testing/result_pages.hpp"

namespace lockmark::metrics {
namespace {

using testing::IsEmpty;
using testing::SizeIs;

constexpr double unbounded = std::numeric_limits<double>::infinity();

report::row run_with(const std::string& name, double tps, double violations = 0) {
  static const report::row sample = sample_row();
  report::row r = sample;
  r.run = name;
  r.complete = r.valid = true;
  r.bound = false;
  r.untested.reset();
  r["tps"].value = tps;
  r["violations"].value = violations;
  r.obligations = r.obligations.only({verdicts::kind::completed});
  r.obligations.prove(verdicts::kind::exclusion, 1);
  if (violations > 0) r.obligations.refute(verdicts::kind::exclusion, "two holders");
  return r;
}

TEST(results, keep_every_run_and_the_median_of_its_row) {
  command_results results({"table", "1"});
  results.add_run("a", 0, run_with("a0", 100));
  results.add_run("b", 0, run_with("b0", 7));
  results.add_run("a", 1, run_with("a1", 900));
  results.add_run("a", 2, run_with("a2", 200));
  results.add_run("a", 2, run_with("a2", 200));  // --resume may find a run twice
  const scrape page = page_of(results);
  EXPECT_EQ(page.value("lockmark_row_figure", {{"row", "a"}, {"figure", "tps"}}), 200);
  EXPECT_EQ(page.value("lockmark_row_figure", {{"row", "b"}, {"figure", "tps"}}), 7);
  EXPECT_EQ(page.value("lockmark_row_runs", {{"row", "a"}}), 3);
  EXPECT_EQ(page.value("lockmark_row_verdict", {{"row", "a"}}), 0);
  EXPECT_EQ(page.value("lockmark_finished_run_figure", {{"run", "a1"}, {"figure", "tps"}}), 900);
  EXPECT_EQ(page.value("lockmark_finished_runs_total", {{"verdict", "held"}}), 4);
}

TEST(results, keep_the_violations_of_an_earlier_invalid_repeat) {
  command_results results({"table", "1"});
  report::row first = run_with("a0", 5000, 3);
  first.valid = false;
  results.add_run("a", 0, first);
  EXPECT_EQ(page_of(results).value("lockmark_row_validity"), 2);
  results.add_run("a", 1, run_with("a1", 100));
  const scrape page = page_of(results);
  EXPECT_EQ(page.value("lockmark_row_verdict"), 4);
  EXPECT_EQ(page.value("lockmark_row_validity"), 0);
  EXPECT_EQ(page.value("lockmark_row_figure", {{"figure", "violations"}}), 3);
  EXPECT_EQ(page.value("lockmark_row_figure", {{"figure", "tps"}}), 100);
}

TEST(results, never_call_an_unmeasured_row_held) {
  command_results results({"faults", "1"});
  results.add_row("no server", "holder_paused", "no server");
  report::row missed_its_fault = run_with("b0", 100);
  missed_its_fault.obligations = {};
  missed_its_fault.obligations.refute(verdicts::kind::load_delivered, "the fault never began");
  results.add_run("no fault", 0, missed_its_fault);
  const scrape page = page_of(results);
  EXPECT_EQ(page.value("lockmark_row_verdict", {{"row", "no server"}}), 2);
  EXPECT_EQ(page.value("lockmark_row_validity", {{"row", "no server"}}), 3);
  EXPECT_THAT(page.all("lockmark_row_figure", {{"row", "no server"}}), IsEmpty());
  EXPECT_EQ(page.value("lockmark_row_verdict", {{"row", "no fault"}}), 2);
}

TEST(results, do_not_call_a_row_held_after_its_server_died) {
  command_results results({"table", "1"});
  results.add_run("a", 0, run_with("a0", 100));
  results.add_row("a", "contended", "no server");
  EXPECT_EQ(page_of(results).value("lockmark_row_verdict"), 2);
  EXPECT_EQ(page_of(results).value("lockmark_row_validity"), 3);
  EXPECT_EQ(page_of(results).value("lockmark_row_figure", {{"figure", "tps"}}), 100);
}

TEST(results, show_a_percentile_among_failed_attempts_as_infinite) {
  command_results results({"run", "1"});
  report::row r = run_with("a0", 100);
  r["p50"] = {.value = 2e6};
  r["p99"] = {.value = 1e9, .censored = true};
  results.add_run("a", 0, r);
  EXPECT_EQ(page_of(results).value("lockmark_row_figure", {{"figure", "p50"}}), 0.002);
  EXPECT_EQ(page_of(results).value("lockmark_row_figure", {{"figure", "p99"}}), unbounded);
}

TEST(results, are_bounded_and_drop_failures_last) {
  command_results results({"table", "1"});
  results.add_run("broken", 0, run_with("broken", 1, 1));
  for (int i = 0; i < 600; ++i)
    results.add_run(std::to_string(i), 0, run_with(std::to_string(i), 1));
  results.add_run("0", 1, run_with("0 again", 3));
  results.add_run("0", 2, run_with("0 once more", 5));
  const scrape page = page_of(results);
  EXPECT_THAT(page.all("lockmark_finished_run_verdict"), SizeIs(most_finished_runs));
  EXPECT_THAT(page.all("lockmark_row_verdict"), SizeIs(most_rows));
  EXPECT_LT(page.samples().size(), 13'000u);
  EXPECT_EQ(page.value("lockmark_finished_run_verdict", {{"run", "broken"}}), 4);
  EXPECT_EQ(page.value("lockmark_row_verdict", {{"row", "broken"}}), 4);
  EXPECT_EQ(page.value("lockmark_finished_runs_total", {{"verdict", "held"}}), 602);
  // A row that was not exported for a while still has its first repeat.
  EXPECT_EQ(page.value("lockmark_row_figure", {{"row", "0"}, {"figure", "tps"}}), 3);
}

TEST(results, count_only_long_gaps_as_an_outage) {
  run::findings found;
  found.gaps = {{.length_ns = 44'000'000}};
  found.longest_gap_ns = 44'000'000;
  EXPECT_EQ(outage_s(found), 0);
  found.gaps.insert(found.gaps.end(), {{.length_ns = 3'000'000'000}, {.length_ns = 1'500'000'000}});
  found.longest_gap_ns = 3'000'000'000;
  EXPECT_EQ(outage_s(found), 4.5);
}

}  // namespace
}  // namespace lockmark::metrics
