// The summary of a run fits one screen and hides no problem.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>

#include "harness/analysis/saving/result_json.hpp"
#include "harness/analysis/testing/sample_result.hpp"
#include "harness/analysis/verdict/run_ledger.hpp"
#include "harness/output/testing/rendered.hpp"

namespace lockmark::report {
namespace {

using testing::AllOf;
using testing::EndsWith;
using testing::HasSubstr;
using testing::Not;

std::string one_screen(const json& content) {
  std::string text = run_screen({"first", content}, 80);
  EXPECT_LE(std::ranges::count(text, '\n'), 20) << text;
  expect_lines_fit(text, 80);
  return text;
}

json with_limit(const run::result& r, verdicts::state is, const char* why) {
  stored::run_record record = run::record_of(r);
  verdicts::ledger limits;
  limits.record({verdicts::kind::limit, "--require tps>1000", is, 1, why});
  verdicts::add_conclusion(record, limits);
  return stored::content_of(record);
}

TEST(run_summary, has_separators_unlike_the_full_report) {
  run::sample_run s;
  s.r.found.grants = 60'000;
  const json content = run::to_json(s.r);
  EXPECT_THAT(one_screen(content), AllOf(HasSubstr("12,000 grants/s"), HasSubstr("5,020 attempts"),
                                         EndsWith("  result        PASS\n")));
  EXPECT_THAT(run_text({"first", content}),
              AllOf(HasSubstr("12000 grants/s"), Not(testing::ContainsRegex("[0-9],[0-9]"))));
}

TEST(run_summary, shows_every_kind_of_problem_on_one_screen) {
  run::sample_run s;
  s.r.found.certain_violations = 1234;
  s.r.found.violations.assign(5, run::sample_violation(s.r));
  s.r.verdict.valid = false;
  s.r.verdict.reasons = {"debug build", std::string(500, 'x')};
  s.r.marks.assign(40, {1, 1, "pause_client", "a client was paused"});
  s.r.preflight.assign(9, "a warning about the server");
  json content = with_limit(s.r, verdicts::state::refuted, "tps was 980/s");
  content["stages"] = json(30, json::parse(R"({"at_s": 0, "length_s": 1, "from_per_s": 5,
      "to_per_s": 5, "tps": 5, "success_rate": 1, "response_p50_ns": 1, "response_p99_ns": 1,
      "dropped": 0, "follows_spike": false})"));
  content["stages"][20].update({{"at_s", 20}, {"success_rate", 0.5}});
  EXPECT_THAT(one_screen(content),
              AllOf(HasSubstr("stages        20.0 to 21.0 s"), HasSubstr("INVALID"),
                    HasSubstr("FAILED: "), HasSubstr("two holders for 20.0 ms"),
                    HasSubstr(" more)"), EndsWith("NOT HELD: 1,234 violations (and 1 more)\n")));
}

TEST(run_summary, makes_one_statement_about_limits_on_a_noisy_host) {
  run::sample_run s;
  s.r.verdict.valid = false;
  s.r.verdict.only_noise = true;
  s.r.verdict.reasons = {restored_message("steal", {"30", "5"})};
  const json met = with_limit(s.r, verdicts::state::proven, "tps>1000 was met (tps was 1980/s)");
  EXPECT_THAT(one_screen(met),
              AllOf(HasSubstr("PASS with reservations: every limit was met, although"),
                    HasSubstr("tps>1000 was met (tps was 1980/s)"), Not(HasSubstr("measurement"))));
  EXPECT_THAT(run_text({"first", met}), HasSubstr("but good enough for the limits"));
  EXPECT_THAT(one_screen(with_limit(s.r, verdicts::state::unknown, "too noisy")),
              AllOf(HasSubstr("INVALID"), EndsWith("UNDECIDED: --require tps>1000: too noisy\n")));
}

TEST(run_summary, does_not_call_a_refusal_without_a_wait_a_timeout) {
  json content = run::to_json(run::sample_run{}.r);
  content["counts"]["tries"] = content["counts"]["attempts"];
  content["fairness"]["longest_wait_ns"] = content["run"]["wait_ns"];
  EXPECT_THAT(one_screen(content), HasSubstr("251 timed out"));
  content["fairness"]["longest_wait_ns"] = 1000;
  EXPECT_THAT(one_screen(content), HasSubstr("251 refused with no time to retry"));
}

}  // namespace
}  // namespace lockmark::report
