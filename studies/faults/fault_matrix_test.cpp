#include "studies/faults/fault_matrix.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <sstream>

#include "harness/base/errors.hpp"
#include "harness/output/testing/edited.hpp"
#include "harness/output/testing/rendered.hpp"

namespace lockmark::report {
namespace {

using json = nlohmann::ordered_json;
using testing::HasSubstr;
using testing::Not;

recorded_run run_of(const std::string& lock, const std::string& scenario, int violations,
                    json recovery_ns, json agrees = true) {
  json fault{{"recovery_ns", std::move(recovery_ns)},
             {"violations_among_others", violations / 2},
             {"predicted",
              {{"least_ns", 1'500'000'000},
               {"most_ns", 1'500'000'000},
               {"why", "the rest of the lease of 2 s"}}},
             {"agrees", std::move(agrees)}};
  json content;
  content["run"] = {
      {"lock", lock}, {"scenario", scenario}, {"topology", "redis"}, {"complete", true}};
  content["verdict"] = {{"violations", violations},
                        {"held", violations == 0},
                        {"valid", true},
                        {"exposure", {{"chances", 9}}}};
  content["safety"] = {{"certain_violations", violations},
                       {"guard", {{"stale_accesses", violations}, {"fenced", false}}}};
  content["provenance"] = {{"lock_options", json::object()}};
  content["faults"] = json::array({fault});
  return {"run", content};
}

std::string faults_as(const char* format, const std::vector<recorded_run>& runs,
                      std::size_t width = 200) {
  return render(faults_output(runs, {}), format, {width});
}

TEST(fault_matrix, adds_up_repetitions) {
  const std::vector<recorded_run> runs{
      run_of("redis/lua", "holder_paused", 3, 1'600'000'000),
      run_of("redis/lua", "holder_paused", 0, 1'400'000'000, false),
      run_of("redis/lua", "holder_killed", 0, 1'500'000'000)};
  const auto cells = fault_cells(runs);
  ASSERT_EQ(cells.size(), 2U);
  EXPECT_EQ(cells[0].runs, 2U);
  EXPECT_EQ(cells[0].violated, 1U);
  EXPECT_EQ(cells[0].violations, 3U);
  EXPECT_EQ(cells[0].among_others, 1U);
  EXPECT_EQ(cells[0].agreeing, 1U);
  EXPECT_EQ(verdict_text(cells[0]),
            "violated in 1 of 2 runs; next grant at most 1.6 s after the fault");
  EXPECT_EQ(verdict_text(cells[1]), "safe in 1 of 1 run; next grant 1.5 s after the fault");
  EXPECT_THAT(faults_as("md", runs),
              HasSubstr("| redis/lua | redis | **1/2 violated**, 1.6 s | safe, 1.5 s |"));
}

// A run that ended too soon says nothing of the theory, for or against it.
TEST(fault_matrix, tells_what_was_not_observed) {
  const std::vector<recorded_run> runs{run_of("redis/lua", "holder_killed", 0, 1'500'000'000),
                                       run_of("redis/lua", "holder_killed", 0, nullptr, nullptr)};
  const auto cells = fault_cells(runs);
  EXPECT_EQ(cells[0].agreeing, 1U);
  EXPECT_EQ(cells[0].not_observed, 1U);
  EXPECT_THAT(faults_as("md", runs), HasSubstr("| 1 of 2, 1 not observed |"));
}

// No markup, no line beyond the width, and each figure with its name.
TEST(fault_matrix, on_a_terminal) {
  const std::vector<recorded_run> runs{run_of("redis/lua", "holder_paused", 3, 1'600'000'000),
                                       run_of("redis/setnx", "holder_paused", 0, nullptr, nullptr)};
  EXPECT_EQ(faults_as("text", runs, 78),
            "holder_paused\n"
            "  redis/lua on redis: violated in 1 of 1 run; next grant 1.6 s after the fault\n"
            "    3 holds overlapped with another client's hold (1 between clients that the\n"
            "    fault did not target). The protected resource received 3 stale writes,\n"
            "    which it cannot reject because this lock has no fencing token\n"
            "    predicted recovery time: 1.5 s (1 of 1 run matches). Reason: the rest of\n"
            "    the lease of 2 s\n"
            "  redis/setnx on redis: safe in 1 of 1 run; no grant after the fault\n"
            "    predicted recovery time: 1.5 s (0 of 1 run matches, 1 ended too early to\n"
            "    check). Reason: the rest of the lease of 2 s\n"
            "\nNOT HELD: redis/lua holder_paused on redis: 3 violations\n"
            "In total: 1 violated, 1 safe.\n");
  std::istringstream lines(faults_as("text", runs, 40));
  for (std::string line; std::getline(lines, line);) EXPECT_LE(line.size(), 40U) << line;
}

// A run may be both: it says nothing of the lock, once.
TEST(fault_matrix, calls_no_run_safe_that_was_cut_short_or_tested_nothing) {
  std::vector<recorded_run> runs(3, run_of("redis/lua", "holder_paused", 0, 1'500'000'000));
  for (const std::size_t cut : {0, 1})
    edited(runs[cut]).content["run"].update({{"complete", false}, {"status", "failed"}});
  for (const std::size_t idle : {1, 2}) edited(runs[idle]).content["verdict"]["held"] = nullptr;
  const auto cells = fault_cells(runs);
  EXPECT_EQ(verdict_text(cells[0]),
            "not fully tested; next grant at most 1.5 s after the fault; 2 runs incomplete");
  EXPECT_THAT(faults_as("md", runs), HasSubstr("| not fully tested, 1.5 s, 2 incomplete |"));
}

TEST(fault_matrix, says_never_where_one_run_never_recovered) {
  const std::vector<recorded_run> runs{run_of("redis/setnx", "holder_killed", 0, nullptr),
                                       run_of("redis/setnx", "holder_killed", 0, 1'000'000)};
  const auto cells = fault_cells(runs);
  EXPECT_EQ(verdict_text(cells[0]), "safe in 2 of 2 runs; no grant after the fault");
  EXPECT_THAT(faults_as("md", runs), HasSubstr("safe, never"));
}

TEST(fault_matrix, shows_the_slowest_recovery_of_a_run_with_several_faults) {
  recorded_run run = run_of("redis/lua", "two_faults", 0, 4'000'000'000);
  std::vector<stored::fault>& faults = run.faults;
  faults[0].blocked_ns = 4e9;
  faults.resize(2, stored::fault(faults[0]));
  faults[1].recovery_ns = 1e6;
  faults[1].blocked_ns = 0;
  EXPECT_THAT(faults_as("md", {run}), HasSubstr("safe, 4.0 s"));
  faults[0].blocked_ns = 0;
  EXPECT_EQ(recovery_text(fault_cells({run})[0]), "<= 4.0 s");
  EXPECT_EQ(json::parse(faults_as("json", {run}))[0]["has_upper_bounds"], true);
  faults[0].recovery_ns.reset();
  faults[0].blocked_ns = 30e9;
  fault_cell unrecovered = fault_cells({run})[0];
  EXPECT_EQ(recovery_text(unrecovered), ">= 30.0 s");
  unrecovered.stuck = 1;
  EXPECT_EQ(recovery_text(unrecovered), "never");
}

TEST(fault_matrix, has_a_dash_where_a_scenario_is_not_for_a_lock) {
  const auto text = faults_as(
      "md", {run_of("redis/lua", "holder_paused", 0, 1), run_of("redis/setnx", "half_way", 0, 1)});
  EXPECT_THAT(text, HasSubstr("| redis/lua | redis | safe, 1 ns | - |"));
  EXPECT_THAT(text, HasSubstr("### half_way"));
}

// Scenarios of one backend do not appear in another's matrix.
TEST(fault_matrix, is_one_for_each_backend) {
  const auto text = faults_as("md", {run_of("redis/lua", "redlock_even", 0, 1),
                                     run_of("zookeeper/sequential", "leader_killed", 0, 1),
                                     run_of("zookeeper/ephemeral", "leader_killed", 0, 1)});
  EXPECT_THAT(text, HasSubstr("| lock | topology | redlock_even |\n"));
  EXPECT_THAT(text, HasSubstr("| lock | topology | leader_killed |\n"));
  EXPECT_THAT(text, Not(HasSubstr("| - |")));
}

TEST(fault_matrix, keeps_clients_with_one_label_apart_beside_a_built_in_lock) {
  std::vector<recorded_run> runs{run_of("redis/lua", "holder_paused", 0, 1)};
  for (const char* file : {"a/lock.py", "b/lock.py"}) {
    edited run(runs.emplace_back(run_of("exec/lock", "holder_paused", 0, 1)));
    json& content = run.content;
    content["provenance"]["lock_options"]["client"] = file;
    content["provenance"]["server"]["client.label"] = "mine";
  }
  EXPECT_THAT(faults_as("md", runs), HasSubstr("| redis/lua | redis | safe, 1 ns |\n"
                                               "| mine (a/lock.py) | redis | safe, 1 ns |\n"
                                               "| mine (b/lock.py) | redis | safe, 1 ns |\n"));
  EXPECT_EQ(json::parse(faults_as("json", runs))[2]["lock"], "exec/lock [mine]");
}

TEST(fault_matrix, has_its_provenance_in_every_format) {
  recorded_run run = run_of("redis/lua", "holder_paused", 2, 1);
  edited(run).content.merge_patch(sample_origin());
  const output result = faults_output({run}, {"redis/setnx: <no> lease"});
  expect_in_every_format(result, sample_origin_texts());
  EXPECT_THAT(render(result, "junit"), HasSubstr("failures=\"1\" errors=\"0\" skipped=\"1\""));
  EXPECT_THAT(render(result, "html"), HasSubstr("&lt;no&gt; lease"));
}

recorded_run paused_run(const std::string& lock) {
  recorded_run run = run_of(lock, "holder_paused", 1, 1'500'000'000);
  edited(run).content["faults"][0].update(
      {{"kind", "pause_holder"}, {"at_s", 0.5}, {"for_s", 3}, {"violations", 1}});
  edited(run).content["safety"].merge_patch(json::parse(R"({"guard": {"lost_updates": 2}, "holds": [
      {"client": [0, 1], "granted_ns": [0, 2e9], "release_sent_ns": [4e9, 3e9],
       "overlaps": [{"from_ns": 2e9, "to_ns": 3e9}]}]})"));
  return run;
}

std::string brief_faults(const output& result) {
  std::string text = render(result, "text", {80, {}, true});
  EXPECT_LE(std::ranges::count(text, '\n'), 21) << text;
  expect_lines_fit(text, 80);
  return text;
}

TEST(fault_summary, draws_and_names_an_overlap) {
  const output result = faults_output({paused_run("redis/lua")}, {});
  EXPECT_THAT(
      brief_faults(result),
      testing::AllOf(HasSubstr("==XXX"), HasSubstr("holder paused"),
                     testing::EndsWith("\nNOT HELD: redis/lua had two holders while one was "
                                       "paused, and lost 2 updates.\n")));
  EXPECT_THAT(render(result, "html"),
              testing::AllOf(HasSubstr("<i class=fault"), HasSubstr("<i class=both")));
}

TEST(fault_summary, passes_only_a_complete_run) {
  recorded_run run = run_of("redis/lua", "holder_killed", 0, 1);
  EXPECT_THAT(brief_faults(faults_output({run}, {})),
              testing::EndsWith("PASS: redis/lua had one holder at a time in holder_killed.\n"));
  edited(run).content["run"].update({{"complete", false}, {"status", "failed"}});
  EXPECT_THAT(brief_faults(faults_output({run}, {})),
              testing::AllOf(HasSubstr("not fully tested"), HasSubstr("UNDECIDED: ")));
}

TEST(fault_summary, fits_any_number_of_locks_with_the_worst_first) {
  std::vector<recorded_run> runs{paused_run("redis/worst")};
  for (const std::size_t count : {2, 6, 12, 13, 200}) {
    while (runs.size() < count) {
      runs.insert(runs.begin(), run_of("redis/" + std::to_string(runs.size()), "half_way", 0, 1));
    }
    output result = faults_output(runs, {"a scenario"});
    result.obligations.leave_open(verdicts::kind::completed, "interrupted");
    const std::string text = brief_faults(result);
    EXPECT_LT(text.find("violated"), text.find("safe"));
    EXPECT_THAT(text,
                testing::AllOf(HasSubstr("1 violated, " + std::to_string(count - 1) + " safe"),
                               HasSubstr("did not run"), HasSubstr("Incomplete: interrupted")));
  }
}

TEST(fault_matrix, refuses_what_is_no_run) {
  EXPECT_THROW(fault_cells({run_in(R"({"schema_version": "1.2"})", "x/run.json")}), usage_error);
}

}  // namespace
}  // namespace lockmark::report
