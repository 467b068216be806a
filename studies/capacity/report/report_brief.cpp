#include "studies/capacity/report/report_brief.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <map>

#include "harness/base/lists.hpp"
#include "harness/base/strings.hpp"
#include "studies/capacity/answer/words.hpp"
#include "studies/capacity/report/report_summary.hpp"

namespace lockmark::capacity {
namespace {

using report::medium;

std::string brief_plan_value(const saved_plan_line& line) {
  std::string value = plan_value(line);
  const auto& data = line.known;
  if (!data.measured) return value + " (calculated)";
  if (data.lease_s && data.pause_s) {
    return fmt::format("{} (covers a pause of {})", value, as_time(data.pause_s));
  }
  return value;
}

// The settings that a user has to choose, as a table or, to save lines, as a sentence.
void add_brief_plan(const saved_study& study, report::sheet& to) {
  std::string title = "Plan";
  std::vector<std::vector<report::sheet_cell>> rows;
  for (const saved_plan_line& line : study.plan) {
    const std::string name = plan_name(line);
    if (name == "wanted rate") {
      title += " for " + brief_plan_value(line);
    } else if (name != "server commands per second" && name != "headroom" &&
               line.known.result.empty() &&
               (name != cost_line_name || line.known.server_cpu_ns_per_cycle)) {
      rows.push_back({{name}, {brief_plan_value(line)}});
    }
  }
  if (rows.empty()) return;
  const auto item = [](const auto& row) { return row.front().text + " = " + row.back().text; };
  report::sheet_section& section = to.add_section("", false, medium::summary);
  section.add({title + ": " + joined(rows, item, "; ")}, {.id = "plan"});
  for (auto& row : rows) row.front().text.insert(0, "  ");
  section.add_table({"", {{"", title, false}, {"", "", false, true}}, 1, std::move(rows)},
                    {.covers = {"plan"}, .level = report::priority::optional});
}

// One column for each number of clients, and the slowest workloads first.
void add_brief_sweep(const saved_study& study, report::sheet& to) {
  constexpr std::size_t most_rows = 4;
  const std::vector<saved_cell>& sweep = study.sweep;
  if (sweep.empty()) return;
  const auto workload = [](const saved_cell& cell) { return cell.keys + ", hold " + cell.hold; };
  std::vector<saved_cell> cells = sweep;
  const auto counts = distinct(cells, &saved_cell::clients);
  std::ranges::stable_sort(
      cells, {}, [](const saved_cell& cell) { return cell.granted_per_s.value.value_or(0); });
  std::map<std::pair<std::string, std::uint64_t>, std::string> texts;
  for (const saved_cell& cell : cells) {
    const saved_figure& tps = cell.granted_per_s;
    texts.try_emplace({workload(cell), cell.clients},
                      is_from_invalid_run(study, tps) ? "INVALID" : as_rate(tps.value));
  }
  report::sheet_table table{"", {{"", "TPS with keys", false}}};
  for (const std::uint64_t n : counts) table.columns.push_back({"", counted(n, "client")});
  for (const std::string& name : distinct(cells, workload)) {
    table.rows.emplace_back().push_back({name});
    for (const std::uint64_t n : counts) table.rows.back().push_back({texts[{name, n}]});
  }
  const auto note = [all = table.rows.size()](const std::vector<std::size_t>& omitted) {
    return fmt::format("The slowest {} of {} workloads (--verbose has all)", all - omitted.size(),
                       all);
  };
  to.add_section().add_table(std::move(table),
                             {.in = medium::summary, .most = most_rows, .note = note});
}

}  // namespace

report::sheet_table growth_table(const saved_study& study) {
  const bool is_cluster = line_named(study.plan, servers_line_name).known.unit == "cluster";
  report::sheet_table table{"",
                            {{"", "wanted rate"},
                             {"", "answer", false},
                             {"", "shards"},
                             {"", is_cluster ? "clusters" : "servers"},
                             {"", "connections"},
                             {.group = "",
                              .name = "explanation",
                              .is_number = false,
                              .is_prose = true,
                              .in = medium::pages}}};
  for (const saved_growth& rate : study.growth) {
    std::vector<report::sheet_cell>& cells = table.rows.emplace_back();
    cells = {{as_rate_with_unit(rate.wanted_per_s)}, {rate.answer.verdict}};
    for (const char* name : {shards_line_name, servers_line_name, "connections"})
      cells.push_back({plan_value(line_named(rate.plan, name))});
    cells.push_back({followed_by(rate.answer.reason, rate.answer.fix)});
  }
  return table;
}

void add_brief_tables(const saved_study& study, report::sheet& to) {
  add_brief_plan(study, to);
  if (!study.growth.empty()) to.add_section().add_table(growth_table(study), {medium::summary});
  add_brief_sweep(study, to);
}

}  // namespace lockmark::capacity
