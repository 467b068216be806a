// The history file, its exports and its trend.
#include "studies/gate/report/history.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "harness/base/stats/random.hpp"
#include "harness/output/testing/rendered.hpp"
#include "studies/gate/report/exports.hpp"
#include "studies/gate/report/trend.hpp"

namespace lockmark::gate {
namespace {

using testing::AllOf;
using testing::HasSubstr;
using testing::Not;

outcome session_with(const std::string& commit, const std::map<std::string, double>& values) {
  outcome o;
  o.job = "contended";
  o.commit = commit;
  o.candidate = "exec/lock on redis://127.0.0.1:6380";
  o.candidate_lock = "exec/lock";
  o.started_utc = "2026-11-21T10:00:00Z";
  o.provenance = {{"git_revision", "of-lockmark"}};
  for (const auto& [name, value] : values) {
    finding& f = o.found.metrics.emplace_back();
    f.of = {name, name == "throughput" || name == "success_rate"};
    f.baseline = f.candidate = value;
  }
  o.found.how = decision::pass;
  o.found.pairs = 1;
  return o;
}

TEST(gate_history, records_the_users_commit) {
  const auto line = nlohmann::json::parse(history_line(session_with("abc123", {})));
  EXPECT_EQ(line.at("commit"), "abc123");
  EXPECT_EQ(line.at("lockmark_commit"), "of-lockmark");
  EXPECT_EQ(nlohmann::json::parse(history_line(session_with("", {}))).at("commit"), nullptr);
}

TEST(gate_history, keeps_its_records_among_damaged_lines) {
  stats::random_source random(5);
  for (int i = 0; i < 300; ++i) {
    const double value = 1 + 1e9 * random.uniform01();
    const std::string line = history_line(session_with("a\n\"b", {{"acquire_p50", value}}));
    std::string text = line;
    text[random.below(text.size() - 1)] = static_cast<char>(random.below(256));
    text += line.substr(0, random.below(line.size())) + "\n";
    const auto records = parse_history(text + line);
    ASSERT_FALSE(records.empty());
    EXPECT_EQ(records.back().commit, "a\n\"b");
    EXPECT_EQ(value_in(records.back().candidate_values, "acquire_p50"), value);
    EXPECT_THAT(report::render(output_of(records), "text"), HasSubstr("\np50 "));
  }
}

TEST(gate_history, exports_only_measured_values_to_otava) {
  outcome never_started = session_with("z", {});
  never_started.started_utc.clear();
  const std::string csv = otava_csv(parse_history(
      history_line(session_with("a", {{"acquire_p50", 1}})) + history_line(never_started) +
      history_line(session_with("b", {{"acquire_p50", 2}, {"acquire_p99", 7}})) +
      history_line(session_with("z", {})) + history_line(session_with("c", {{"acquire_p50", 3}}))));
  EXPECT_THAT(csv,
              AllOf(HasSubstr("verdict,acquire_p50,acquire_p99,throughput,"),
                    HasSubstr(",a,contended,exec/lock on redis://127.0.0.1:6380,PASS,1.0,nan,nan,"),
                    HasSubstr("PASS,2.0,7.0,nan,"), HasSubstr("PASS,3.0,nan,nan,"),
                    Not(HasSubstr(",,")), Not(HasSubstr(",z,"))));
}

TEST(gate_exports, have_the_fields_that_their_tools_read) {
  const outcome o =
      session_with("a", {{"acquire_p50", 5e4}, {"success_rate", 0.5}, {"throughput", 200}});
  const auto action = nlohmann::json::parse(benchmark_action_json(o));
  ASSERT_EQ(action.size(), 3U);
  EXPECT_EQ(action[0].at("name"), "contended/acquire_p50");
  EXPECT_EQ(action[0].at("unit"), "ns");
  EXPECT_EQ(action[0].at("value"), 5e4);
  EXPECT_EQ(action[1].at("value"), 2);
  EXPECT_EQ(action[2].at("value"), 5e6);
  EXPECT_EQ(nlohmann::json::parse(bencher_json(o, 0)), nlohmann::json::parse(R"({
      "contended/acquire_p50": {"latency": {"value": 5e4}},
      "contended/success_rate": {"success-rate": {"value": 0.5}},
      "contended/throughput": {"throughput": {"value": 200}}})"));
}

TEST(gate_exports, give_bencher_version_1_the_lock_as_a_parameter) {
  outcome o = session_with("a", {{"acquire_p50", 5e4}});
  EXPECT_EQ(nlohmann::json::parse(bencher_json(o, 1)), nlohmann::json::parse(R"({
      "contended/acquire_p50": [{"parameters": {"lock": "exec/lock"},
                                 "measures": {"latency": {"value": 5e4}}}]})"));
  o.candidate_lock = std::string(63, 'x') + "é";
  EXPECT_THAT(bencher_json(o, 1), HasSubstr('"' + std::string(63, 'x') + '"'));
}

TEST(gate_trend, has_its_provenance_in_every_format) {
  outcome o = session_with("a", {{"acquire_p50", 1e6}});
  o.provenance = report::sample_origin().at("provenance");
  const report::output trend = output_of(parse_history(history_line(o)));
  report::expect_in_every_format(trend, report::sample_origin_texts());
  report::expect_lines_fit(report::render(trend, "text", {80}), 80);
}

TEST(gate_trend, shows_paired_changes_and_none_for_what_was_not_measured) {
  outcome last = session_with("b", {{"throughput", 100}});
  last.found.metrics[0].shown.effect = 1;
  const report::output trend = output_of(
      parse_history(history_line(session_with("a", {{"acquire_p99", 7}})) + history_line(last)));
  const std::string text = report::render(trend, "text", {100});
  EXPECT_THAT(text, AllOf(testing::ContainsRegex("p99 +7 ns +not measured +- [^%\n]*\n"),
                          testing::ContainsRegex("TPS +100/s +100/s +- [^%\n]*2.0x lower"),
                          HasSubstr("100/s (2.0x lower)")));
  EXPECT_THAT(report::render(trend, "html"), HasSubstr("TPS, paired"));
}

TEST(gate_trend, follows_a_lock_across_ports_and_escapes_its_text) {
  outcome slower = session_with("<b>\033[2J", {{"acquire_p50", 2e6}});
  slower.candidate = "exec/lock on redis://127.0.0.1:7000";
  slower.found.how = decision::regression;
  const report::output trend = output_of(
      parse_history(history_line(session_with("0123456789abcdef", {{"acquire_p50", 1e6}})) +
                    history_line(slower)));
  EXPECT_THAT(report::render(trend, "text", {100}),
              AllOf(HasSubstr("p50     1.0 ms  2.0 ms  2.0x higher  ▄█"), HasSubstr("0123456 "),
                    HasSubstr("1 of 2 sessions found a regression"), Not(HasSubstr("\033"))));
  EXPECT_THAT(report::render(trend, "html"), AllOf(HasSubstr("<circle"), Not(HasSubstr("<b>"))));
}

}  // namespace
}  // namespace lockmark::gate
