// A new or saved capacity study in every format.
#include <algorithm>
#include <functional>
#include <memory>

#include "harness/base/lists.hpp"
#include "harness/report/data/record.hpp"
#include "harness/report/rows/row.hpp"
#include "harness/report/run/run_text.hpp"
#include "harness/report/text/formats.hpp"
#include "harness/report/verdict_view.hpp"
#include "harness/verdict/run_ledger.hpp"
#include "harness/verdict/saved.hpp"
#include "studies/capacity/report/report.hpp"
#include "studies/capacity/report/report_ledger.hpp"
#include "studies/capacity/report/report_pages.hpp"
#include "studies/capacity/report/report_summary.hpp"

namespace lockmark::capacity {
namespace {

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

// A search overloads the lock on purpose.
bool is_sign_of_overload(const verdicts::obligation& o) {
  return o.why.is(finding_type::few_grants) || o.why.is(finding_type::overload) ||

         o.cause == "starvation";
}

// What the runs show about the lock itself. Their timings are judged step by step instead.
json lock_checks_of(const std::vector<report::recorded_run>& runs) {
  using verdicts::kind;
  verdicts::ledger all;
  for (const report::recorded_run& run : runs) {
    if (look(run.content, {"run", "complete"}) != true) continue;
    all.add(report::from_content(run, verdicts::ledger_of_run)
                .only({kind::exclusion, kind::progress, kind::lock_probe, kind::no_errors,
                       kind::advisory})
                .where(std::not_fn(is_sign_of_overload)));
  }
  return {{"obligations", verdicts::obligations_json(all)}};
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
  try {
    verdicts::read_obligations(look(study, {"lock_checks"}));
  } catch (const json::exception& e) {
    report::refuse_result(file, e.what());
  }
  if (study.at("objectives").empty()) report::refuse_result(file, "it has no objective");
  for (const json& text : study.at("objectives")) {
    const auto parsed = parse_objective(report::shown(text));
    if (!parsed) report::refuse_result(file, parsed.error().sentence);
  }
}

// `kind` is "result", "step", "server_step" or "sweep". `values` has the fields that apply to that
// kind.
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
  for (const char* name :
       {"answer", "wanted_per_s", "limit_low_per_s", "limited_by", "shards", "servers"}) {
    fields.emplace_back(name, look(values, {name}));
  }
  return fields;
}

json first_of(const json& list) {
  return list.is_array() && !list.empty() ? list.front() : list;
}

record result_record(const json& study) {
  const json& rate = look(study, {"highest_rate_per_s"});
  const json& failure = look(study, {"lock_failure", "type"});
  json result{
      {"clients", look(study, {"clients"})},
      {"verdict",
       failure.is_string() ? failure : json(rate.is_object() ? "confirmed" : "not confirmed")},
      {"rate_per_s", look(rate, {"value"})},
      {"low_per_s", look(rate, {"low"})},
      {"high_per_s", look(rate, {"high"})},
      {"estimated_limit_per_s", look(study, {"estimated_limit_per_s"})},
      {"runs", look(rate, {"runs"})},
      {"answer", look(study, {"answer", "verdict"})},
      {"wanted_per_s", look(study, {"wanted_per_s"})},
      {"limit_low_per_s", look(study, {"limit_per_s", "low"})},
      {"limited_by", look(study, {"limited_by"})}};
  for (const json& line : study.at("plan")) {
    for (const char* name : {"shards", "servers"}) {
      if (const json& count = look(line, {"data", name}); count.is_number()) result[name] = count;
    }
  }
  return study_record(study, "result", result);
}

void add_step_records(const json& study, const json& search, const char* kind,
                      std::vector<record>& records) {
  for (json step : look(search, {"probes"})) {
    if (!step.is_object()) continue;
    const json quantile = first_of(look(step, {"quantiles_of_last_run"}));
    const json late = first_of(look(step, {"late"}));
    step["clients"] = look(search, {"clients"});
    step["quantile"] = look(quantile, {"q"});
    const json& time = look(quantile, {"value", "s"});
    step["quantile_s"] =
        report::is_true(look(quantile, {"value", "at_least"})) ? json("> " + time.dump()) : time;
    step["late_share"] = look(late, {"share"});
    records.push_back(study_record(study, kind, step));
  }
}

void add_records(const json& study, std::vector<record>& records) {
  records.push_back(result_record(study));
  add_step_records(study, study, "step", records);
  add_step_records(study, look(study, {"server_search"}), "server_step", records);
  for (json cell : study.at("sweep")) {
    if (!cell.is_object()) continue;
    const json granted = look(cell, {"granted_per_s"});
    cell["granted_per_s"] = look(granted, {"value"});
    cell["low_per_s"] = look(granted, {"low"});
    cell["high_per_s"] = look(granted, {"high"});
    cell["runs"] = look(granted, {"runs"});
    records.push_back(study_record(study, "sweep", cell));
  }
}

report::test_case study_case(const json& study, const verdicts::verdict& v) {
  const std::vector<std::string> summary = summary_of(study);
  report::test_case c;
  c.scenario = "capacity " + text_at(study, "scenario");
  c.name = label_of(study);
  c.report = joined(summary, {}, "\n") + "\n";
  report::add_provenance(report::provenance_of_fields(study), c);
  const bool is_about_rate =
      v.type() == "capacity" || v.type() == "no_rate" || v.type() == "inconclusive";
  report::set_result(c, v, is_about_rate ? summary.front() : "");
  const json& rate = look(study, {"highest_rate_per_s", "value"});
  if (v.exit_status() == 0 && !rate.is_null())
    c.properties.emplace_back("highest_rate_per_s", rate.dump());
  if (const std::string answer = verdict_of(study); !answer.empty())
    c.properties.emplace_back("answer", answer);
  return c;
}

// The field `conclusion` has both the end of the search and the grade of the command.
std::string single_document(json study, const verdicts::verdict& v) {
  json& both = study["conclusion"];
  if (!both.is_object()) both = json::object();
  both.update(verdicts::conclusion_json(v));
  return report::json_document(study);
}

// `saved` is the document that the studies were read from; empty for new ones.
report::output studies_output(std::vector<json> content, std::string saved) {
  const auto studies = std::make_shared<const std::vector<json>>(std::move(content));
  const auto fill = [studies](report::sheet& to) {
    to.has_headline = to.lists_findings = true;
    studies->size() == 1 ? fill_study(studies->front(), to) : fill_comparison(*studies, to);
  };
  const auto document = [studies, saved = std::move(saved)](const verdicts::verdict& v) {
    if (!saved.empty()) return saved;
    if (studies->size() == 1) return single_document(studies->front(), v);
    return report::json_document(
        {{"capacity_schema_version", schema_version}, {"studies", *studies}}, v);
  };
  const auto table = [studies](const verdicts::verdict& v) {
    std::vector<record> records;
    for (const json& study : *studies) add_records(study, records);
    return report::csv_document(records.front(), records, v);
  };
  report::output result{.fill = fill, .json = document, .csv = table};
  for (const json& study : *studies) {
    const verdicts::ledger found = ledger_of(study, *studies);
    result.cases.push_back(study_case(study, verdicts::conclude(found)));
    result.obligations.add(found, studies->size() == 1 ? "" : label_of(study));
  }
  return result;
}

}  // namespace

json study_json(const findings& r, const std::vector<report::recorded_run>& runs) {
  json study = to_json(r);
  add_run_fields(runs, study);
  study["lock_checks"] = lock_checks_of(runs);
  // Parsing turns the numbers that are not finite into null, as in a saved file.
  return json::parse(report::json_document(study));
}

report::output output_of(const std::vector<json>& studies) {
  return studies_output(studies, "");
}

std::vector<json> read_studies(std::string_view json_text, const std::string& file) {
  json all = report::parse_result(json_text, file, "capacity_schema_version", "a capacity.json");
  const json& listed = look(all, {"studies"});
  if (!listed.is_null() && (!listed.is_array() || listed.empty())) {
    report::refuse_result(file, "studies is not a list of studies");
  }
  std::vector<json> studies;
  if (listed.is_null()) {
    studies.push_back(std::move(all));
  } else {
    studies.assign(listed.begin(), listed.end());
  }
  for (const json& study : studies) check_fields(study, file);
  return studies;
}

report::output read_output(std::string_view json_text, const std::string& file,
                           const std::vector<report::recorded_run>& runs) {
  std::vector<json> studies = read_studies(json_text, file);
  for (json& study : studies) {
    add_run_fields(runs, study);
    if (study.contains("lock_checks")) continue;
    std::vector<report::recorded_run> own = runs;
    std::erase_if(
        own, [text = study.dump()](const auto& run) { return text.find(run.name) == text.npos; });
    study["lock_checks"] = lock_checks_of(own);
  }
  return studies_output(std::move(studies), std::string(json_text));
}

}  // namespace lockmark::capacity
