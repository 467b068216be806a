// A new or saved capacity study in every format.
#include <algorithm>
#include <functional>
#include <memory>
#include <ranges>

#include "harness/analysis/verdict/run_ledger.hpp"
#include "harness/analysis/verdict/saved.hpp"
#include "harness/base/lists.hpp"
#include "harness/output/data/record.hpp"
#include "harness/output/rows/row.hpp"
#include "harness/output/run/verdict_text.hpp"
#include "harness/output/verdict_view.hpp"
#include "studies/capacity/report/report.hpp"
#include "studies/capacity/report/report_ledger.hpp"
#include "studies/capacity/report/report_pages.hpp"
#include "studies/capacity/report/report_summary.hpp"

namespace lockmark::capacity {
namespace {

using report::record;
using stored::encode;

// A search overloads the lock on purpose.
bool is_sign_of_overload(const verdicts::obligation& o) {
  return o.why.is(finding_type::few_grants) || o.why.is(finding_type::overload) ||
         o.cause == "starvation";
}

// What the runs show about the lock itself. Their timings are judged step by step instead.
std::vector<stored::obligation> lock_checks_of(const std::vector<report::recorded_run>& runs) {
  using verdicts::kind;
  verdicts::ledger all;
  for (const report::recorded_run& run : runs) {
    if (!run.run.complete) continue;
    all.add(verdicts::ledger_of_run(run)
                .only({kind::exclusion, kind::progress, kind::lock_probe, kind::no_errors,
                       kind::advisory})
                .where(std::not_fn(is_sign_of_overload)));
  }
  return verdicts::obligation_records(all);
}

// Sets the name, the origin and the failure of the lock.
void add_run_fields(const std::vector<report::recorded_run>& runs, saved_study& study) {
  std::string name;
  std::vector<report::provenance> origins;
  for (const report::recorded_run& run : runs) {
    const bool is_violated = run.violations() > 0;
    if (is_violated || run.verdict.stuck) {
      study.lock_failure = {is_violated ? "violation" : "stuck", report::verdict_sentence(run)};
    }
    origins.push_back(report::provenance_of_run(run));
    // A run that ended early may lack the client's label.
    const bool is_labeled = !stored::value_named(run.provenance.server, "client.label").empty();
    if (run.run.lock == study.lock && (name.empty() || is_labeled)) {
      name = report::name_of_lock(run);
    }
  }
  report::row planned;
  planned.lock = study.lock;
  planned.client_file = study.client_file;
  study.name = name.empty() ? report::name_of_lock(planned) : name;
  study.origin = report::combined(origins);
  study.origin.relayed = false;  // a study reports that in a note
}

void check_fields(const json& content, const std::string& file) {
  saved_study study;
  try {
    study = load_study(content);
  } catch (const json::exception& e) {
    report::refuse_result(file, e.what());
  }
  if (study.lock.empty()) report::refuse_result(file, "it has no lock");
  if (study.objectives.empty()) report::refuse_result(file, "it has no objective");
  for (const std::string& text : study.objectives) {
    const auto parsed = parse_objective(text);
    if (!parsed) report::refuse_result(file, parsed.error().sentence);
  }
}

// `kind` is "result", "growth", "step", "server_step" or "sweep". `values` has its own columns.
record study_record(const saved_study& study, const char* kind, const record& values) {
  record fields{{"kind", kind},
                {"lock", study.lock},
                {"name", study.name},
                {"topology", study.topology},
                {"scenario", study.scenario},
                {"objectives", study.objectives}};
  const auto add = [&](std::initializer_list<std::string_view> columns) {
    for (const std::string_view name : columns) {
      const auto found = std::ranges::find(values, name, &record::value_type::first);
      fields.emplace_back(name, found == values.end() ? json() : found->second);
    }
  };
  add({"clients", "keys", "hold", "phase", "verdict", "rate_per_s", "low_per_s", "high_per_s",
       "estimated_limit_per_s", "granted_per_s", "granted_share", "quantile", "quantile_s",
       "late_share", "runs"});
  report::append_fields(report::provenance_fields(study.origin), fields);
  add({"answer", "wanted_per_s", "limit_low_per_s", "limited_by", "shards", "servers"});
  add({"servers_is_upper_bound", "servers_unit", "server_cpu_ns_per_cycle"});
  return fields;
}

void add_plan_fields(const std::vector<saved_plan_line>& plan, record& to) {
  for (const saved_plan_line& line : plan) {
    if (line.known.shards.is_number()) to.emplace_back("shards", line.known.shards);
    if (line.known.server_cpu_ns_per_cycle)
      to.emplace_back("server_cpu_ns_per_cycle", encode(line.known.server_cpu_ns_per_cycle));
    if (!line.known.servers.is_number()) continue;
    to.insert(to.end(), {{"servers", line.known.servers},
                         {"servers_is_upper_bound", line.known.is_upper_bound},
                         {"servers_unit", line.known.unit}});
  }
}

record result_record(const saved_study& study) {
  const saved_figure& rate = study.highest_rate_per_s;
  const char* const confirmed = rate.value ? "confirmed" : "not confirmed";
  record result{{"clients", encode(study.clients)},
                {"verdict", study.has_lock_failed() ? study.lock_failure.type : confirmed},
                {"rate_per_s", encode(rate.value)},
                {"low_per_s", encode(rate.low)},
                {"high_per_s", encode(rate.high)},
                {"estimated_limit_per_s", encode(study.estimated_limit_per_s)},
                {"runs", rate.runs},
                {"answer", study.answer.verdict},
                {"wanted_per_s", encode(study.wanted_per_s)},
                {"limit_low_per_s", encode(study.limit_per_s.low)},
                {"limited_by", study.limited_by}};
  add_plan_fields(study.plan, result);
  return study_record(study, "result", result);
}

void add_step_records(const saved_study& study, const saved_search& search, const char* kind,
                      std::vector<record>& records) {
  for (const saved_step& step : search.probes) {
    record values{{"clients", encode(search.clients)},
                  {"phase", step.phase},
                  {"verdict", step.verdict},
                  {"rate_per_s", encode(step.rate_per_s)},
                  {"granted_per_s", encode(step.granted_per_s)},
                  {"granted_share", encode(step.granted_share)},
                  {"runs", step.runs}};
    if (!step.late.empty()) values.emplace_back("late_share", encode(step.late.front().share));
    if (!step.quantiles_of_last_run.empty()) {
      const saved_percentile& first = step.quantiles_of_last_run.front();
      const json time = encode(first.value.s);
      values.emplace_back("quantile", encode(first.q));
      values.emplace_back("quantile_s", first.value.at_least ? json("> " + time.dump()) : time);
    }
    records.push_back(study_record(study, kind, values));
  }
}

void add_records(const saved_study& study, std::vector<record>& records) {
  records.push_back(result_record(study));
  for (const saved_growth& rate : study.growth) {
    record values{{"answer", rate.answer.verdict}, {"wanted_per_s", encode(rate.wanted_per_s)}};
    add_plan_fields(rate.plan, values);
    records.push_back(study_record(study, "growth", values));
  }
  add_step_records(study, study, "step", records);
  if (study.server_search) add_step_records(study, *study.server_search, "server_step", records);
  for (const saved_cell& cell : study.sweep) {
    const saved_figure& tps = cell.granted_per_s;
    records.push_back(study_record(study, "sweep",
                                   {{"clients", cell.clients},
                                    {"keys", cell.keys},
                                    {"hold", cell.hold},
                                    {"granted_per_s", encode(tps.value)},
                                    {"low_per_s", encode(tps.low)},
                                    {"high_per_s", encode(tps.high)},
                                    {"runs", tps.runs}}));
  }
}

report::test_case study_case(const saved_study& study, const verdicts::verdict& v) {
  const std::vector<std::string> summary = summary_of(study);
  report::test_case c;
  c.scenario = "capacity " + study.scenario;
  c.name = label_of(study);
  c.report = joined(summary, {}, "\n") + "\n";
  report::add_provenance(study.origin, c);
  const bool is_about_rate =
      v.type() == "capacity" || v.type() == "no_rate" || v.type() == "inconclusive";
  report::set_result(c, v, is_about_rate ? summary.front() : "");
  if (v.exit_status() == 0 && study.confirmed_per_s())
    c.properties.emplace_back("highest_rate_per_s", encode(study.confirmed_per_s()).dump());
  if (study.has_question()) c.properties.emplace_back("answer", study.answer.verdict);
  return c;
}

// The field `conclusion` has both the end of the search and the grade of the command.
std::string single_document(json study, const verdicts::verdict& v) {
  json& both = study["conclusion"];
  if (!both.is_object()) both = json::object();
  both.update(verdicts::conclusion_json(v));
  return report::json_document(study);
}

// Every format but JSON.
report::output studies_output(study_list all) {
  const auto studies = std::make_shared<const study_list>(std::move(all));
  const auto fill = [studies](report::sheet& to) {
    to.conclusion.cover({report::headline_id});
    to.lists_findings = true;
    studies->size() == 1 ? fill_study(studies->front(), to) : fill_comparison(*studies, to);
  };
  const auto table = [studies](const verdicts::verdict& v) {
    std::vector<record> records;
    for (const saved_study& study : *studies) add_records(study, records);
    return report::csv_document(records.front(), records, v);
  };
  report::output result{.fill = fill, .csv = table};
  for (const saved_study& study : *studies) {
    const verdicts::ledger found = ledger_of(study, *studies);
    result.cases.push_back(study_case(study, verdicts::conclude(found)));
    result.obligations.add(found, studies->size() == 1 ? "" : label_of(study));
  }
  return result;
}

}  // namespace

json study_json(const findings& r, const std::vector<report::recorded_run>& runs) {
  saved_study study = record_of(r);
  add_run_fields(runs, study);
  study.lock_checks.obligations = lock_checks_of(runs);
  // Parsing turns the numbers that are not finite into null, as in a saved file.
  return json::parse(report::json_document(encode(study)));
}

report::output output_of(const std::vector<json>& studies) {
  report::output result =
      studies_output(studies | std::views::transform(load_study) | std::ranges::to<std::vector>());
  result.json = [studies](const verdicts::verdict& v) {
    if (studies.size() == 1) return single_document(studies.front(), v);
    return report::json_document(
        {{"capacity_schema_version", schema_version}, {"studies", studies}}, v);
  };
  return result;
}

std::vector<json> read_studies(std::string_view json_text, const std::string& file) {
  json all = report::parse_result(json_text, file, "capacity_schema_version", "a capacity.json");
  const json& listed = stored::member_of(all, "studies");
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
  study_list studies;
  for (const json& content : read_studies(json_text, file)) {
    saved_study& study = studies.emplace_back(load_study(content));
    if (!content.contains("name")) add_run_fields(runs, study);
    if (content.contains("lock_checks")) continue;
    std::vector<report::recorded_run> own = runs;
    std::erase_if(own,
                  [text = content.dump()](const auto& run) { return !text.contains(run.name); });
    study.lock_checks.obligations = lock_checks_of(own);
  }
  report::output result = studies_output(std::move(studies));
  result.json = [saved = std::string(json_text)](const verdicts::verdict&) { return saved; };
  return result;
}

}  // namespace lockmark::capacity
