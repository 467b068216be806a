// The result of an audit for programs: JSON, CSV and JUnit cases.
#include <algorithm>
#include <nlohmann/json.hpp>

#include "harness/base/lists.hpp"
#include "harness/output/data/record.hpp"
#include "harness/output/rows/read.hpp"
#include "harness/output/text/text.hpp"
#include "harness/output/verdict_view.hpp"
#include "studies/audit/report/formats.hpp"

namespace lockmark::audit {
namespace {

double in_seconds(duration d) {
  return static_cast<double>(d / std::chrono::milliseconds{1}) / 1000;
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
                        {"name", r.name},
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

}  // namespace

std::string audit_json(const audit_result& r, const verdicts::verdict& v) {
  nlohmann::ordered_json all = stored::encode(r);
  all["findings"] = nlohmann::ordered_json::array();
  for (const finding_group& g : grouped(r, verdict::fail)) {
    all["findings"].push_back(finding_json(g));
  }
  return report::json_document(std::move(all), v);
}

audit_result read_audit(std::string_view json_text, const std::string& file) {
  auto r = report::decode_result<audit_result>(
      report::parse_result(json_text, file, "schema", "an audit.json"), file);
  r.saved_json = json_text;
  // Version 1.0 has no name.
  if (r.name.empty()) {
    const std::size_t bracket = std::min(r.lock.find(" ["), r.lock.size());
    const std::string label =
        bracket == r.lock.size() ? "" : r.lock.substr(bracket + 2, r.lock.size() - bracket - 3);
    r.name = lock_name(r.lock.substr(0, bracket), label, r.client_file);
  }
  return r;
}

std::string read_cause_description(const std::string& cause) {
  const std::size_t colon = cause.find(": ");
  return colon == std::string::npos ? "" : cause.substr(colon + 2);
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
      one.report +=
          joined(report::sequence_lines(diagram_of(c, report_events), report_width), {}, "\n");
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
    one.scenario = "audit of " + r.name;
    one.properties = {{"target", r.target}, {"client", r.client}};
    report::add_provenance(provenance_of(r), one);
  }
  return all;
}

}  // namespace lockmark::audit
