#include "harness/report/comparison/comparison.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "harness/base/lists.hpp"
#include "harness/report/comparison/findings.hpp"
#include "harness/report/comparison/layouts.hpp"
#include "harness/report/table/closing.hpp"
#include "harness/report/table/columns.hpp"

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
  if (c.repeats > 1)
    to.method.push_back(text_of({"table_medians", {std::to_string(c.repeats)}}, to.in));
}

// The same cells as in table_terminal() and table_markdown().
void add_all_metrics(const comparison& c, std::vector<sheet_table>& tables,
                     std::vector<std::string>& notes, language in) {
  std::vector<column> shown = columns(c.rows, in);
  std::erase_if(shown, [in](const column& each) {
    return each.head == translated("scenario", in) || each.head == translated("implementation", in);
  });
  const auto lock = std::ranges::find(shown, translated("lock", in), &column::head);
  lock->text = name_with_options;
  std::rotate(shown.begin(), lock, lock + 1);
  footnotes numbered(in);
  for (const row& r : c.rows) {
    if (tables.empty() || tables.back().title != scenario_text(r, in)) {
      tables.push_back({scenario_text(r, in), {}});
      for (const column& each : shown)
        tables.back().columns.push_back({"", each.head, !each.left_aligned});
    }
    std::vector<sheet_cell>& cells = tables.back().rows.emplace_back();
    for (const column& each : shown) {
      cells.push_back(
          {each.text(r) + (each.has_notes ? numbered.mark(r.reasons) : ""), shade_of(each, r)});
    }
  }
  for (const std::string_view legend : legends_of(c.rows, intervals::all)) {
    notes.push_back(translated(legend, in));
  }
  std::size_t number = 0;
  for (const std::string& note : numbered.all())
    notes.push_back(fmt::format("[{}] {}", ++number, note));
}

void add_by_scenario(const comparison& c, sheet& to) {
  const findings found(c.rows, to.in);
  to.title = translated("Lock comparison", to.in);
  add_all_metrics(c, to.tables, to.notes, to.in);
  if (std::string text = closing_text(c.rows, to.in); !text.empty())
    to.conclusion = {std::move(text)};
  for (const std::string& scenario : distinct(c.rows, &row::scenario)) {
    const message title{
        "closing_in",
        {translated("Throughput versus latency", to.in), translated(scenario, to.in)}};
    sheet_chart chart{
        text_of(title, to.in), {"TPS", unit::rate}, {translated("p99 wait", to.in), unit::time}};
    for (const row& r : c.rows) {
      if (r.scenario != scenario) continue;
      chart.series.push_back({found.name(r)});
      add_throughput_point(&r, &r, "p99", chart.series.back());
    }
    to.charts.push_back(std::move(chart));
  }
}

}  // namespace

sheet sheet_of(const comparison& c, language in) {
  sheet s{.in = in};
  add_method(c, s);
  switch (c.shape) {
    case layout::overview: add_overview(c, s); break;
    case layout::topologies: add_topologies(c, s); break;
    case layout::sweep: add_sweep(c, s); break;
    case layout::by_scenario: add_by_scenario(c, s); break;
  }
  if (c.shape != layout::by_scenario) add_all_metrics(c, s.details, s.detail_notes, in);
  if (!std::ranges::all_of(c.rows, &row::valid)) s.verdict = tone::doubtful;
  if (std::ranges::any_of(c.rows, &row::failed)) s.verdict = tone::bad;
  return s;
}

}  // namespace lockmark::report
