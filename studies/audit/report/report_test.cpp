#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <nlohmann/json.hpp>
#include <random>

#include "harness/base/errors.hpp"
#include "harness/output/testing/rendered.hpp"
#include "studies/audit/report/accepted.hpp"
#include "studies/audit/report/formats.hpp"

namespace lockmark::audit {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::Not;

audit_result sample_audit() {
  const std::vector<trace_event> events{
      {{}, "A", event_kind::request, "GET <script>", "\"a\""},
      {std::chrono::milliseconds{402}, "A", event_kind::intervention, "paused"}};
  audit_result r{.lock = "some/lock",
                 .name = "some/lock",
                 .target = "memory:",
                 .rerun = "lockmark audit",
                 .is_complete = true};
  r.cases.push_back({"exclusion.stress", "passes", {verdict::pass}, 1});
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
  r.name = lock_name(r.lock, "", r.client_file);
  r.rerun = "lockmark audit --client src/mine.py --on redis://127.0.0.1:6379 --accept known.txt";
  r.started_utc = "2026-11-21T10:00:00Z";
  r.cpu = "EPYC (2 cores)";
  r.server_version = "Redis 7.0.15";
  r.lockmark_version = "0.9.9";
  r.took = std::chrono::microseconds{2'500'400};
  r.cases.back().is_accepted = true;
  r.cases[3].shown.rules = {"harm", "release"};
  r.cases[3].shown.cause = "harm/DEL";
  r.cases[3].shown.events.front().is_proof = true;
  r.cases[3].id = "generated.7";
  r.cases[3].replay_id = "sequence.a-1";
  r.seed = UINT64_MAX;
  r.doubt = "half of the cases were inconclusive";
  r.cases[2].shown.events.back().text = "\033[2J" + std::string(100, 'x');
  return r;
}

TEST(audit_report, counts_unmet_premises_and_is_not_green_with_them) {
  audit_result r = sample_audit();
  r.cases.resize(1);
  EXPECT_TRUE(verdicts::conclude(ledger_of(r)).is_green());
  r.cases.push_back({"wait.reset.2",
                     "",
                     {.is = verdict::skip, .finding = "no request", .unmet_premise = "fault"}});
  r = read_audit(report::render(output_of(r, false), "json"), "audit.json");
  EXPECT_FALSE(verdicts::conclude(ledger_of(r)).is_green());
  EXPECT_THAT(report::render(output_of(r, false), "text"),
              HasSubstr("Unmet premise: no request (1)"));
}

std::string audit_screen(const audit_result& r) {
  return report::render(output_of(r, false), "text", {80, {}, true});
}

TEST(audit_report, fits_many_bugs_on_one_screen_and_counts_the_rest) {
  audit_result r = sample_audit();
  for (int n = 0; n < 29; ++n) {
    r.cases.push_back({"bug." + std::to_string(n), "", {verdict::fail, std::to_string(n)}, 3, 3});
  }
  const std::string text = audit_screen(r);
  EXPECT_LE(std::ranges::count(text, '\n'), 23);
  EXPECT_THAT(text, HasSubstr("More in the report: FAIL (15), LIMIT (1)\n\n"
                              "FAILED: 30 findings in 34 cases.\nSee the proof: lockmark audit"));
}

TEST(audit_report, says_no_bugs_only_if_the_cases_support_it) {
  audit_result r = sample_audit();
  r.cases.resize(2);
  EXPECT_THAT(audit_screen(r),
              HasSubstr("PASS with reservations: no findings in 2 cases. It has 1 weakness"));
  r.cases.resize(9, {"watchdog.kept", "", {verdict::skip, "no watchdog"}});
  EXPECT_THAT(audit_screen(r), HasSubstr("no findings in 2 cases (most were skipped)."));
  r.doubt = "no fault struck";
  EXPECT_THAT(audit_screen(r), testing::EndsWith("INCONCLUSIVE: no fault struck\n"));
  r.doubt.clear();
  r.is_complete = false;
  EXPECT_THAT(audit_screen(r),
              testing::AllOf(HasSubstr("UNDECIDED"), Not(HasSubstr("no findings"))));
}

TEST(audit_report, accepts_a_generated_variant_only_for_an_accepted_cause) {
  audit_result r;
  const attempt known{verdict::fail, "", {}, {"leftover"}, "at SET"};
  const attempt other{verdict::fail, "", {}, {"leftover"}, "at DEL"};
  r.cases = {{"acquire.lost-reply.1", "", known},
             {"generated.fault.3.1", "", known},
             {"generated.fault.4", "", other},
             {"wait.close.1", "", known},
             {"acquire.close.1", "", known}};
  apply_accepted(r, read_accepted("acquire.lost-reply.1 leftover", "known.txt"));
  EXPECT_TRUE(r.cases[1].is_accepted);
  EXPECT_FALSE(r.cases[2].is_accepted);
  EXPECT_FALSE(r.cases[3].is_accepted);
  EXPECT_TRUE(r.cases[4].is_accepted);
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
  auto old =
      nlohmann::ordered_json::parse(report::render(output_of(audit_of_a_client(), false), "json"));
  old["schema"] = "1.0";
  old["lock"] = "exec/lock [orders]";
  for (const char* name : {"name", "client_file", "rerun", "cpu", "server_version",
                           "lockmark_version", "doubt", "seed", "findings"})
    old.erase(name);
  for (auto& one : old["cases"]) {
    for (const char* name : {"rules", "cause", "replay"}) one.erase(name);
    for (auto& event : one["trace"]) event.erase("proof");
  }
  const report::output result = output_of(read_audit(old.dump(), "audit.json"), false);
  EXPECT_EQ(report::render(result, "json"), old.dump());
  EXPECT_THAT(report::render(result, "text"), testing::StartsWith("orders on memory:"));
  EXPECT_THAT(report::render(result, "text"), HasSubstr("Rerun with: --case release.reset.1"));
}

TEST(audit_report, survives_a_damaged_file) {
  report::expect_survives_damage(
      report::render(output_of(audit_of_a_client(), false), "json"),
      [](const std::string& text) { return output_of(read_audit(text, "saved.json"), false); });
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
  EXPECT_THAT(text, HasSubstr("1 finding: 3 FAIL, 1 LIMIT, 1 PASS"));
}

case_result failure_of(const char* id, const char* cause, std::uint32_t failures,
                       std::size_t events) {
  const std::vector<trace_event> all(events, {{}, "A", event_kind::call, std::string("in ") + id});
  return {
      id, "title", {verdict::fail, std::string("about ") + id, all, {"harm"}, cause}, 3, failures};
}

TEST(audit_report, tells_causes_with_the_same_finding_apart) {
  audit_result r{.is_complete = true};
  r.cases = {failure_of("a", "leftover: acquire ends with SET", 3, 1),
             failure_of("b", "leftover: acquire ends with DEL", 3, 1),
             failure_of("c", "leftover: release", 3, 1)};
  r.cases[1].shown.finding = "about a";
  const std::string text = report::render(output_of(r, false), "text");
  for (const char* heading : {"a: about a (acquire ends with SET)\n",
                              "b: about a (acquire ends with DEL)\n", "c: about c\n"}) {
    EXPECT_THAT(text, HasSubstr(heading));
  }
}

TEST(audit_report, shows_the_most_reliable_and_shortest_case_of_each_cause) {
  audit_result r{.is_complete = true};
  r.cases = {failure_of("long", "x", 3, 5),      failure_of("rare", "x", 2, 1),
             failure_of("other", "y", 3, 9),     failure_of("best", "x", 3, 4),
             failure_of("traceless", "x", 3, 0), failure_of("known", "x", 3, 2)};
  r.cases[2].shown.finding = "about best";
  r.cases[3].replay_id = "sequence.a-1";
  r.cases[5].is_accepted = true;
  const report::output result = output_of(r, false);
  for (const char* format : {"text", "md"}) {
    const std::string text = report::render(result, format);
    for (const char* part : {"2 findings: 6 FAIL (1 accepted)", "best: about best", "in best",
                             "in other", "Broken rule: harm", "--case sequence.a-1",
                             "Also in long, rare, traceless\n", "Accepted in known\n"}) {
      EXPECT_THAT(text, HasSubstr(part));
    }
    EXPECT_THAT(text, Not(HasSubstr("about long")));
  }
  EXPECT_THAT(report::render(output_of(r, false), "html"), HasSubstr("<details id=\"best\" open>"));
  EXPECT_THAT(report::render(output_of(r, false), "html"), HasSubstr("<details id=\"long\">"));
  EXPECT_THAT(audit_junit(r), HasSubstr("failures=\"5\""));
  const auto findings =
      nlohmann::json::parse(report::render(output_of(r, false), "json"))["findings"];
  ASSERT_EQ(findings.size(), 2U);
  EXPECT_EQ(findings[0]["cases"], nlohmann::json({"best", "long", "rare", "traceless", "known"}));
  EXPECT_THAT(report::render(output_of(r, false), "csv"),
              HasSubstr(",rules,cause,replay,doubt,seed"));
  EXPECT_THAT(report::render(output_of(r, false), "csv"), HasSubstr(",harm,x,sequence.a-1,,"));
}

TEST(audit_report, prefers_the_case_that_failed_more_often_unless_its_trace_is_much_longer) {
  const auto heading_with = [](std::size_t events) {
    audit_result r{.is_complete = true};
    r.cases = {failure_of("once", "x", 1, 8), failure_of("thrice", "x", 3, events)};
    r.cases[0].attempts = 1;
    return grouped(r, verdict::fail).at(0).cases.front()->id;
  };
  EXPECT_EQ(heading_with(10), "thrice");
  EXPECT_EQ(heading_with(40), "once");
}

TEST(audit_report, is_never_green_with_a_doubt) {
  audit_result r = sample_audit();
  r.cases.resize(1);
  EXPECT_EQ(report::exit_status_of(output_of(r, false)), 0);
  EXPECT_THAT(audit_junit(r), HasSubstr("errors=\"0\""));
  r.doubt = "release always throws";
  EXPECT_EQ(report::exit_status_of(output_of(r, false)), 3);
  report::expect_in_every_format(output_of(r, false), {r.doubt});
  EXPECT_THAT(audit_junit(r), HasSubstr("errors=\"1\""));
}

TEST(audit_report, escapes_what_clients_send) {
  EXPECT_THAT(report::render(output_of(sample_audit(), false), "html"),
              HasSubstr("GET &lt;script&gt;"));
  EXPECT_THAT(report::render(output_of(sample_audit(), false), "html"), Not(HasSubstr("<script")));
  EXPECT_THAT(audit_junit(sample_audit()), Not(HasSubstr("<script")));
  const auto json = nlohmann::json::parse(report::render(output_of(sample_audit(), false), "json"));
  EXPECT_EQ(json["cases"][2]["trace"][0]["text"], "GET <script>");
}

TEST(accepted_findings, turn_only_their_own_failures_green) {
  audit_result r = sample_audit();
  apply_accepted(r, {{"release.reset.[12]"}, {"exclusion.*"}, {"not.run"}});
  EXPECT_EQ(std::ranges::count_if(r.cases, &case_result::fails_audit), 1);
  EXPECT_THAT(r.notes, ElementsAre(HasSubstr("exclusion.* no longer fails")));
  EXPECT_THAT(audit_junit(r), HasSubstr("failures=\"1\""));
  apply_accepted(r, read_accepted(accepted_text(r), "file"));
  EXPECT_EQ(std::ranges::count_if(r.cases, &case_result::fails_audit), 0);
}

audit_result with_accepted(const std::string& file, const char* id = "release.reset.12") {
  audit_result r{.is_complete = true};
  r.cases = {failure_of(id, "x", 3, 1)};
  r.cases[0].shown.rules = {"harm", "release"};
  r.cases[0].replay_id = "sequence.a-1.b2";
  apply_accepted(r, read_accepted(file, "file"));
  return r;
}

TEST(accepted_findings, need_all_rules_of_the_failure) {
  for (const char* file : {"release.reset.12 release harm", "release.* harm release tokens",
                           "release.reset.N harm release\nrelease.* order",
                           "release.* harm\n*.N release", "sequence.a-1.b2 harm release"}) {
    EXPECT_TRUE(with_accepted(file).cases[0].is_accepted) << file;
    EXPECT_THAT(with_accepted(file).notes, testing::IsEmpty()) << file;
  }
  for (const char* file :
       {"", "release.reset.12 harm", "release.reset.1 harm release", "release.N", "acquire.*"}) {
    EXPECT_FALSE(with_accepted(file).cases[0].is_accepted) << file;
  }
  EXPECT_THAT(with_accepted("release.* release").notes, ElementsAre(HasSubstr("not list harm")));
  EXPECT_TRUE(with_accepted("generated.7 harm release", "generated.7").cases[0].is_accepted);
  EXPECT_FALSE(with_accepted("release.N", "release.twice").cases[0].is_accepted);
}

TEST(accepted_findings, without_rules_accept_any_failure_with_one_note) {
  const audit_result r = with_accepted("release.reset.12  # old\nrelease.*\nrelease.* order");
  EXPECT_TRUE(r.cases[0].is_accepted);
  EXPECT_THAT(r.notes, ElementsAre(HasSubstr("to make it exact")));
}

TEST(accepted_findings, are_written_with_their_rules_and_on_one_line) {
  audit_result r = with_accepted("");
  r.cases[0].shown.finding = "the client threw\n*";
  EXPECT_THAT(read_accepted(accepted_text(r), "file"),
              ElementsAre(accepted_line{"release.reset.12", {"harm", "release"}}));
}

case_result throwing(const char* id, const std::vector<std::string>& kinds) {
  case_result c = failure_of(id, "x", 3, 1);
  c.shown.rules = {"leftover", "error"};
  c.shown.cause = "leftover: release";
  for (const std::string& kind : kinds) c.shown.errors[kind] = {.times = 1, .kind = kind};
  return c;
}

TEST(accepted_findings, do_not_hide_a_new_error) {
  const audit_result first{.cases = {throwing("release.lost-reply.1", {"KeyError"}),
                                     throwing("renew.reset.1", {"SQLException"})}};
  const auto lines = read_accepted(accepted_text(first) + "wait.reset.1 leftover", "file");
  EXPECT_THAT(lines[0].rules, ElementsAre("leftover", "error:KeyError"));
  for (const auto& [later, is_known] :
       {std::pair{throwing("release.lost-reply.1", {"KeyError"}), true},
        {throwing("release.lost-reply.1", {"KeyError", "SQLException"}), true},
        {throwing("release.lost-reply.1", {"KeyError", "TypeError"}), false},
        {throwing("release.lost-reply.1", {"TypeError"}), false},
        {throwing("release.close.1", {"KeyError"}), true},
        {throwing("release.close.1", {"TypeError"}), false},
        {throwing("wait.reset.1", {"KeyError"}), false}}) {
    audit_result r{.cases = {later, first.cases[0]}};
    apply_accepted(r, lines);
    EXPECT_EQ(r.cases[0].is_accepted, is_known) << accepted_text(r);
    EXPECT_EQ(is_new_failure(later, lines), !is_known) << accepted_text(r);
  }
}

TEST(accepted_findings, that_name_no_error_accept_any_error_with_a_note) {
  audit_result r{.cases = {throwing("release.reset.1", {"TypeError"})}};
  apply_accepted(r, read_accepted("release.reset.1 leftover error", "file"));
  EXPECT_TRUE(r.cases[0].is_accepted);
  EXPECT_THAT(r.notes, ElementsAre(HasSubstr("a rule that names no error")));
}

TEST(accepted_findings, match_an_error_with_a_pattern) {
  audit_result r{.cases = {throwing("renew.extends", {"owner-xyz-holds-it"}),
                           throwing("renew.keeps", {"state-is-corrupt"})}};
  apply_accepted(r, read_accepted("renew.* leftover error:owner-*-holds-it", "file"));
  EXPECT_TRUE(r.cases[0].is_accepted);
  EXPECT_FALSE(r.cases[1].is_accepted);
}

TEST(accepted_findings, are_needed_while_their_error_strikes_other_cases) {
  const auto notes_after = [](const std::string& kind) {
    audit_result r{.cases = {{.id = "generated.2", .title = ""}, throwing("generated.3", {kind})}};
    apply_accepted(r, read_accepted("generated.2 error:KeyError", "file"));
    return r.notes;
  };
  EXPECT_THAT(notes_after("KeyError"), testing::IsEmpty());
  EXPECT_THAT(notes_after("TypeError"), ElementsAre(HasSubstr("generated.2 no longer fails")));
}

TEST(accepted_findings, name_the_line_of_an_error) {
  EXPECT_THAT([] { read_accepted("a.b\r\n\r\nFAIL a.c\r\n", "known.txt"); },
              testing::ThrowsMessage<usage_error>(HasSubstr("known.txt, line 3")));
  EXPECT_THAT([] { read_accepted("a.b harm wakeup", "known.txt"); },
              testing::ThrowsMessage<usage_error>(HasSubstr("line 1: 'wakeup' is not a rule")));
  for (const char* line :
       {"a.b c.d", "a.N.b", "a.b harm,release", "a.b *", "a.b error:", "a.b :X"}) {
    EXPECT_THROW(read_accepted(line, "known.txt"), usage_error) << line;
  }
}

TEST(accepted_findings, do_not_depend_on_blanks_comments_or_line_endings) {
  std::mt19937 random(54);  // NOLINT(cert-msc51-cpp, bugprone-random-generator-seed)
  const auto any_of = [&random](std::initializer_list<const char*> all) {
    return std::string(std::data(all)[random() % all.size()]);
  };
  for (int round = 0; round < 500; ++round) {
    std::vector<accepted_line> expected;
    std::string text = any_of({"", "\xEF\xBB\xBF"});
    for (auto lines = random() % 6; lines > 0; --lines) {
      accepted_line line{
          any_of({"", "a.b", "wait.*.1", "x-y.[12]", "a.b.N", "generated.7", "sequence.a-1.b"})};
      text += any_of({"", " ", "\t"}) + line.pattern;
      for (auto rules = line.pattern.empty() ? 0 : random() % 3; rules > 0; --rules) {
        line.rules.push_back(any_of({"harm", "false-loss", "error:java.lang.Error"}));
        text += any_of({" ", "\t", "  "}) + line.rules.back();
      }
      if (!line.pattern.empty()) expected.push_back(line);
      text += any_of({"", "  ", "#", " # Any Text, #2"});
      text += any_of({"\n", "\r\n", "\r"});
    }
    EXPECT_EQ(read_accepted(text, "file"), expected) << text;
  }
}

}  // namespace
}  // namespace lockmark::audit
