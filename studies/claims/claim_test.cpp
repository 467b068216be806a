#include "studies/claims/claim.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "harness/base/errors.hpp"
#include "harness/job/values/quantity.hpp"
#include "harness/output/testing/edited.hpp"
#include "harness/output/testing/rendered.hpp"
#include "runner/jobs/job_template.hpp"
#include "studies/claims/report.hpp"
#include "workloads/jobs.hpp"

namespace lockmark::claims {
namespace {

using json = nlohmann::ordered_json;

const report::figure& grants_per_s = report::known_figure("tps");

report::recorded_run run_with(double tps, int violations = 0, bool complete = true) {
  json content;
  content["run"] = {{"complete", complete}};
  content["tps"] = tps;
  content["verdict"] = {{"violations", violations}, {"valid", true}};
  return {"run", content};
}

evidence two_sides(std::vector<double> a, std::vector<double> b) {
  runs_by_label runs;
  for (const double tps : a) runs["a"].push_back(run_with(tps));
  for (const double tps : b) runs["b"].push_back(run_with(tps));
  return evidence(std::move(runs));
}

using kind = condition::kind;

answer judged(const condition& c, const evidence& e) {
  claim what;
  what.true_if = {c};
  return judge(what, e).is;
}

answer order_of(std::vector<double> a, std::vector<double> b) {
  return judged({kind::falls, {"a", "b"}, &grants_per_s}, two_sides(std::move(a), std::move(b)));
}

TEST(claims_falls, is_confirmed_only_where_ranges_do_not_touch) {
  EXPECT_EQ(order_of({30, 31, 29}, {20, 21, 22}), answer::confirmed);
  EXPECT_EQ(order_of({20, 21, 22}, {30, 31, 29}), answer::refuted);
  EXPECT_EQ(order_of({20, 31, 22}, {30, 21, 29}), answer::inconclusive);
}

TEST(claims_falls, is_not_decided_on_a_machine_whose_servers_share_their_cores) {
  claim sharding;
  sharding.true_if = {{kind::falls, {"five", "one"}, &grants_per_s}};
  sharding.cores = 7;
  const auto on_cores = [&sharding](int cores) {
    runs_by_label runs{{"five", {run_with(20)}}, {"one", {run_with(30)}}};
    for (auto& [label, of_label] : runs)
      report::edited(of_label[0]).content["provenance"]["host"]["cores"] = cores;
    return judge(sharding, evidence(runs));
  };
  EXPECT_EQ(on_cores(2).is, answer::inconclusive);
  EXPECT_THAT(on_cores(2).because, testing::HasSubstr("needs 7 cores"));
  EXPECT_EQ(on_cores(7).is, answer::refuted);
}

TEST(claims_falls, leaves_out_runs_that_were_not_finished) {
  runs_by_label runs;
  runs["a"] = {run_with(30), run_with(1, 0, false)};
  runs["b"] = {run_with(20)};
  EXPECT_EQ(judged({kind::falls, {"a", "b"}, &grants_per_s}, evidence(runs)), answer::confirmed);
}

TEST(claims_falls, a_bound_can_win_but_not_lose) {
  const condition a_is_faster{kind::falls, {"a", "b"}, &grants_per_s};
  runs_by_label runs{{"a", {run_with(30)}}, {"b", {run_with(20)}}};
  report::edited(runs["a"][0]).content["verdict"]["bound"] = ">=";
  EXPECT_EQ(judged(a_is_faster, evidence(runs)), answer::confirmed);
  EXPECT_EQ(judged({kind::above, {"a"}, &grants_per_s, 100}, evidence(runs)), answer::inconclusive);
  report::edited(runs["b"][0]).content["verdict"]["bound"] = ">=";
  EXPECT_EQ(judged(a_is_faster, evidence(runs)), answer::inconclusive);
  runs["b"].push_back(run_with(21));
  EXPECT_EQ(judged(a_is_faster, evidence(runs)), answer::confirmed);
}

TEST(claims_falls, never_rests_on_an_invalid_run) {
  runs_by_label runs{{"a", {run_with(30)}}, {"b", {run_with(20)}}};
  report::edited(runs["b"][0])
      .content["verdict"]
      .update({{"valid", false}, {"reasons", {"the host stalled"}}});
  claim what;
  what.true_if = {{kind::falls, {"a", "b"}, &grants_per_s}};
  const judgement j = judge(what, evidence(runs));
  EXPECT_EQ(j.is, answer::inconclusive);
  EXPECT_THAT(j.because, testing::HasSubstr("the host stalled"));
}

TEST(claims_holders, need_a_run_that_injected_its_fault) {
  runs_by_label runs{{"a", {run_with(1)}}, {"b", {run_with(1, 2)}}};
  for (auto& [label, all] : runs) report::edited(all[0]).content["verdict"]["incomplete"] = true;
  EXPECT_EQ(judged({kind::one_holds, {"a"}}, evidence(runs)), answer::inconclusive);
  EXPECT_EQ(judged({kind::one_holds, {"b"}}, evidence(runs)), answer::refuted);
}

TEST(shipped_claims, inject_every_fault_before_their_run_ends) {
  for (const claim& c : read_claims(workloads::shipped_claims(), "claims.yaml")) {
    for (const experiment& x : c.experiments) {
      const config::job job = cli::job_template(x.job).resolve(
          {}, {.defaults = {"lock=" + x.lock}, .overrides = x.set});
      for (const auto& [key, value] : job.faults) {
        const auto at = config::parse_duration(value);
        if (!key.ends_with(".at") || !at) continue;
        EXPECT_LT(*at, job.stop_duration) << c.id;
      }
    }
  }
}

TEST(claims_falls, is_inconclusive_without_a_figure) {
  EXPECT_EQ(order_of({}, {1}), answer::inconclusive);
}

// two_hold: every run of each must be violated; one_holds: none.
TEST(claims_holders, are_two_in_every_run_or_in_none) {
  runs_by_label runs;
  runs["bad"] = {run_with(1, 3), run_with(1, 1)};
  runs["sometimes"] = {run_with(1, 3), run_with(1, 0)};
  runs["good"] = {run_with(1), run_with(1)};
  const evidence e(runs);
  EXPECT_EQ(judged({kind::two_hold, {"bad"}}, e), answer::confirmed);
  EXPECT_EQ(judged({kind::one_holds, {"good"}}, e), answer::confirmed);
  EXPECT_EQ(judged({kind::two_hold, {"sometimes"}}, e), answer::depends);
  EXPECT_EQ(judged({kind::two_hold, {"bad", "good"}}, e), answer::refuted);
  EXPECT_EQ(judged({kind::one_holds, {"sometimes"}}, e), answer::refuted);
  EXPECT_EQ(judged({kind::two_hold, {"absent"}}, e), answer::inconclusive);
}

TEST(claims_limits, are_for_every_run) {
  const evidence e = two_sides({10, 20}, {30, 31});
  EXPECT_EQ(judged({kind::above, {"a", "b"}, &grants_per_s, 9}, e), answer::confirmed);
  EXPECT_EQ(judged({kind::above, {"a", "b"}, &grants_per_s, 10}, e), answer::inconclusive);
  EXPECT_EQ(judged({kind::above, {"a", "b"}, &grants_per_s, 20}, e), answer::refuted);
  EXPECT_EQ(judged({kind::below, {"b"}, &grants_per_s, 32}, e), answer::confirmed);
  EXPECT_EQ(judged({kind::below, {"b"}, &grants_per_s, 31}, e), answer::inconclusive);
  EXPECT_EQ(judged({kind::below, {"b"}, &grants_per_s, 30}, e), answer::refuted);
  // From 1.5 to 3.1 times as many.
  EXPECT_EQ(judged({kind::steady, {"a", "b"}, &grants_per_s, 3.2}, e), answer::confirmed);
  EXPECT_EQ(judged({kind::steady, {"a", "b"}, &grants_per_s, 2}, e), answer::inconclusive);
  EXPECT_EQ(judged({kind::steady, {"a", "b"}, &grants_per_s, 1.5}, e), answer::refuted);
}

// What never happens happened, if it did in one run: there is nothing to be told apart.
TEST(claims_never, is_broken_by_a_single_run) {
  const evidence e = two_sides({0, 0}, {0, 1});
  EXPECT_EQ(judged({kind::never, {"a"}, &grants_per_s}, e), answer::confirmed);
  EXPECT_EQ(judged({kind::never, {"b"}, &grants_per_s}, e), answer::refuted);
  EXPECT_EQ(judged({kind::never, {"absent"}, &grants_per_s}, e), answer::inconclusive);
}

TEST(claims_recovery, is_a_grant_after_the_last_fault) {
  const auto run_after = [](json recovery) {
    auto run = run_with(1);
    report::edited(run).content["faults"] = json::array({{{"recovery_ns", std::move(recovery)}}});
    return run;
  };
  runs_by_label runs;
  runs["back"] = {run_after(5), run_after(7)};
  runs["once"] = {run_after(5), run_after(nullptr)};
  runs["gone"] = {run_after(nullptr)};
  const evidence e(runs);
  EXPECT_EQ(judged({kind::recovers, {"back"}}, e), answer::confirmed);
  EXPECT_EQ(judged({kind::recovers, {"once"}}, e), answer::refuted);
  EXPECT_EQ(judged({kind::never_recovers, {"gone"}}, e), answer::confirmed);
  EXPECT_EQ(judged({kind::never_recovers, {"once"}}, e), answer::refuted);
}

TEST(claims_judge, wants_every_condition) {
  const evidence e = two_sides({30}, {20});
  claim what;
  const condition met{kind::above, {"a"}, &grants_per_s, 1};
  const condition not_met{kind::above, {"b"}, &grants_per_s, 25};
  what.true_if = {met, not_met};
  EXPECT_EQ(judge(what, e).is, answer::refuted);
  what.partly = answer::depends;
  EXPECT_EQ(judge(what, e).is, answer::depends);
  what.true_if = {not_met};
  EXPECT_EQ(judge(what, e).is, answer::refuted);
  what.true_if = {met, {kind::above, {"absent"}, &grants_per_s, 1}};
  EXPECT_EQ(judge(what, e).is, answer::inconclusive);
}

// A claim may be true for another reason than the one that is given.
TEST(claims_judge, holds_the_explanation_against_the_runs) {
  const evidence e = two_sides({30}, {20});
  claim what;
  what.true_if = {{kind::falls, {"a", "b"}, &grants_per_s}};
  EXPECT_EQ(judge(what, e).explanation, "");
  what.explained_if = {{kind::above, {"b"}, &grants_per_s, 25}};
  const judgement j = judge(what, e);
  EXPECT_EQ(j.is, answer::confirmed);
  EXPECT_EQ(j.explained, answer::refuted);
  EXPECT_EQ(j.explanation, "TPS: b = 20.0/s");
}

std::string refusal(std::string_view text) {
  try {
    read_claims(text, "claims.yaml");
  } catch (const usage_error& e) {
    return e.what();
  }
  return "";
}

TEST(claims_file, is_refused_with_line_and_reason) {
  const std::string head =
      "- claim: 1\n  says: s\n  predicts: p\n  mind: m\n"
      "  runs: {a: {job: j, lock: l, topology: t}}\n";
  EXPECT_EQ(refusal(head + "  true_if: [{two_hold: [a]}]\n"), "");
  EXPECT_EQ(refusal(head + "  true_if: [{two_hold: [b]}]\n"),
            "claims.yaml:6: the claim has no run labeled \"b\"");
  EXPECT_THAT(
      refusal(head + "  true_if: [{falls: [a], figure: speed}]\n"),
      testing::StartsWith(
          "claims.yaml:6: unknown metric \"speed\"; valid metrics are success_rate, tps, "));
  EXPECT_THAT(refusal(head + "  true_if: [{odd: [a]}]\n"), testing::HasSubstr("one of falls"));
  EXPECT_EQ(refusal(head + "  true_if: [{one_holds: [a], limit: 3}]\n"),
            "claims.yaml:6: unknown key \"limit\"; valid keys are one_holds");
  EXPECT_EQ(refusal(head + "  true_if: [{falls: [a], figure: tps, limit: 3}]\n"),
            "claims.yaml:6: unknown key \"limit\"; valid keys are falls, figure");
  EXPECT_EQ(refusal(head + "  true_if: [{above: [a], figure: tps, limit: 3q}]\n"),
            "claims.yaml:6: limit: expected a number or a duration, not \"3q\"");
  EXPECT_THAT(
      refusal(head + "  true_if: [{one_holds: [a]}]\n  party: depends\n"),
      testing::StartsWith("claims.yaml:7: unknown key \"party\"; valid keys are claim, says, "));
  EXPECT_THAT(refusal(head), testing::HasSubstr("needs runs and true_if"));
  EXPECT_THAT(refusal("- claim: 1\n"), testing::HasSubstr("the claim is missing the key says"));
  EXPECT_THAT(refusal("- [\n"), testing::StartsWith("claims.yaml:2: "));
}

// Thirteen claims are required; some are several statements.
TEST(claims_table, has_all_thirteen_each_with_a_prediction_and_its_condition) {
  int last = 0;
  for (const claim& c : read_claims(workloads::shipped_claims(), "claims.yaml")) {
    const int number = std::stoi(c.id);
    EXPECT_TRUE(number == last || number == last + 1) << c.id;
    last = number;
    for (const experiment& x : c.experiments) {
      EXPECT_TRUE(workloads::shipped_jobs().contains(x.job)) << c.id << ": " << x.job;
    }
    // Without evidence there is no verdict.
    EXPECT_EQ(judge(c, evidence({})).is, answer::inconclusive) << c.id;
  }
  EXPECT_EQ(last, 13);
}

TEST(claims_report, has_its_provenance_in_every_format) {
  const claim c = read_claims(workloads::shipped_claims(), "claims.yaml").front();
  report::recorded_run run = report::read_run("harness/output/rows/sample_run.json");
  report::edited(run).content.merge_patch(report::sample_origin());
  const evidence found({{c.experiments.front().label, {run}}});
  report::expect_in_every_format(output_of({{c, found, judge(c, found)}}, "lockmark"),
                                 report::sample_origin_texts());
}

// For a terminal: no markup, no line beyond the width, and the command as the user types it.
TEST(claims_report, on_a_terminal) {
  for (const claim& c : read_claims(workloads::shipped_claims(), "claims.yaml")) {
    const std::vector<tested> all{{c, evidence({}), judge(c, evidence({}))}};
    const std::string text = report::render(output_of(all, "./lockmark"), "text", {80});
    EXPECT_THAT(text, testing::Not(testing::HasSubstr("**")));
    EXPECT_THAT(text, testing::HasSubstr("To reproduce: ./lockmark claims " + c.id + "\n"));
    EXPECT_THAT(text, testing::HasSubstr("inconclusive, based on 0 runs of each experiment."));
    std::istringstream lines(text);
    for (std::string line; std::getline(lines, line);) EXPECT_LE(line.size(), 80U) << line;
  }
}

std::string brief_claims(const std::vector<tested>& all) {
  std::string text = report::render(output_of(all, "lockmark"), "text", {80, {}, true});
  report::expect_lines_fit(text, 80);
  EXPECT_LE(std::ranges::count(text, '\n'), 21) << text;
  return text;
}

TEST(claims_report, fits_one_screen_with_the_refuted_claims_first) {
  using testing::HasSubstr;
  std::vector<tested> all;
  for (const claim& c : read_claims(workloads::shipped_claims(), "claims.yaml")) {
    all.push_back({c, evidence({}), {answer::confirmed, "it happened"}});
    EXPECT_THAT(brief_claims({all.back()}), HasSubstr("\nVerdict: confirmed"));
  }
  all.back().verdict.is = answer::refuted;
  all.front().verdict = {answer::inconclusive, "the runs overlap", answer::refuted, "no fsync"};
  EXPECT_THAT(brief_claims(all),
              testing::AllOf(HasSubstr("statement\n13     refuted"), HasSubstr("more claims"),
                             HasSubstr("\n1 refuted: 13\n1 inconclusive: 1a\n"),
                             testing::EndsWith("Explanation refuted: 1a\n")));
}

}  // namespace
}  // namespace lockmark::claims
