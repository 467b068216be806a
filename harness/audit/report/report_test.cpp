#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <nlohmann/json.hpp>
#include <random>

#include "harness/audit/report/accepted.hpp"
#include "harness/audit/report/formats.hpp"
#include "harness/base/errors.hpp"
#include "harness/report/testing/rendered.hpp"

namespace lockmark::audit {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::Not;

audit_result sample_audit() {
  const std::vector<trace_event> events{
      {{}, "A", event_kind::request, "GET <script>", "\"a\""},
      {std::chrono::milliseconds{402}, "A", event_kind::intervention, "paused"}};
  audit_result r{.lock = "some/lock", .target = "memory:", .rerun = "lockmark audit"};
  r.cases.push_back({"exclusion.stress", "passes"});
  r.cases.push_back({"holder.paused", "pauses", {verdict::limit, "two holders"}});
  for (const char* id : {"release.reset.1", "release.reset.2", "release.reset.3"}) {
    r.cases.push_back({id, "resets", {verdict::fail, "deletes a lock", events}, 3, 3});
  }
  return r;
}

std::string audit_junit(const audit_result& r) {
  return report::render(output_of(r, false), "junit");
}

audit_result audit_of_a_client() {
  audit_result r = sample_audit();
  r.lock = "exec/lock";
  r.client_file = "src/mine.py";
  r.rerun = "lockmark audit --client src/mine.py --on redis://127.0.0.1:6379 --accept known.txt";
  r.started_utc = "2026-11-21T10:00:00Z";
  r.cpu = "EPYC (2 cores)";
  r.server_version = "Redis 7.0.15";
  r.lockmark_version = "0.9.9";
  r.took = std::chrono::microseconds{2'500'400};
  r.cases.back().is_accepted = true;
  r.cases[2].shown.events.back().text = "\033[2J" + std::string(100, 'x');
  return r;
}

TEST(audit_report, is_the_same_after_it_was_saved) {
  const report::output result = output_of(audit_of_a_client(), true);
  audit_result read = read_audit(report::render(result, "json"), "audit.json");
  read.saved_json.clear();
  report::expect_same_formats(result, output_of(read, true));
  report::expect_in_every_format(result, report::sample_origin_texts());
  report::expect_in_every_format(result, {"mine.py"});
}

TEST(audit_report, reads_version_1_0) {
  auto old = nlohmann::ordered_json::parse(audit_json(audit_of_a_client()));
  old["schema"] = "1.0";
  old["lock"] = "exec/lock [orders]";
  for (const char* name :
       {"name", "client_file", "rerun", "cpu", "server_version", "lockmark_version"})
    old.erase(name);
  const report::output result = output_of(read_audit(old.dump(), "audit.json"), false);
  EXPECT_EQ(report::render(result, "json"), old.dump());
  EXPECT_THAT(report::render(result, "text"), testing::StartsWith("orders on memory:"));
  EXPECT_THAT(report::render(result, "text"), HasSubstr("Rerun with: --case release.reset.1"));
}

TEST(audit_report, survives_a_damaged_file) {
  report::expect_survives_damage(audit_json(audit_of_a_client()), [](const std::string& text) {
    return output_of(read_audit(text, "saved.json"), false);
  });
}

TEST(audit_report, fits_80_columns) {
  const std::string text = report::render(output_of(audit_of_a_client(), true), "text", {80});
  report::expect_lines_fit(text, 80);
  EXPECT_THAT(text, Not(HasSubstr("\033")));
}

TEST(audit_report, shows_one_trace_for_each_finding) {
  const std::string text = report::render(output_of(sample_audit(), false), "text", {100});
  EXPECT_THAT(text, HasSubstr("FAIL   release.reset.1: deletes a lock\n"
                              "           0 ms  A    GET <script> -> \"a\"\n"
                              "         402 ms  A  ** paused\n"
                              "       Reproduced 3 of 3 times. Rerun: lockmark audit --case "
                              "release.reset.1\n"
                              "       Also in release.reset.2-3\n"));
  EXPECT_THAT(text, HasSubstr("3 FAIL, 1 LIMIT, 1 PASS"));
}

TEST(audit_report, escapes_what_clients_send) {
  EXPECT_THAT(audit_html(sample_audit()), HasSubstr("GET &lt;script&gt;"));
  EXPECT_THAT(audit_html(sample_audit()), Not(HasSubstr("<script")));
  EXPECT_THAT(audit_junit(sample_audit()), Not(HasSubstr("<script")));
  const auto json = nlohmann::json::parse(audit_json(sample_audit()));
  EXPECT_EQ(json["cases"][2]["trace"][0]["text"], "GET <script>");
}

TEST(accepted_findings, turn_only_their_own_failures_green) {
  audit_result r = sample_audit();
  apply_accepted(r, {"release.reset.[12]", "exclusion.*", "not.run"});
  EXPECT_EQ(std::ranges::count_if(r.cases, &case_result::fails_audit), 1);
  EXPECT_THAT(r.notes, ElementsAre(HasSubstr("exclusion.* no longer fails")));
  EXPECT_THAT(audit_junit(r), HasSubstr("failures=\"1\""));
  apply_accepted(r, read_accepted(accepted_text(r), "file"));
  EXPECT_EQ(std::ranges::count_if(r.cases, &case_result::fails_audit), 0);
}

TEST(accepted_findings, name_the_line_of_an_error) {
  EXPECT_THAT([] { read_accepted("a.b\r\n\r\nFAIL a.c\r\n", "known.txt"); },
              testing::ThrowsMessage<usage_error>(HasSubstr("known.txt, line 3")));
}

TEST(accepted_findings, do_not_depend_on_blanks_comments_or_line_endings) {
  std::mt19937 random(54);  // NOLINT(cert-msc51-cpp, bugprone-random-generator-seed)
  const auto any_of = [&random](std::initializer_list<const char*> all) {
    return std::string(std::data(all)[random() % all.size()]);
  };
  for (int round = 0; round < 500; ++round) {
    std::vector<std::string> patterns;
    std::string text = any_of({"", "\xEF\xBB\xBF"});
    for (auto lines = random() % 6; lines > 0; --lines) {
      const std::string pattern = any_of({"", "a.b", "wait.*.1", "x-y.[12]"});
      if (!pattern.empty()) patterns.push_back(pattern);
      text += any_of({"", " ", "\t"}) + pattern + any_of({"", "  ", " # Any Text, #2"});
      text += any_of({"\n", "\r\n", "\r"});
    }
    EXPECT_EQ(read_accepted(text, "file"), patterns) << text;
  }
}

}  // namespace
}  // namespace lockmark::audit
