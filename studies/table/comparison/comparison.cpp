#include "studies/table/comparison/comparison.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <memory>
#include <set>

#include "harness/base/lists.hpp"
#include "studies/table/comparison/findings.hpp"
#include "studies/table/comparison/layouts.hpp"
#include "studies/table/rows/closing.hpp"
#include "studies/table/rows/columns.hpp"
#include "studies/table/rows/table.hpp"

namespace lockmark::report {
namespace {

const char* comma(language in) {
  return in == language::chinese ? "，" : ", ";
}

std::string workload_name(const comparison& c, const std::string& scenario, language in) {
  if (c.shape != layout::overview) return translated(scenario, in);
  if (scenario == peak_scenario) return translated("many keys", in);
  return translated(scenario == latency_scenario ? "one client" : "one hot key", in);
}

// "per_client (redis, mysql), shared (zookeeper)"
std::string connection_modes(const std::vector<row>& rows, const std::string& scenario) {
  std::vector<std::string> parts;
  std::vector<std::string> modes = distinct(rows, &row::connections);
  std::ranges::sort(modes);
  for (const std::string& mode : modes) {
    std::set<std::string> backends;
    for (const row& r : rows) {
      if (r.scenario == scenario && r.connections == mode)
        backends.insert(r.lock.substr(0, r.lock.find('/')));
    }
    if (!mode.empty() && !backends.empty())
      parts.push_back(fmt::format("{} ({})", mode, joined(backends)));
  }
  return joined(parts);
}

void add_method(const comparison& c, sheet& to) {
  for (const workload_text& w : c.workloads) {
    const std::string clauses = joined(texts_of(w.clauses, to.in), {}, comma(to.in));
    to.method.push_back(
        text_of({"closing_in", {workload_name(c, w.scenario, to.in), clauses}}, to.in));
  }
  const auto modes_in = [&c](const workload_text& w) {
    return connection_modes(c.rows, w.scenario);
  };
  const std::vector<std::string> all_modes = distinct(c.workloads, modes_in);
  for (const std::string& modes : all_modes) {
    if (modes.empty()) continue;
    std::vector<std::string> names;
    for (const workload_text& w : c.workloads) {
      if (modes_in(w) == modes) names.push_back(workload_name(c, w.scenario, to.in));
    }
    const message line = all_modes.size() == 1 ? message{"table_connections", {modes}}
                                               : message{"table_connections_in",
                                                         {joined(names, {}, comma(to.in)), modes}};
    to.method.push_back(text_of(line, to.in));
  }
  const std::string servers = joined(distinct(c.rows, &row::topology));
  if (c.shape == layout::overview || c.shape == layout::sweep) {
    to.method.push_back(text_of({"table_servers", {servers}}, to.in));
  }
  const auto has_fewer_runs = [&c](const row& r) {
    const bool left_out = std::ranges::count(r.reasons, "runs_left_out", &message::id) > 0;
    return left_out || (!r.is_unmeasured() && r.runs.size() < c.repeats);
  };
  if (c.repeats > 1) {
    const char* const id =
        std::ranges::any_of(c.rows, has_fewer_runs) ? "table_medians_at_most" : "table_medians";
    to.method.push_back(text_of({id, {std::to_string(c.repeats)}}, to.in));
  }
  to.add_method(provenance_lines(provenance_of_rows(c.rows), to.in));
}

// The scenarios in which a holder dies are ranked by their recovery time, in closing_text().
void add_fastest(const findings& found, const row_refs& rows, bool names_scenario,
                 layout_parts& to) {
  if (std::ranges::any_of(rows, [](const row* r) { return (*r)["recovery"].value.has_value(); })) {
    return;
  }
  const bool at_rate = std::ranges::any_of(rows, &row::at_rate);
  message subject{at_rate ? "table_wait" : "table_throughput", {}};
  if (names_scenario) subject = {subject.id + "_in", {scenario_text(*rows.front(), to.in)}};
  found.add_best(rows, at_rate ? "p99" : "tps", subject, to);
}

// Its table is the one with all metrics.
void add_by_scenario(const comparison& c, layout_parts& to) {
  const findings found(c.rows, to.in);
  to.title = translated("Lock comparison", to.in);
  const auto scenario_of = [&to](const row& r) { return scenario_text(r, to.in); };
  const std::vector<std::string> scenarios = distinct(c.rows, scenario_of);
  for (const std::string& scenario : scenarios) {
    const message title{"closing_in", {translated("Throughput versus latency", to.in), scenario}};
    sheet_chart chart{
        text_of(title, to.in), {"TPS", unit::rate}, {translated("p99 wait", to.in), unit::time}};
    row_refs rows;
    for (const row& r : c.rows) {
      if (scenario_of(r) != scenario) continue;
      rows.push_back(&r);
      chart.series.push_back({found.name(r)});
      add_throughput_point(&r, &r, "p99", chart.series.back());
    }
    to.charts.push_back(std::move(chart));
    add_fastest(found, rows, scenarios.size() > 1, to);
  }
  found.add_class_limits(to);
  if (std::string text = closing_text(c.rows, to.in); !text.empty() && to.names_winners) {
    to.conclusion.push_back(std::move(text));
  }
  row_refs undeclared;
  for (const row& r : c.rows) {
    if (!r.declares_safety()) undeclared.push_back(&r);
  }
  found.add_list(undeclared, "closing_undeclared", to);
}

void fill_comparison(const comparison& c, bool wide, sheet& to) {
  const verdicts::obligation* const open =
      to.verdict.obligations().find(verdicts::kind::completed, verdicts::state::unknown);
  layout_parts parts{.in = to.in, .names_winners = open == nullptr};
  switch (c.shape) {
    case layout::overview: add_overview(c, parts); break;
    case layout::topologies: add_topologies(c, parts); break;
    case layout::sweep: add_sweep(c, parts); break;
    case layout::by_scenario: add_by_scenario(c, parts); break;
  }
  to.title = parts.title;
  to.conclusion.add_all(parts.conclusion, text_role::line);
  add_method(c, to);

  const bool is_html = to.made_for == medium::html;
  const bool shows_all_metrics = c.shape == layout::by_scenario || (wide && !is_html);
  if (shows_all_metrics) {
    to.sections.push_back(metrics_section(c.rows, to.made_for, to.in, wide));
  } else {
    sheet_section& tables = to.add_section();
    for (sheet_table& table : parts.tables) tables.add_table(std::move(table));
    tables.add_all(parts.notes, text_role::note);
  }
  for (sheet_table& table : parts.verdict_tables) to.sections.back().add_table(std::move(table));
  add_operations(c.rows, to);
  if (c.full && to.made_for != medium::terminal) {
    to.sections.push_back(tps_by_topology(c.rows, to.in));
  }
  if (!is_html) return;
  sheet_section& charts = to.add_section();
  for (sheet_chart& chart : parts.charts) charts.add_chart(std::move(chart));
  if (shows_all_metrics) return;
  to.add_section(translated("All metrics", to.in), true).blocks =
      metrics_section(c.rows, to.made_for, to.in, false).blocks;
}

}  // namespace

output output_of(const comparison& c, language in, bool wide) {
  const auto shared = std::make_shared<comparison>(c);
  shared->rows = named(std::move(shared->rows));
  const auto fill = [shared, in, wide](sheet& to) {
    to.in = in;
    fill_comparison(*shared, wide, to);
  };
  return {.fill = fill,
          .json = [shared](const verdicts::verdict& v) { return table_json(shared->rows, v); },
          .csv = [shared](const verdicts::verdict& v) { return table_csv(shared->rows, v); },
          .obligations = ledger_of_rows(shared->rows)};
}

}  // namespace lockmark::report
