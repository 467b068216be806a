// The gate's output, for people and for programs.
#include "studies/gate/report/outcome.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <filesystem>

#include "harness/base/input_file.hpp"
#include "harness/output/testing/rendered.hpp"
#include "harness/output/text/markdown.hpp"
#include "studies/gate/evidence/metrics.hpp"

namespace lockmark::gate {
namespace {

using testing::AllOf;
using testing::HasSubstr;
using testing::Not;
using testing::StartsWith;
using how = report::test_case::outcome;

std::string outcome_text(const outcome& o) {
  return report::render(output_of(o), "text");
}

nlohmann::ordered_json saved_outcome(const outcome& o) {
  return nlohmann::ordered_json::parse(report::render(output_of(o), "json"));
}

std::vector<report::test_case> outcome_cases(const outcome& o) {
  return output_of(o).cases;
}

// A session of 15 pairs without a difference, or with a third command per acquire.
outcome made(double commands = 2) {
  const auto metrics = known_metrics(true);
  session s(metrics);
  while (s.wants_more()) {
    pair p;
    const double wobble = s.pairs() % 2 == 0 ? 1.01 : 0.99;
    p.baseline.values = {62'000, 110'000, 15'000, 1, 51'000, 2, 2, 5, 110'000, 15'000};
    p.candidate.values = {62'000 * wobble, 110'000, 15'000, 1,       51'000,
                          commands,        2,       5,      110'000, 15'000};
    p.baseline.control = p.candidate.control = 1e6;
    s.add(p);
  }
  outcome o;
  o.job = "contended";
  o.baseline = "redis/lua on redis://127.0.0.1:6379";
  o.candidate = "redis/lua on redis://127.0.0.1:6380";
  o.started_utc = "2026-11-21T10:00:00Z";
  o.took_s = 75;
  o.seed = 7;
  o.order = "bc";
  o.provenance = {{"git_revision", "abc123"}, {"host", {{"name", "ci, 1"}}}};
  o.found = s.conclude();
  o.sides.baseline = {"c11e0701d", "b1a2", "0.1.0", "Redis 6.2.1"};
  o.sides.candidate = {"c11e07e2", "b1a2", "0.1.0", "Redis 7.0.15"};
  return o;
}

TEST(gate_outcome, says_what_a_pass_could_have_missed) {
  outcome o = made();
  for (finding& f : o.found.metrics) f.shown = {.least = 0, .most = 0, .blind_spot = 0};
  EXPECT_EQ(unresolved_text(o), "");
  o.found.metrics.front().shown = {
      .effect = -0.02, .least = -0.27, .most = 0.2, .blind_spot = 0.25};
  const report::output result = output_of(o);
  EXPECT_EQ(report::exit_status_of(result), 0);
  for (const std::string& text :
       {report::render(result, "text", {200, {}, true}), report::render(result, "text"),
        report::render(result, "md"), report::render(result, "html"),
        report::render(result, "json"), report::render(result, "junit")}) {
    EXPECT_THAT(text, testing::HasSubstr("A slowdown could have been missed: up to 25 % in p50."));
  }
}

TEST(gate_outcome, has_the_verdict_first) {
  EXPECT_THAT(outcome_text(made()), StartsWith("gate contended: PASS\n"));
  EXPECT_THAT(outcome_text(made(3)), StartsWith("gate contended: REGRESSION\n"));
  EXPECT_THAT(
      outcome_text(made(3)),
      AllOf(
          HasSubstr("1 pair in 75 s, seed 7; in-memory control lock 0 % (no confidence interval)"),
          HasSubstr("n/a (1 pair)"), Not(HasSubstr("?"))));
  EXPECT_THAT(outcome_text(made()), AllOf(HasSubstr(" .. "), Not(HasSubstr("n/a"))));
  EXPECT_THAT(outcome_text(made()),
              AllOf(HasSubstr("110 us"), HasSubstr("15,000/s"), HasSubstr("100 %")));
}

TEST(gate_outcome, ends_with_the_status_of_its_verdict) {
  EXPECT_EQ(report::exit_status_of(output_of(made())), 0);
  EXPECT_EQ(report::exit_status_of(output_of(made(3))), 1);
  outcome doubtful = made();
  doubtful.found.how = decision::inconclusive;
  EXPECT_EQ(report::exit_status_of(output_of(doubtful)), 3);
  outcome elsewhere = made(3);
  elsewhere.only_warns = true;
  EXPECT_EQ(report::exit_status_of(output_of(elsewhere)), 0);
  EXPECT_EQ(saved_outcome(elsewhere).at("verdict"), "WARNING");
}

// A stored baseline of few runs.
TEST(gate_outcome, that_warns_is_no_failure) {
  outcome o = made();
  o.found.how = o.found.metrics[0].how = decision::warning;
  o.found.stored = 3;
  EXPECT_EQ(report::exit_status_of(output_of(o)), 0);
  EXPECT_THAT(outcome_text(o), AllOf(StartsWith("gate contended: WARNING\n"),
                                     HasSubstr("15 runs against 3 stored runs in 75 s")));
  o.found.stored = 1;
  o.found.metrics[0].shown = {};
  EXPECT_THAT(outcome_text(o), HasSubstr("n/a (1 stored run)"));
  EXPECT_EQ(outcome_cases(o)[0].how, how::skipped);
  EXPECT_EQ(outcome_cases(o)[0].type, "warning");
}

TEST(gate_markdown, is_short_and_no_name_is_taken_for_markup) {
  outcome o = made(3);
  o.candidate = "a|b <script>";
  const std::string text = report::render(output_of(o), "md");
  EXPECT_THAT(text, AllOf(HasSubstr("lockmark gate contended: REGRESSION"),
                          HasSubstr("| commands | 2.000 | 3.000 | +50 % | exact |"),
                          Not(HasSubstr("<script>"))));
  EXPECT_LT(text.size(), report::most_markdown_bytes);
}

TEST(gate_junit, fails_for_a_regression_and_skips_what_is_inconclusive) {
  const auto cases = outcome_cases(made(3));
  ASSERT_EQ(cases.size(), known_metrics(true).size() + 1);
  EXPECT_EQ(cases[0].how, how::skipped);  // acquire_p50: one pair shows nothing
  EXPECT_EQ(cases[5].how, how::failed);
  EXPECT_EQ(cases[5].name, "commands_per_acquire");
  EXPECT_EQ(cases[6].how, how::passed);
  EXPECT_EQ(cases.back().how, how::failed);
  for (const auto& c : outcome_cases(made())) EXPECT_EQ(c.how, how::passed) << c.name;
}

TEST(gate_output, fits_80_columns_with_all_its_numbers) {
  const std::string text = report::render(output_of(made(3)), "text", {80});
  report::expect_lines_fit(text, 80);
  EXPECT_THAT(text, AllOf(HasSubstr("15,000/s"), HasSubstr("+50 %"), HasSubstr("detectable"),
                          HasSubstr("exact")));
}

TEST(gate_output, is_the_same_after_it_was_saved) {
  std::vector<outcome> all{made(), made(3), made(3), made(), outcome{}};
  all[2].only_warns = all[3].only_warns = true;
  for (outcome& o : all) {
    o.started_utc = "2026-11-21T10:00:00Z";
    o.provenance = report::sample_origin().at("provenance");
    const report::provenance origin = provenance_of(o);
    if (o.sides.candidate) {
      o.sides.candidate->server_version = origin.server_version;
      o.sides.candidate->client_version = origin.client_version;
    }
    outcome read = read_outcome(report::render(output_of(o), "json"), "gate.json");
    read.saved_json.clear();
    report::expect_same_formats(output_of(o), output_of(read));
    report::expect_in_every_format(output_of(read), report::sample_origin_texts());
  }
}

TEST(gate_output, has_both_fingerprints_and_servers_in_every_format) {
  report::expect_in_every_format(output_of(made()), {"c11e0701d", "c11e07e2", "b1a2", "6.2.1"});
}

TEST(gate_output, states_what_a_pass_could_have_missed) {
  EXPECT_THAT(outcome_text(made()),
              HasSubstr("multiplies p99 by 3.0 in fewer than 22 % of the blocks"));
  EXPECT_EQ(missed_text(made(3)), "");
}

TEST(gate_output, has_columns_that_agree_with_the_change_and_keeps_the_medians) {
  outcome o = made();
  finding& throughput = o.found.metrics[2];
  throughput.baseline = 341;
  throughput.candidate = 349;
  throughput.shown.effect = 0.048;
  EXPECT_THAT(outcome_text(o), AllOf(testing::ContainsRegex("341/s +325/s +-4.6 %"),
                                     testing::ContainsRegex("341/s +349/s")));
}

TEST(gate_output, of_an_incomplete_side_is_invalid) {
  outcome o = made();
  o.found.how = decision::inconclusive;
  o.is_invalid = true;
  EXPECT_THAT(outcome_text(o), StartsWith("gate contended: INVALID\n"));
  EXPECT_EQ(report::exit_status_of(output_of(o)), 3);
  EXPECT_EQ(outcome_cases(o).back().how, how::error);
  EXPECT_EQ(saved_outcome(o).at("verdict"), "INCONCLUSIVE");
}

TEST(gate_output, reads_the_files_of_every_release) {
  int files = 0;
  for (const auto& entry :
       std::filesystem::recursive_directory_iterator("tests/compatibility/releases")) {
    if (entry.path().filename() != "gate.json") continue;
    ++files;
    const std::string saved = read_input_file(entry.path(), max_result_bytes);
    const report::output result = output_of(read_outcome(saved, entry.path()));
    const std::string day =
        nlohmann::json::parse(saved).at("started_utc").get<std::string>().substr(0, 10);
    report::expect_in_every_format(result, {"commands", day});
    for (const char* format : {"csv", "junit"}) {
      EXPECT_THAT(report::render(result, format), HasSubstr("commands_per_acquire"));
    }
    EXPECT_EQ(report::render(result, "json"), saved);
  }
  EXPECT_GE(files, 2);
}

TEST(gate_output, reads_a_worsening_that_was_infinite) {
  outcome o = made();
  o.found.metrics[0].shown.effect = HUGE_VAL;
  const outcome read = read_outcome(saved_outcome(o).dump(), "gate.json");
  EXPECT_EQ(read.found.metrics[0].shown.effect, HUGE_VAL);
}

TEST(gate_output, survives_a_damaged_file) {
  report::expect_survives_damage(
      report::render(output_of(made(3)), "json"),
      [](const std::string& text) { return output_of(read_outcome(text, "saved.json")); });
}

std::string one_screen_of(const outcome& o) {
  std::string text = report::render(output_of(o), "text", {80, {}, true});
  report::expect_lines_fit(text, 80);
  EXPECT_LE(std::ranges::count(text, '\n'), 21) << text;
  return text;
}

// The values are p99 and the success rate.
outcome against_one_millisecond(const block& candidate) {
  const std::vector<metric> all = known_metrics(true);
  session s({all[1], all[3]});
  pair p;
  p.baseline.values = {1e6, 1};
  p.candidate = candidate;
  while (s.wants_more()) s.add(p);
  outcome o = made();
  o.found = s.conclude();
  return o;
}

TEST(gate_brief, ends_with_the_verdict_and_its_cause) {
  EXPECT_THAT(
      one_screen_of(made()),
      AllOf(testing::EndsWith("\nPASS: no regression was found.\nA slowdown could have been "
                              "missed: up to 0.8 % in success rate.\n"),
            testing::ContainsRegex("total TPS .* o +: +] +PASS")));
  EXPECT_THAT(
      one_screen_of(made(3)),
      AllOf(Not(HasSubstr("p99")),
            testing::EndsWith(
                "\nREGRESSION: 3 commands per lock, up from 2.\nTimings were not compared.\n")));
  block slow;
  slow.values = {106e6, 1};
  EXPECT_THAT(one_screen_of(against_one_millisecond(slow)),
              testing::EndsWith("\nREGRESSION: p99 is 106 times slower.\n"));
}

TEST(gate_brief, names_the_error_of_failing_acquires) {
  block failing;
  failing.values = {1e9, 0.97};
  failing.doubts.resize(2);
  failing.doubts[0].may_be_worse = true;
  outcome o = against_one_millisecond(failing);
  o.errors.candidate = {30, 1970, "RuntimeError: pool exhausted"};
  EXPECT_THAT(one_screen_of(o),
              testing::EndsWith(
                  "REGRESSION: 3.0 % of the acquires now fail: RuntimeError: pool exhausted.\n"));
}

TEST(gate_brief, keeps_the_worst_of_many_metrics) {
  outcome o = made();
  finding open = o.found.metrics[0];
  o.found.metrics.resize(40, open);
  open.of.name = "pay.acquire_p99";
  o.found.how = open.how = decision::inconclusive;
  open.why = "results vary";
  o.found.metrics.push_back(open);
  o.found.reasons = {"pay.acquire_p99: results vary"};
  EXPECT_THAT(one_screen_of(o),
              AllOf(HasSubstr("\npay.p99 "), HasSubstr("26 more metrics passed"),
                    testing::EndsWith("\nINCONCLUSIVE: pay.p99: results vary.\n")));
}

TEST(gate_brief, keeps_a_reservation_among_many_notes) {
  outcome o = made();
  o.found.notes = {"a", "b", "c", "d", "e"};
  o.checks.refute(verdicts::kind::advisory, std::string("a client starved"));
  EXPECT_THAT(one_screen_of(o),
              AllOf(HasSubstr("2 more notes"),
                    HasSubstr("--verbose\nPASS with reservations: a client starved.\n")));
}

TEST(gate_brief, leaves_the_flaws_of_discarded_blocks_to_the_full_form) {
  outcome o = made();
  o.found.notes = {"4 blocks were discarded (INVALID: host stalls)"};
  o.found.brief_notes[o.found.notes[0]] = "4 blocks were discarded";
  EXPECT_THAT(one_screen_of(o), HasSubstr("4 blocks were discarded\n"));
  EXPECT_THAT(outcome_text(o), HasSubstr("host stalls"));
}

TEST(gate_page, draws_the_intervals_before_the_folded_statistics) {
  const std::string page = report::render(output_of(made()), "html");
  EXPECT_LT(page.find("class=\"interval"), page.find("<details"));
  EXPECT_LT(page.find("<details"), page.rfind("could have been missed"));
  EXPECT_THAT(page, Not(HasSubstr("acquire_p99")));
}

TEST(gate_json, holds_every_figure) {
  const auto j = saved_outcome(made(3));
  EXPECT_EQ(j.at("verdict"), "REGRESSION");
  EXPECT_EQ(j.at("exit_status"), 1);
  EXPECT_EQ(j.at("metrics").size(), known_metrics(true).size());
  EXPECT_EQ(j.at("metrics")[5].at("candidate"), 3);
  EXPECT_TRUE(j.at("metrics")[0].at("assessment").at("least").is_number());
  EXPECT_EQ(j.at("seed"), 7);
}

}  // namespace
}  // namespace lockmark::gate
