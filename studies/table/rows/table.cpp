#include "studies/table/rows/table.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <memory>
#include <utility>

#include "harness/base/lists.hpp"
#include "harness/output/data/record.hpp"
#include "harness/output/verdict_view.hpp"
#include "studies/table/rows/summary.hpp"

namespace lockmark::report {
namespace {

using json = nlohmann::ordered_json;

// Other programs read CSV columns by position, so this list only grows at its end. Columns that are
// not listed follow those that are.
constexpr std::string_view csv_column_order =
    "lock,topology,implementation,scenario,success_rate,tps,samples,p50_ns,p90_ns,p99_ns,p999_ns,"
    "max_ns,handoff_p50_ns,fairness,worst_success,worst_p99_ns,commands_per_acquire,"
    "server_commands_per_acquire,recovery_ns,safety_class,durability,violations,valid,bound,"
    "complete,reasons,run,runs,tps_low,tps_high,rank,progress,errors,top_error,top_error_count,"
    "bound_metrics,connections,reimplementation,sweep,measured,name,client_file,safety_declared,"
    "started_utc,cpu,server_version,client_version,lockmark_version,grade,headline,command_grade,"
    "limits,granted_p50_ns,granted_p99_ns,late_grants,refused_metrics,clients,pipelined,"
    "syncs_to_disk,operation_p50_ns,operation_p99_ns,retries,lost_updates,oversold,sold_out,"
    "rejected_writes,deadlocks,write,control,database,latency_span,latency_p50_ns,"
    "latency_p99_ns,unserved_clients";

// Null for runs from before these were recorded.
record progress_and_error_fields(const row& r) {
  const bool known = !r.progress.empty();
  return {{"progress", known ? json(r.progress) : json()},
          {"errors", known ? json(r.errors) : json()},
          {"top_error", r.errors > 0 ? json(r.top_error) : json()},
          {"top_error_count", r.errors > 0 ? json(r.top_error_count) : json()}};
}

// The CSV names of the metrics that are only bounds.
std::vector<std::string_view> bound_metrics(const row& r) {
  std::vector<std::string_view> names;
  for (const figure& f : figures()) {
    if (!f.csv.empty() && r.may_be_better(f) && r[f.name].value) names.push_back(f.csv);
  }
  return names;
}

// The CSV names of the percentiles that fall among refused attempts.
std::vector<std::string_view> refused_metrics(const row& r) {
  std::vector<std::string_view> names;
  for (const figure& f : figures()) {
    if (!f.csv.empty() && r[f.name].refused) names.push_back(f.csv);
  }
  return names;
}

record setup_fields(const row& r) {
  record fields{{"connections", text_or_null(r.connections)},
                {"reimplementation", !r.reimplements.empty()},
                {"sweep", text_or_null(r.sweep)},
                {"measured", !r.is_unmeasured()},
                {"name", name_with_options(r)},
                {"client_file", text_or_null(r.client_file)},
                {"safety_declared", r.declares_safety()}};
  append_fields(provenance_fields(r.origin), fields);
  const verdicts::verdict v = r.verdict();
  fields.emplace_back("grade", name_of(v.is()));
  fields.emplace_back("headline", v.headline());
  fields.emplace_back("clients", r.clients > 0 ? json(r.clients) : json());
  fields.emplace_back("pipelined", r.is_pipelined ? json(*r.is_pipelined) : json());
  fields.emplace_back("syncs_to_disk", r.syncs_to_disk ? json(*r.syncs_to_disk) : json());
  fields.emplace_back("write", text_or_null(r.write_mode));
  fields.emplace_back("control", r.is_control);
  fields.emplace_back("database", text_or_null(r.database));
  fields.emplace_back("server_cpu_unknown",
                      r.server_cpu_unknown ? json(text_of(*r.server_cpu_unknown)) : json());
  return fields;
}

record csv_fields(const row& r) {
  record fields{{"lock", r.lock},
                {"topology", r.topology},
                {"implementation", r.implementation.text()},
                {"scenario", r.scenario}};
  for (const figure& f : figures()) {
    if (!f.csv.empty()) fields.emplace_back(f.csv, value_json(f, r[f.name]));
  }
  fields.emplace_back("safety_class", r.safety_class);
  fields.emplace_back("durability", r.durability.empty() ? json() : json(r.durability));
  fields.emplace_back("valid", r.valid);
  fields.emplace_back("bound", r.bound);
  fields.emplace_back("complete", r.complete);
  fields.emplace_back("reasons", fmt::format("{}", fmt::join(texts_of(r.reasons), "; ")));
  fields.emplace_back("run", r.run);
  fields.emplace_back("runs", r.is_unmeasured() ? 0 : std::max<std::size_t>(1, r.runs.size()));
  const std::optional<interval>& tps = r.interval_of(known_figure("tps"));
  fields.emplace_back("tps_low", tps ? json(tps->low) : json());
  fields.emplace_back("tps_high", tps ? json(tps->high) : json());
  fields.emplace_back("rank", r.rank ? json(*r.rank) : json());
  append_fields(progress_and_error_fields(r), fields);
  fields.emplace_back("bound_metrics", joined(bound_metrics(r), {}, " "));
  fields.emplace_back("refused_metrics", joined(refused_metrics(r), {}, " "));
  append_fields(setup_fields(r), fields);
  for (const auto& field : headline_fields(r)) {
    if (std::ranges::count(fields, field.first, &record::value_type::first) == 0)
      fields.push_back(field);
  }
  return fields;
}

void add_json(json& one, const row& r, bool of_verdict) {
  for (const figure& f : figures()) {
    if (f.json.empty() || f.of_verdict != of_verdict) continue;
    one[json::json_pointer(std::string(f.json))] = value_json(f, r[f.name]);
  }
}

json operation_json(const operation_row& o) {
  const auto value = [](const char* name, const reading& r) {
    return value_json(known_figure(name), r);
  };
  return {{"name", o.name},
          {"success_rate", value("success_rate", o.success_rate)},
          {"tps", value("tps", o.tps)},
          {"samples", value("samples", o.samples)},
          {"acquire_ns", {{"p50", value("p50", o.p50)}, {"p99", value("p99", o.p99)}}},
          {"granted_ns", {{"p50", value("p50", o.granted_p50)}}}};
}

json trial_json(const peak_trial& t) {
  return {{"clients", t.clients},
          {"tps", value_json(known_figure("tps"), t.tps)},
          {"p50_ns", value_json(known_figure("p50"), t.p50)},
          {"usable", t.is_usable},
          {"run", t.run}};
}

void add_repeats(json& one, const row& r) {
  one["runs"] = r.runs;
  one["rank"] = r.rank ? json(*r.rank) : json();
  json& all = one["intervals"] = json::object();
  for (const figure& f : figures()) {
    const std::optional<interval>& i = r.interval_of(f);
    if (i && !f.csv.empty()) all[std::string(f.csv)] = {i->low, i->high};
  }
}

}  // namespace

std::string table_csv(const std::vector<row>& rows, const verdicts::verdict& of_command) {
  // Each operation of a mixed job adds columns such as "operation.checkout.p99_ns".
  std::map<std::string, std::map<const row*, json>> operations;
  for (const row& r : rows) {
    for (const operation_row& o : r.operations) {
      for (const auto& [name, value] : o.readings()) {
        const figure& f = known_figure(name);
        operations[fmt::format("operation.{}.{}", o.name, f.csv)][&r] = value_json(f, value);
      }
    }
  }
  const auto all_fields = [&operations](const row& r) {
    record fields = csv_fields(r);
    for (auto& [column, values] : operations) fields.emplace_back(column, values[&r]);
    return fields;
  };
  return csv_document(all_fields(row{}), transformed(rows, all_fields), of_command,
                      csv_column_order);
}

std::string table_json(const std::vector<row>& rows, const verdicts::verdict& of_command) {
  json all = json::array();
  for (const row& r : rows) {
    json one{{"lock", r.lock}, {"topology", r.topology}, {"scenario", r.scenario}};
    add_json(one, r, false);
    one["safety_class"] = r.safety_class;
    one["durability"] = r.durability.empty() ? json() : json(r.durability);
    add_json(one, r, true);
    one["valid"] = r.valid;
    one["reasons"] = texts_of(r.reasons);
    one["bound"] = r.bound;
    one["run"] = r.run;
    set_fields(progress_and_error_fields(r), one);
    one["bound_metrics"] = bound_metrics(r);
    one["refused_metrics"] = refused_metrics(r);
    set_fields(setup_fields(r), one);
    set_fields(headline_fields(r), one);
    if (!r.sweep.empty() || !limit_lines(r.verdict()).empty())
      one["limits"] = limit_lines(r.verdict());
    if (!r.runs.empty()) add_repeats(one, r);
    for (const operation_row& o : r.operations) one["operations"].push_back(operation_json(o));
    for (const peak_trial& t : r.trials) one["peak_search"].push_back(trial_json(t));
    all.push_back(std::move(one));
  }
  return json_document(std::move(all), of_command);
}

verdicts::ledger ledger_of_rows(const std::vector<row>& rows) {
  verdicts::ledger all;
  for (const row& r : rows) {
    const std::string scenario = r.scenario.empty() ? "" : " " + r.scenario;
    const std::string sweep = r.sweep.empty() ? "" : " at " + r.sweep;
    const std::string name =
        fmt::format("{}{}{} on {}", name_with_options(r), scenario, sweep, r.topology);
    for (verdicts::obligation o : r.obligations.all()) {
      // A limit that one value of a sweep meets says nothing about the other values.
      const bool is_limit_of_value = o.of == verdicts::kind::limit && !r.sweep.empty();
      if (o.is != verdicts::state::proven || is_limit_of_value) {
        o.subject = o.subject.empty() ? name : name + ", " + o.subject;
      }
      all.record(std::move(o));
    }
  }
  return all;
}

provenance provenance_of_rows(const std::vector<row>& rows) {
  return combined(transformed(rows, &row::origin));
}

output output_of_runs(const std::vector<row>& ranked_rows, language in, bool wide) {
  const auto rows = std::make_shared<const std::vector<row>>(named(ranked_rows));
  const auto fill = [rows, in, wide](sheet& to) {
    to.in = in;
    to.title = translated("Lock comparison", in);
    to.method = provenance_lines(provenance_of_rows(*rows), in);
    add_comment(*rows, to);
    layout_parts parts = parts_for(to);
    findings found(*rows, parts);
    add_scenarios(*rows, found, parts);
    if (!wide) {
      to.sections.push_back(parts.screen);
      add_answer(*rows, parts, medium::summary, to);
    }
    const medium detailed = medium::text | medium::html | (wide ? medium::summary : medium::none);
    to.add_section("", false, detailed).append(metrics_section(*rows, in, wide));
    to.add_section("", false, detailed).append(operations_section(*rows, in));
  };
  return {.fill = fill,
          .json = [rows](const verdicts::verdict& v) { return table_json(*rows, v); },
          .csv = [rows](const verdicts::verdict& v) { return table_csv(*rows, v); },
          .obligations = ledger_of_rows(*rows)};
}

}  // namespace lockmark::report
