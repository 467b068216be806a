// A new or saved capacity study in every format.
#include <memory>

#include "harness/base/lists.hpp"
#include "harness/capacity/report.hpp"
#include "harness/capacity/report_pages.hpp"
#include "harness/report/formats.hpp"
#include "harness/report/record.hpp"
#include "harness/report/row.hpp"
#include "harness/report/run_text.hpp"

namespace lockmark::capacity {
namespace {

using json = nlohmann::ordered_json;
using report::look;
using report::record;

// For a study without runs. The job is YAML as lockmark prints it.
std::string name_in_job(const json& study) {
  constexpr std::string_view option = "\n  client: ";
  report::row lock;
  lock.lock = study.at("lock");
  const std::string job = report::shown(look(study, {"job"}), "");
  if (const std::size_t at = job.find(option); at != std::string::npos) {
    const std::size_t first = at + option.size();
    lock.client_file = job.substr(first, job.find('\n', first) - first);
    std::erase(lock.client_file, '"');
  }
  return report::name_of_lock(lock);
}

// Adds the fields that come from the runs, unless the study has them.
void add_run_fields(const std::vector<report::recorded_run>& runs, json& study) {
  if (study.contains("name")) return;
  std::string name;
  std::vector<report::provenance> origins;
  study["lock_failure"] = nullptr;
  for (const report::recorded_run& run : runs) {
    const bool is_violated = report::count_of(look(run.content, {"verdict", "violations"})) > 0;
    if (is_violated || report::is_true(look(run.content, {"verdict", "stuck"}))) {
      study["lock_failure"] = {{"type", is_violated ? "violation" : "stuck"},
                               {"message", report::verdict_sentence(run)}};
    }
    origins.push_back(report::provenance_of_run(run.content));
    // A run that ended early may lack the client's label.
    const bool is_labeled = look(run.content, {"provenance", "server", "client.label"}).is_string();
    if (look(run.content, {"run", "lock"}) == study.at("lock") && (name.empty() || is_labeled)) {
      name = report::name_of_lock(run);
    }
  }
  study["name"] = name.empty() ? name_in_job(study) : name;
  report::set_fields(report::provenance_fields(report::combined(origins)), study);
}

void check_fields(const json& study, const std::string& file) {
  for (const char* name : {"lock", "topology"}) {
    if (!look(study, {name}).is_string())
      report::refuse_result(file, std::string(name) + " is not text");
  }
  for (const char* name : {"objectives", "probes", "model", "sweep", "scaling", "plan", "notes"}) {
    if (!look(study, {name}).is_array())
      report::refuse_result(file, std::string(name) + " is not a list");
  }
  const json& rate = look(study, {"highest_rate_per_s"});
  if (!rate.is_null() && !look(rate, {"value"}).is_number()) {
    report::refuse_result(file, "highest_rate_per_s has no value");
  }
  if (study.at("objectives").empty()) report::refuse_result(file, "it has no objective");
  for (const json& text : study.at("objectives")) {
    const auto parsed = parse_objective(report::shown(text));
    if (!parsed) report::refuse_result(file, parsed.error().sentence);
  }
}

// `kind` is "result", "step" or "sweep". `values` has the fields that apply to that kind.
record study_record(const json& study, const char* kind, const json& values) {
  record fields{{"kind", kind}};
  for (const char* name : {"lock", "name", "topology", "scenario", "objectives"}) {
    fields.emplace_back(name, look(study, {name}));
  }
  for (const char* name : {"clients", "keys", "hold", "phase", "verdict", "rate_per_s", "low_per_s",
                           "high_per_s", "estimated_limit_per_s", "granted_per_s", "granted_share",
                           "quantile", "quantile_s", "late_share", "runs"}) {
    fields.emplace_back(name, look(values, {name}));
  }
  report::append_fields(report::provenance_fields(report::provenance_of_fields(study)), fields);
  return fields;
}

json first_of(const json& list) {
  return list.is_array() && !list.empty() ? list.front() : list;
}

std::string study_csv(const json& study) {
  const json& rate = look(study, {"highest_rate_per_s"});
  const json& failure = look(study, {"lock_failure", "type"});
  const json result{
      {"clients", look(study, {"clients"})},
      {"verdict",
       failure.is_string() ? failure : json(rate.is_object() ? "confirmed" : "not confirmed")},
      {"rate_per_s", look(rate, {"value"})},
      {"low_per_s", look(rate, {"low"})},
      {"high_per_s", look(rate, {"high"})},
      {"estimated_limit_per_s", look(study, {"estimated_limit_per_s"})},
      {"runs", look(rate, {"runs"})}};
  std::vector<record> records{study_record(study, "result", result)};
  for (json step : study.at("probes")) {
    if (!step.is_object()) continue;
    const json quantile = first_of(look(step, {"quantiles_of_last_run"}));
    const json late = first_of(look(step, {"late"}));
    step["clients"] = look(study, {"clients"});
    step["quantile"] = look(quantile, {"q"});
    const json& time = look(quantile, {"value", "s"});
    step["quantile_s"] =
        report::is_true(look(quantile, {"value", "at_least"})) ? json("> " + time.dump()) : time;
    step["late_share"] = look(late, {"share"});
    records.push_back(study_record(study, "step", step));
  }
  for (json cell : study.at("sweep")) {
    if (!cell.is_object()) continue;
    const json granted = look(cell, {"granted_per_s"});
    cell["granted_per_s"] = look(granted, {"value"});
    cell["low_per_s"] = look(granted, {"low"});
    cell["high_per_s"] = look(granted, {"high"});
    cell["runs"] = look(granted, {"runs"});
    records.push_back(study_record(study, "sweep", cell));
  }
  return report::csv_document(records.front(), records);
}

report::test_case study_case(const json& study) {
  const std::vector<std::string> answer = answer_of(study);
  report::test_case c;
  c.scenario = "capacity " + report::shown(look(study, {"scenario"}), "");
  c.name = report::shown(study.at("name")) + " on " + report::shown(study.at("topology"));
  c.report = joined(answer, {}, "\n") + "\n";
  report::add_provenance(report::provenance_of_fields(study), c);
  const json& rate = look(study, {"highest_rate_per_s", "value"});
  if (const json& failure = look(study, {"lock_failure"}); failure.is_object()) {
    c.how = report::test_case::outcome::failed;
    c.type = report::shown(look(failure, {"type"}));
    c.message = report::shown(look(failure, {"message"}));
  } else if (rate.is_null() || report::is_true(look(study, {"limited_by_harness"}))) {
    c.how = report::test_case::outcome::skipped;
    c.type = "inconclusive";
    c.message = answer.front();
  } else {
    c.properties.emplace_back("highest_rate_per_s", rate.dump());
  }
  return c;
}

report::output study_output(json content, std::string document) {
  const auto study = std::make_shared<const json>(std::move(content));
  return {.fill = [study](report::sheet& to) { fill_study(*study, to); },
          .json = [text = std::move(document)] { return text; },
          .csv = [study] { return study_csv(*study); },
          .cases = {study_case(*study)}};
}

}  // namespace

report::output output_of(const findings& r, const std::vector<report::recorded_run>& runs) {
  json study = to_json(r);
  add_run_fields(runs, study);
  // Parsing turns the numbers that are not finite into null, as in a saved file.
  const std::string document = report::json_document(study);
  return study_output(json::parse(document), document);
}

report::output read_output(std::string_view json_text, const std::string& file,
                           const std::vector<report::recorded_run>& runs) {
  json study = report::parse_result(json_text, file, "capacity_schema_version", "a capacity.json");
  check_fields(study, file);
  add_run_fields(runs, study);
  return study_output(std::move(study), std::string(json_text));
}

}  // namespace lockmark::capacity
