// The result of an audit for programs: JSON, CSV and JUnit cases.
#include <algorithm>
#include <array>
#include <cmath>
#include <nlohmann/json.hpp>

#include "harness/base/lists.hpp"
#include "harness/report/data/record.hpp"
#include "harness/report/rows/read.hpp"
#include "harness/report/text/formats.hpp"
#include "harness/report/text/text.hpp"
#include "harness/report/verdict_view.hpp"
#include "studies/audit/report/formats.hpp"

namespace lockmark::audit {
namespace {

constexpr std::array<std::string_view, 4> event_kinds{"request", "server", "call", "fault"};

double in_seconds(duration d) {
  return static_cast<double>(d / std::chrono::milliseconds{1}) / 1000;
}

nlohmann::ordered_json case_json(const case_result& c) {
  auto events = nlohmann::ordered_json::array();
  for (const trace_event& e : c.shown.events) {
    events.push_back({{"ms", e.at / std::chrono::milliseconds{1}},
                      {"client", e.who},
                      {"kind", event_kinds.at(static_cast<std::size_t>(e.kind))},
                      {"text", e.text},
                      {"reply", e.reply},
                      {"repeats", e.repeats},
                      {"proof", e.is_proof}});
  }
  return {{"id", c.id},
          {"title", c.title},
          {"result", name_of(c.shown.is)},
          {"finding", c.shown.finding},
          {"accepted", c.is_accepted},
          {"attempts", c.attempts},
          {"failures", c.failures},
          {"seconds", in_seconds(c.took)},
          {"trace", std::move(events)},
          {"rules", c.shown.rules},
          {"cause", report::text_or_null(c.shown.cause)},
          {"replay", report::text_or_null(c.replay_id)},
          {"note", report::text_or_null(c.shown.note)},
          {"unmet_premise", report::text_or_null(c.shown.unmet_premise)}};
}

nlohmann::ordered_json finding_json(const finding_group& g) {
  const case_result& shown = *g.cases.front();
  return {{"finding", g.finding},
          {"cause", report::text_or_null(shown.shown.cause)},
          {"rules", shown.shown.rules},
          {"accepted", g.is_accepted},
          {"cases", distinct(g.cases, &case_result::id)}};
}

report::record case_record(const audit_result& r, const case_result& c) {
  report::record fields{{"lock", r.lock},
                        {"name", lock_name_of(r)},
                        {"target", r.target},
                        {"id", c.id},
                        {"title", c.title},
                        {"result", name_of(c.shown.is)},
                        {"finding", c.shown.finding},
                        {"accepted", c.is_accepted},
                        {"attempts", c.attempts},
                        {"failures", c.failures},
                        {"seconds", in_seconds(c.took)}};
  report::append_fields(report::provenance_fields(provenance_of(r)), fields);
  fields.emplace_back("rules", joined(c.shown.rules, {}, " "));
  fields.emplace_back("cause", c.shown.cause);
  fields.emplace_back("replay", c.replay_id);
  fields.emplace_back("doubt", r.doubt);
  fields.emplace_back("seed", has_generated_cases(r) ? std::to_string(r.seed) : "");
  return fields;
}

duration duration_in(const nlohmann::ordered_json& value, double ms_per_unit) {
  constexpr double most_ms = 1e12;
  const double ms = std::clamp(value.get<double>() * ms_per_unit, 0.0, most_ms);
  return std::chrono::milliseconds{std::llround(ms)};
}

std::uint32_t count_in(const nlohmann::ordered_json& value) {
  return static_cast<std::uint32_t>(stored::decode<std::uint64_t>(value));
}

// Empty if the field is null, or missing as in older versions.
std::string optional_text_in(const nlohmann::ordered_json& saved, const char* name) {
  return report::shown(stored::member_of(saved, name), "");
}

case_result case_in(const nlohmann::ordered_json& saved, const std::string& file) {
  case_result c{saved.at("id"), saved.at("title")};
  const auto result = saved.at("result").get<std::string>();
  const auto is = std::ranges::find(all_verdicts, result, [](verdict v) { return name_of(v); });
  if (is == all_verdicts.end()) report::refuse_result(file, "unknown result " + result);
  c.shown.is = *is;
  c.shown.finding = saved.at("finding");
  c.shown.rules = saved.value("rules", std::vector<std::string>{});
  c.shown.cause = optional_text_in(saved, "cause");
  c.shown.note = optional_text_in(saved, "note");
  c.shown.unmet_premise = optional_text_in(saved, "unmet_premise");
  c.replay_id = optional_text_in(saved, "replay");
  c.is_accepted = saved.at("accepted");
  c.attempts = count_in(saved.at("attempts"));
  c.failures = count_in(saved.at("failures"));
  c.took = duration_in(saved.at("seconds"), 1000);
  for (const auto& e : saved.at("trace")) {
    const auto name = e.at("kind").get<std::string>();
    const auto kind = std::ranges::find(event_kinds, name);
    if (kind == event_kinds.end()) report::refuse_result(file, "unknown kind of event " + name);
    c.shown.events.push_back({duration_in(e.at("ms"), 1), e.at("client"),
                              static_cast<event_kind>(kind - event_kinds.begin()), e.at("text"),
                              e.at("reply"), count_in(e.at("repeats"))});
    c.shown.events.back().is_proof = e.value("proof", false);
  }
  return c;
}

}  // namespace

std::string audit_json(const audit_result& r, const verdicts::verdict& v) {
  nlohmann::ordered_json all{{"schema", "1.4"},
                             {"lock", r.lock},
                             {"client", r.client},
                             {"features", r.features},
                             {"features_assumed", r.features_are_assumed},
                             {"target", r.target},
                             {"started_utc", r.started_utc},
                             {"seconds", in_seconds(r.took)},
                             {"lease_s", in_seconds(r.lease)},
                             {"session_timeout_s", in_seconds(r.session_timeout)},
                             {"complete", r.is_complete},
                             {"notes", r.notes},
                             {"cases", nlohmann::ordered_json::array()}};
  for (const case_result& c : r.cases) all["cases"].push_back(case_json(c));
  all["name"] = lock_name_of(r);
  all["client_file"] = report::text_or_null(r.client_file);
  all["rerun"] = r.rerun;
  all["cpu"] = report::text_or_null(r.cpu);
  all["server_version"] = report::text_or_null(r.server_version);
  all["lockmark_version"] = report::text_or_null(r.lockmark_version);
  all["doubt"] = report::text_or_null(r.doubt);
  all["seed"] = r.seed;
  all["findings"] = nlohmann::ordered_json::array();
  for (const finding_group& g : grouped(r, verdict::fail)) {
    all["findings"].push_back(finding_json(g));
  }
  return report::json_document(std::move(all), v);
}

audit_result read_audit(std::string_view json_text, const std::string& file) {
  const auto saved = report::parse_result(json_text, file, "schema", "an audit.json");
  audit_result r;
  try {
    r.lock = saved.at("lock");
    r.client = saved.at("client");
    r.features = saved.at("features");
    r.features_are_assumed = saved.at("features_assumed");
    r.target = saved.at("target");
    r.started_utc = saved.at("started_utc");
    r.took = duration_in(saved.at("seconds"), 1000);
    r.lease = duration_in(saved.at("lease_s"), 1000);
    r.session_timeout = duration_in(saved.at("session_timeout_s"), 1000);
    r.is_complete = saved.at("complete");
    if (stored::member_of(saved, "seed").is_number_unsigned()) r.seed = saved.at("seed");
    for (const auto& note : saved.at("notes")) r.notes.push_back(note.get<std::string>());
    for (const auto& one : saved.at("cases")) r.cases.push_back(case_in(one, file));
  } catch (const nlohmann::ordered_json::exception& e) {
    report::refuse_result(file, e.what());
  }
  r.client_file = optional_text_in(saved, "client_file");
  r.rerun = optional_text_in(saved, "rerun");
  r.cpu = optional_text_in(saved, "cpu");
  r.server_version = optional_text_in(saved, "server_version");
  r.lockmark_version = optional_text_in(saved, "lockmark_version");
  r.doubt = optional_text_in(saved, "doubt");
  r.saved_json = json_text;
  return r;
}

std::string audit_csv(const audit_result& r, const verdicts::verdict& v) {
  std::vector<report::record> records;
  records.reserve(r.cases.size());
  for (const case_result& c : r.cases) records.push_back(case_record(r, c));
  return report::csv_document(case_record(r, case_result{}), records, v);
}

// Only a FAIL that is not accepted, or a doubt about the whole audit, turns a CI job red.
std::vector<report::test_case> audit_cases(const audit_result& r) {
  constexpr std::size_t report_width = 200;
  constexpr std::size_t report_events = 100;
  std::vector<report::test_case> all;
  for (const case_result& c : r.cases) {
    report::test_case one;
    one.name = c.id;
    report::set_result(one, verdicts::conclude(ledger_of(c)));
    if (c.shown.is == verdict::skip)
      report::set_not_applicable(one, "SKIP", "SKIP: " + c.shown.finding);
    one.report = c.title + "\n";
    if (c.shown.is != verdict::pass && c.shown.is != verdict::skip) {
      one.report += joined(trace_lines(c.shown.events, report_width, report_events), {}, "\n");
      if (!c.shown.rules.empty()) one.report += "\n" + rules_line(c);
      one.report += "\n" + rerun_hint(r, c) + " " + rerun_command(r, c) + "\n";
    }
    one.seconds = in_seconds(c.took);
    all.push_back(std::move(one));
  }
  if (!r.doubt.empty()) {
    report::test_case whole;
    whole.name = "audit";
    const audit_result only_doubt{.is_complete = true, .doubt = r.doubt};
    report::set_result(whole, verdicts::conclude(ledger_of(only_doubt)), doubt_of(r));
    whole.report = summary_of(r) + "\n";
    all.push_back(std::move(whole));
  }
  for (report::test_case& one : all) {
    one.scenario = "audit of " + lock_name_of(r);
    one.properties = {{"target", r.target}, {"client", r.client}};
    report::add_provenance(provenance_of(r), one);
  }
  return all;
}

}  // namespace lockmark::audit
