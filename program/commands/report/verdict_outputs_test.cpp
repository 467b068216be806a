// STUCK runs, errors and token findings in the reports.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "harness/analysis/saving/result_json.hpp"
#include "harness/analysis/testing/sample_result.hpp"
#include "harness/analysis/verdict/run_ledger.hpp"
#include "harness/output/junit/junit.hpp"
#include "harness/output/run/verdict_text.hpp"
#include "harness/output/testing/rendered.hpp"
#include "studies/faults/fault_matrix.hpp"
#include "studies/table/rows/closing.hpp"
#include "studies/table/rows/table.hpp"
#include "studies/table/testing/rendered_rows.hpp"

namespace lockmark::report {
namespace {

using testing::HasSubstr;
using testing::Not;

// Before format 1.21, the longest gap between grants stood in for the unserved intervals.
json without_intervals(const run::result& r) {
  json content = run::to_json(r);
  content["verdict"]["progress"].erase("unserved");
  return content;
}

TEST(verdict_outputs, one_stuck_repetition_fails_its_row_even_if_it_is_invalid) {
  run::sample_run s;
  const row good = row_of({"good", run::to_json(s.r)});
  s.r.progress.keys.push_back(
      {3, run::progress_state::stuck, 9, 2, restored_message("stuck", {"3", "9", "2"})});
  s.r.verdict.valid = false;
  const auto rows = ranked({merged({good, row_of({"bad", run::to_json(s.r)}), good})});
  EXPECT_TRUE(rows[0].failed());
  EXPECT_FALSE(rows[0].rank.has_value());
  EXPECT_EQ(best_of(rows), nullptr);
  EXPECT_THAT(runs_markdown(rows), HasSubstr("1 of 1 run STUCK"));
  EXPECT_THAT(table_markdown(rows, language::chinese), HasSubstr("卡死：键 3"));
}

TEST(verdict_outputs, a_run_with_a_few_errors_is_not_plainly_valid) {
  run::sample_run s;
  s.r.totals.errors.add("session expired", 2);
  const recorded_run one{"one", run::to_json(s.r)};
  EXPECT_THAT(run_text(one), HasSubstr("valid, but with errors"));
  EXPECT_THAT(run_text(one), HasSubstr("2 x session expired"));
  EXPECT_THAT(table_csv({row_of(one)}), HasSubstr(",ok,2,session expired,2"));
}

TEST(verdict_outputs, lost_locks_and_a_long_gap_are_reservations) {
  const auto verdict_on = [](const run::result& r) {
    return row_of({"one", without_intervals(r)}).verdict();
  };
  run::sample_run losing, pausing;
  EXPECT_TRUE(verdict_on(losing.r).is_green());
  losing.r.totals.counts[run::counter::release_not_owner] = 3;
  EXPECT_THAT(verdict_on(losing.r).headline(), HasSubstr("reservations: exclusion held, but 3 of"));
  pausing.r.found.longest_gap_ns = 2'900'000'000;
  EXPECT_THAT(verdict_on(pausing.r).headline(), HasSubstr("no attempt was granted for 2.9 s"));
}

TEST(verdict_outputs, a_long_stall_of_lockmark_is_named_instead_of_a_busy_machine) {
  run::sample_run s;
  s.r.marks.push_back({1, 3, "stood_still", "lockmark stalled"});
  json content = run::to_json(s.r);
  content["verdict"]["bound"] = ">=";
  content["verdict"]["noise"] = {{"source", "host"}, {"changes_answer", true}};
  EXPECT_THAT(row_of({"one", content}).verdict().answer(), HasSubstr("or stalled for 3.0 s"));
  content["marks"] = json::array();
  EXPECT_THAT(row_of({"one", content}).verdict().answer(), HasSubstr("this machine was busy"));
}

TEST(verdict_outputs, a_run_without_a_grant_does_not_pass) {
  auto content = run::to_json(run::sample_run().r);
  content["counts"]["granted"] = 0;
  const verdicts::verdict v = row_of({"one", content}).verdict();
  EXPECT_EQ(v.headline(), "UNDECIDED: no attempt was granted");
  EXPECT_EQ(v.exit_status(), 3);
}

TEST(verdict_outputs, a_lock_that_stops_granting_does_not_pass_unless_a_fault_explains_it) {
  auto content = without_intervals(run::sample_run().r);
  content["run"]["window_s"] = 20;
  content["handoff"]["idle_while_wanted_share"] = 0.75;
  content["verdict"]["progress"]["suspect_keys"] = 1;
  const auto verdict = [&content] {
    return verdicts::conclude(verdicts::ledger_of_run(stored::load_run(content)));
  };
  content["longest_gap"] = {{"began_ns", 5e9}, {"length_ns", 10e9}};
  EXPECT_EQ(verdict().exit_status(), 0);
  content["longest_gap"]["length_ns"] = 15e9;
  EXPECT_THAT(verdict().headline(), HasSubstr("UNDECIDED: grants stopped 15.0 s before the end"));
  content["faults"].push_back({{"at_s", 1}, {"for_s", 0}, {"recovery_ns", 2e9}});
  EXPECT_EQ(verdict().exit_status(), 3);
  content["faults"][0].update({{"recovery_ns", nullptr}, {"keys_never", 1}});
  EXPECT_THAT(verdict().headline(),
              HasSubstr("PASS with reservations: exclusion held, but the lock did not recover"));
  content["faults"][0]["at_s"] = 12;
  EXPECT_EQ(verdict().exit_status(), 3);
  content["faults"][0] = {{"kind", "delay"}, {"at_s", 1}, {"for_s", 60}, {"recovery_ns", 1e6}};
  EXPECT_EQ(verdict().exit_status(), 3);
}

TEST(verdict_outputs, a_final_gap_counts_only_if_clients_were_waiting) {
  auto content = without_intervals(run::sample_run().r);
  content["run"].update({{"window_s", 20}, {"keys", 1}});
  content["stages"].push_back({{"to_per_s", 0}});
  content["longest_gap"] = {{"began_ns", 5e9}, {"length_ns", 15e9}};
  const auto verdict = [&content] {
    return verdicts::conclude(verdicts::ledger_of_run(stored::load_run(content)));
  };
  content["handoff"]["idle_while_wanted_share"] = 0.01;
  EXPECT_EQ(verdict().headline(), "PASS");
  content["handoff"]["idle_while_wanted_share"] = 0.75;
  EXPECT_EQ(verdict().exit_status(), 0);  // they may have slept between two tries
  content["verdict"]["progress"]["suspect_keys"] = 1;
  EXPECT_THAT(verdict().headline(), HasSubstr("UNDECIDED: grants stopped"));
}

TEST(verdict_outputs, a_crashed_run_is_neither_held_nor_valid) {
  run::sample_run s;
  s.r.end_as(run::ending::failed, "the driver threw");
  const auto content = run::to_json(s.r);
  EXPECT_TRUE(content["verdict"]["held"].is_null());
  EXPECT_EQ(content["verdict"]["valid"], false);
  EXPECT_EQ(content["conclusion"]["headline"], "ERROR: the driver threw");
  EXPECT_THAT(runs_markdown({row_of({"one", content})}), HasSubstr("1 run, ERROR"));
}

TEST(verdict_outputs, a_split_target_is_not_held_even_in_a_released_run) {
  run::sample_run s;
  auto released = run::to_json(s.r);
  released.erase("conclusion");
  released["verdict"].update({{"valid", false}, {"incomplete", true}});
  released["verdict"]["messages"].push_back(
      {{"id", "split_results"}, {"values", nlohmann::json::array()}});
  const row r = row_of({"one", released});
  EXPECT_EQ(r.lock_state(), verdicts::lock_state::unknown);
  EXPECT_THAT(r.verdict().headline(), HasSubstr("INVALID: the target was not one cluster"));
}

TEST(verdict_outputs, state_the_share_that_was_checked) {
  run::sample_run s;
  EXPECT_THAT(run_text({"all", run::to_json(s.r)}), Not(HasSubstr("checked")));
  s.r.job.keys = *config::parse_key_choice("uniform(1000)");
  s.r.found.coverage = {.narrowed_ns = s.r.window_start_ns,
                        .stopped_ns = {},
                        .dropped_keys = 990,
                        .checked_grants = 1,
                        .unchecked_grants = 3};
  const recorded_run one{"one", run::to_json(s.r)};
  for (const std::string& text :
       {run_markdown(one), run_screen(one, 400, {}), table_csv({row_of(one)}),
        table_markdown({row_of(one)}, language::english), junit_xml({test_case_of(one)}),
        render(faults_output({one}, {}), "md")}) {
    EXPECT_THAT(text, HasSubstr("1.00 % of the keys and 25.0 % of the grants"));
  }
  EXPECT_THAT(verdict_sentence(one), HasSubstr("held in the part that was checked"));
}

TEST(verdict_outputs, a_stale_token_is_not_called_an_overlap) {
  run::sample_run s;
  s.r.found.stale_tokens = 2;
  const recorded_run one{"one", run::to_json(s.r)};
  for (const std::string& text :
       {render(faults_output({one}, {}), "text"), runs_markdown({row_of(one)}), run_text(one)}) {
    EXPECT_THAT(text, HasSubstr("fencing token"));
    EXPECT_THAT(text, Not(HasSubstr("overlapped")));
  }
  s.r.found.certain_violations = 2;
  EXPECT_THAT(render(faults_output({{"two", run::to_json(s.r)}}, {}), "text"),
              HasSubstr("2 holds overlapped with another client's hold"));
}

}  // namespace
}  // namespace lockmark::report
