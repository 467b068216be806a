// Takes each kind of obligation, in each state, through the outputs of every command, and requires
// that all formats show the same verdict.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <fstream>

#include "harness/analysis/saving/result_json.hpp"
#include "harness/analysis/testing/sample_result.hpp"
#include "harness/analysis/verdict/run_ledger.hpp"
#include "harness/output/html/page.hpp"
#include "harness/output/metrics/results.hpp"
#include "harness/output/testing/rendered.hpp"
#include "studies/audit/report/formats.hpp"
#include "studies/capacity/report/report.hpp"
#include "studies/capacity/testing/made_up_findings.hpp"
#include "studies/claims/report.hpp"
#include "studies/faults/fault_matrix.hpp"
#include "studies/gate/report/trend.hpp"
#include "studies/table/rows/table.hpp"
#include "studies/table/table_record.hpp"

namespace lockmark::cli {
namespace {

using testing::HasSubstr;
using verdicts::kind;
using verdicts::state;

// Written out here, so that the test does not take its expectations from the code.
struct expected_verdict {
  std::string grade;
  int exit_status;
  int metric;
  std::string color;
};

expected_verdict expected_of(kind of, state is) {
  const auto is_one_of = [of](std::initializer_list<kind> kinds) {
    return std::ranges::count(kinds, of) > 0;
  };
  if (is == state::proven) return {"pass", 0, 0, "good"};
  const bool is_refuted = is == state::refuted;
  if (is_one_of({kind::no_errors, kind::lock_probe, kind::full_speed, kind::advisory}) ||
      (!is_refuted && is_one_of({kind::exclusion, kind::progress, kind::one_target}))) {
    return {"qualified", 0, 1, "doubtful"};
  }
  if (is_refuted && is_one_of({kind::completed, kind::some_rate})) return {"error", 2, 3, "bad"};
  if (is_refuted && is_one_of({kind::exclusion, kind::progress, kind::limit, kind::no_regression,
                               kind::conformance, kind::required_rate})) {
    return {"fail", 1, 4, "bad"};
  }
  return {"undecided", 3, 2, "doubtful"};
}

report::recorded_run passing_run() {
  return {"run", run::to_json(run::sample_run().r)};
}

table_record table_of(const report::recorded_run& run) {
  table_record table{.shape = report::layout::by_scenario, .repeats = 2};
  table.rows.emplace_back().add(0, run);
  table.rows.back().add(1, run);
  return table;
}

report::output passing_gate() {
  gate::outcome o;
  o.job = "contended";
  o.found.how = gate::decision::pass;
  o.found.pairs = 10;
  return gate::output_of(o);
}

report::output passing_capacity() {
  capacity::findings f = capacity::question(100, "uniform(100000)", "1ms");
  f.search = capacity::search_with_limit(f, 10'000);
  f.is_complete = true;
  return capacity::output_of({capacity::study_json(f, {})});
}

report::output passing_audit() {
  audit::audit_result r{.lock = "redis/lua", .name = "redis/lua", .is_complete = true};
  r.cases.push_back({.id = "exclusion.basic", .title = "", .attempts = 1});
  return audit::output_of(r, false);
}

report::output passing_claims() {
  claims::claim what;
  what.experiments.push_back({"a", "contended", "redis", "redis/lua", {}});
  const claims::judgement confirmed{claims::answer::confirmed, "because", {}, ""};
  return claims::output_of({{what, claims::evidence({{"a", {passing_run()}}}), confirmed}}, "");
}

std::map<std::string, report::output> passing_outputs() {
  report::comparison table = table_of(passing_run()).comparison();
  // The sample's p99 is only a bound, which would leave a comparison inconclusive.
  table.rows.at(0)["p99"] = {};
  return {{"table", table_of(passing_run()).output(language::english, false)},
          {"two tables", report::side_by_side(table, "a", table, "b", language::english)},
          {"faults", report::faults_output({passing_run()}, {})},
          {"gate", passing_gate()},
          {"capacity", passing_capacity()},
          {"audit", passing_audit()},
          {"claims", passing_claims()}};
}

constexpr report::style marked{"<good>", "<doubtful>", "<bad>", "<end>"};

bool has(const std::string& text, const std::string& part) {
  return text.find(part) != std::string::npos;
}

void expect_page(const std::string& html, const expected_verdict& expected) {
  const std::size_t at = html.find("<div class=\"verdict ");
  if (at == std::string::npos) {
    EXPECT_EQ(expected.grade, "pass");
    return;
  }
  const std::string box = html.substr(at + 20, html.find('"', at + 20) - at - 20);
  const std::map<std::string, std::string> aliases{
      {"held", "good"}, {"broken", "bad"}, {"stuck", "bad"}};
  EXPECT_EQ(aliases.contains(box) ? aliases.at(box) : box, expected.color);
}

void expect_junit(const std::string& xml, const expected_verdict& expected) {
  EXPECT_EQ(has(xml, "<failure "), expected.grade == "fail");
  EXPECT_EQ(has(xml, "<failure ") || has(xml, "<error ") || has(xml, "<skipped "),
            expected.grade != "pass");
  // An undecided result is either an error or skipped.
  EXPECT_TRUE(expected.grade == "undecided" || has(xml, "<error ") == (expected.grade == "error"));
}

void expect_metric(const metrics::command_results& results, const std::string& name,
                   const expected_verdict& expected) {
  const metrics::families all = results.exported();
  const auto family = std::ranges::find(all, name, &metrics::families::value_type::name);
  ASSERT_NE(family, all.end()) << name;
  EXPECT_EQ(family->metric.at(0).gauge.value, expected.metric) << name;
}

// What a terminal shows without --verbose. Its conclusion may be shortened, but must not look
// better or worse than the verdict.
void expect_brief(const std::string& text, const verdicts::verdict& v,
                  const expected_verdict& expected) {
  SCOPED_TRACE(text);
  EXPECT_EQ(has(text, "<bad>"), expected.color == "bad");
  if (expected.grade == "pass") return;
  EXPECT_TRUE(has(text, "<" + expected.color + ">"));
  const bool is_bound = v.findings().front().of == kind::full_speed;
  EXPECT_TRUE(has(text, "reason") || (is_bound && has(text, "only bounds")));
  // A gate has one word for everything undecided.
  const bool has_word =
      has(text, v.word()) || (expected.grade == "undecided" && has(text, "INCONCLUSIVE"));
  EXPECT_TRUE(expected.exit_status == 0 || has_word) << v.word();
}

void expect_agreement(const report::output& result, const expected_verdict& expected) {
  const verdicts::verdict v = verdicts::conclude(result.obligations);
  EXPECT_EQ(v.exit_status(), expected.exit_status);
  const auto document = nlohmann::json::parse(report::render(result, "json"));
  EXPECT_EQ(document.is_array() ? document.at(0).at("command_grade")
                                : document.at("conclusion").at("grade"),
            expected.grade);
  EXPECT_THAT(report::render(result, "csv"), HasSubstr("," + expected.grade + ","));
  expect_junit(report::render(result, "junit"), expected);
  expect_page(report::render(result, "html"), expected);
  metrics::command_results exported({"any", "id", 0});
  exported.set_verdict(v);
  expect_metric(exported, "lockmark_session_grade", expected);
  expect_brief(report::render(result, "text", {80, marked, true}), v, expected);
  if (expected.grade == "pass") return;
  const std::string text = report::render(result, "text", {200, marked});
  EXPECT_THAT(text, HasSubstr("<" + expected.color + ">"));
  EXPECT_THAT(text, testing::AnyOf(HasSubstr("the reason"), HasSubstr(v.word())));
  EXPECT_THAT(report::render(result, "md"), HasSubstr("the reason"));
}

class agreement : public testing::TestWithParam<std::tuple<std::size_t, state>> {
 protected:
  const kind of_ = static_cast<kind>(std::get<0>(GetParam()));
  const verdicts::obligation added_{of_, "subject", std::get<1>(GetParam()), 1, "the reason"};
  const expected_verdict expected_ = expected_of(of_, added_.is);
};

TEST_P(agreement, of_a_command) {
  static const std::map<std::string, report::output> outputs = passing_outputs();
  for (auto [command, result] : outputs) {
    SCOPED_TRACE(command);
    result.obligations.record(added_);
    expect_agreement(result, expected_);
  }
}

TEST_P(agreement, of_a_run_and_its_row) {
  verdicts::ledger more;
  more.record(added_);
  report::recorded_run run = passing_run();
  verdicts::add_conclusion(run, more);
  run = {run.name, stored::content_of(run)};
  EXPECT_EQ(run.content().at("conclusion").at("grade"), expected_.grade);
  EXPECT_EQ(run.content().at("conclusion").at("exit_status"), expected_.exit_status);

  const verdicts::verdict verdict = report::row_of(run).verdict();
  const std::string start = verdict.main_fact() ? verdict.answer() : verdict.word();
  EXPECT_THAT(start, HasSubstr(verdict.word()));
  for (const std::string& text :
       {report::run_text(run, 200, marked), report::run_screen(run, 200, marked)}) {
    EXPECT_THAT(text, HasSubstr("<" + expected_.color + ">" + start));
    EXPECT_EQ(has(text, "<good>"), expected_.grade == "pass");
  }
  EXPECT_THAT(report::run_markdown(run), HasSubstr("**result**: " + start));
  expect_junit(report::junit_xml({report::test_case_of(run)}), expected_);

  const std::filesystem::path file = testing::TempDir() + fmt::format("agreement-{}", getpid());
  std::ofstream(file) << run::dump(run.content());
  expect_page(report::html::page({file}), expected_);
  expect_page(report::html::page({file, file}), expected_);
  std::filesystem::remove(file);

  const report::output table = table_of(run).output(language::english, false);
  expect_agreement(table, expected_);
  EXPECT_EQ(nlohmann::json::parse(report::render(table, "json")).at(0).at("grade"),
            expected_.grade);
  const report::output runs =
      report::output_of_runs({report::row_of(run)}, language::english, false);
  EXPECT_EQ(has(report::render(runs, "md"), "all held"), expected_.grade == "pass");

  metrics::command_results exported({"table", "id", 0});
  exported.add_run("row", 0, report::row_of(run));
  expect_metric(exported, "lockmark_finished_run_grade", expected_);
  expect_metric(exported, "lockmark_row_grade", expected_);
}

INSTANTIATE_TEST_SUITE_P(every_obligation, agreement,
                         testing::Combine(testing::Range(std::size_t{0}, verdicts::kind_count),
                                          testing::Values(state::unknown, state::proven,
                                                          state::refuted)));

}  // namespace
}  // namespace lockmark::cli
