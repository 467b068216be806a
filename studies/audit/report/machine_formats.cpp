// The result of an audit for programs: JSON, CSV and JUnit cases.
#include <algorithm>
#include <array>
#include <cmath>
#include <nlohmann/json.hpp>

#include "harness/base/lists.hpp"
#include "harness/output/data/record.hpp"
#include "harness/output/rows/read.hpp"
#include "harness/output/text/text.hpp"
#include "harness/output/verdict_view.hpp"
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

struct saved_event {
  double ms = 0;
  std::string client, kind, text, reply;
  std::uint64_t repeats = 0;
  bool proof = false;
  LOCKMARK_FIELDS(ms, client, kind, text, reply, repeats, proof)
};

struct saved_case {
  std::string id, title, result, finding, cause, note, unmet_premise, replay;
  std::vector<std::string> rules;
  bool accepted = false;
  std::uint64_t attempts = 0, failures = 0;
  double seconds = 0;
  std::vector<saved_event> trace;
  LOCKMARK_FIELDS(id, title, result, finding, cause, note, unmet_premise, replay, rules, accepted,
                  attempts, failures, seconds, trace)
};

struct saved_audit {
  std::string lock, client, features, target, started_utc, client_file, rerun, cpu, server_version,
      lockmark_version, doubt;
  bool features_assumed = false, complete = false;
  double seconds = 0, lease_s = 0, session_timeout_s = 0;
  std::optional<std::uint64_t> seed;
  std::vector<std::string> notes;
  std::optional<std::vector<saved_case>> cases;
  LOCKMARK_FIELDS(lock, client, features, target, started_utc, client_file, rerun, cpu,
                  server_version, lockmark_version, doubt, features_assumed, complete, seconds,
                  lease_s, session_timeout_s, seed, notes, cases)
};

duration from_ms(double ms) {
  constexpr double most_ms = 1e12;
  return std::chrono::milliseconds{std::llround(std::clamp(ms, 0.0, most_ms))};
}

case_result case_in(const saved_case& s, const std::string& file) {
  case_result c{s.id, s.title};
  const auto is = std::ranges::find(all_verdicts, s.result, [](verdict v) { return name_of(v); });
  if (is == all_verdicts.end()) report::refuse_result(file, "unknown result " + s.result);
  c.shown.is = *is;
  c.shown.finding = s.finding;
  c.shown.rules = s.rules;
  c.shown.cause = s.cause;
  c.shown.note = s.note;
  c.shown.unmet_premise = s.unmet_premise;
  c.replay_id = s.replay;
  c.is_accepted = s.accepted;
  c.attempts = static_cast<std::uint32_t>(s.attempts);
  c.failures = static_cast<std::uint32_t>(s.failures);
  c.took = from_ms(1000 * s.seconds);
  for (const saved_event& e : s.trace) {
    const auto kind = std::ranges::find(event_kinds, e.kind);
    if (kind == event_kinds.end()) report::refuse_result(file, "unknown kind of event " + e.kind);
    c.shown.events.push_back({from_ms(e.ms), e.client,
                              static_cast<event_kind>(kind - event_kinds.begin()), e.text, e.reply,
                              static_cast<std::uint32_t>(e.repeats)});
    c.shown.events.back().is_proof = e.proof;
  }
  return c;
}

}  // namespace

std::string audit_json(const audit_result& r, const verdicts::verdict& v) {
  nlohmann::ordered_json all{{"schema", "1.5"},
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
  const auto s = report::decode_result<saved_audit>(
      report::parse_result(json_text, file, "schema", "an audit.json"), file);
  if (!s.cases) report::refuse_result(file, "it has no cases");
  audit_result r;
  r.lock = s.lock;
  r.client = s.client;
  r.features = s.features;
  r.features_are_assumed = s.features_assumed;
  r.target = s.target;
  r.started_utc = s.started_utc;
  r.took = from_ms(1000 * s.seconds);
  r.lease = from_ms(1000 * s.lease_s);
  r.session_timeout = from_ms(1000 * s.session_timeout_s);
  r.is_complete = s.complete;
  r.seed = s.seed.value_or(r.seed);
  r.notes = s.notes;
  for (const saved_case& one : *s.cases) r.cases.push_back(case_in(one, file));
  r.client_file = s.client_file;
  r.rerun = s.rerun;
  r.cpu = s.cpu;
  r.server_version = s.server_version;
  r.lockmark_version = s.lockmark_version;
  r.doubt = s.doubt;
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
    const bool has_run = c.shown.is != verdict::skip && c.shown.is != verdict::not_run;
    if (!has_run) {
      const std::string word(name_of(c.shown.is));
      report::set_not_applicable(one, word, word + ": " + c.shown.finding);
    }
    one.report = c.title + "\n";
    if (has_run && c.shown.is != verdict::pass) {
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
