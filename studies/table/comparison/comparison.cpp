#include "studies/table/comparison/comparison.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <memory>
#include <set>
#include <span>

#include "harness/base/lists.hpp"
#include "harness/base/messages/catalog_table.hpp"
#include "harness/base/messages/catalog_verdict.hpp"
#include "studies/table/comparison/layouts.hpp"
#include "studies/table/rows/closing.hpp"
#include "studies/table/rows/columns.hpp"
#include "studies/table/rows/findings.hpp"
#include "studies/table/rows/summary.hpp"
#include "studies/table/rows/table.hpp"

namespace lockmark::report {
namespace {

// A Markdown table must fit a design review.
constexpr std::size_t most_review_columns = 10;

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
        text_of(msg<"closing_in">(workload_name(c, w.scenario, to.in), clauses), to.in));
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
    const message line = all_modes.size() == 1
                             ? msg<"table_connections">(modes)
                             : msg<"table_connections_in">(joined(names, {}, comma(to.in)), modes);
    to.method.push_back(text_of(line, to.in));
  }
  // On a terminal, the other layouts have a column for the cluster mode.
  const bool needs_servers = c.shape == layout::overview || c.shape == layout::sweep;
  (needs_servers ? to.method : to.page_method)
      .push_back(text_of(msg<"table_servers">(joined(distinct(c.rows, &row::topology))), to.in));
  const auto has_fewer_runs = [&c](const row& r) {
    const bool left_out = has_finding(r.reasons, finding_type::runs_left_out);
    return left_out || (!r.is_unmeasured() && r.runs.size() < c.repeats);
  };
  if (c.repeats > 1) {
    const auto medians = std::ranges::any_of(c.rows, has_fewer_runs) ? msg<"table_medians_at_most">
                                                                     : msg<"table_medians">;
    std::string line = text_of(medians(c.repeats), to.in);
    if (c.repeats % 2 == 0) line = text_of(msg<"table_upper_median">(line), to.in);
    const auto has_total = [](const row& r) {
      return r["violations"].value > 0 || r["lost_updates"].value > 0;
    };
    if (std::ranges::any_of(c.rows, has_total))
      line += semicolon(to.in) + text_of(msg<"table_totals">(), to.in);
    to.method.push_back(line);
  }
  to.add_method(provenance_lines(provenance_of_rows(c.rows), to.in));
}

void add_by_scenario(const comparison& c, layout_parts& to) {
  findings found(c.rows, to);
  to.title = translated("Lock comparison", to.in);
  add_scenarios(c.rows, found, to);
  found.add_class_limits(to);
  if (std::string text = closing_text(c.rows, to.in); !text.empty() && to.names_winners) {
    to.conclusion.push_back(std::move(text));
  }
  found.add_list(rows_where(c.rows, std::not_fn(&row::declares_safety)), msg<"closing_undeclared">,
                 to);
}

bool has_lower_bounds(const sheet_chart& chart) {
  return std::ranges::any_of(chart.series, [](const chart_series& s) {
    return std::ranges::any_of(s.points, &chart_point::is_lower_bound);
  });
}

// The main table and the charts come before all details.
void add_html(const comparison& c, const layout_parts& parts, sheet& to) {
  sheet_section& pictures = to.add_section("", false, medium::html);
  // The method starts with the workloads.
  for (std::size_t i = 0; i < c.workloads.size(); ++i)
    pictures.add({to.method.at(i), text_role::line});
  pictures.blocks.push_back(parts.tables.blocks.at(0));
  if (c.repeats > 1) pictures.add({sentence_of(msg<"page_bars">(), to.in), text_role::note});
  for (const sheet_chart& chart : parts.charts) pictures.add_chart(chart);
  if (std::ranges::any_of(parts.charts, has_lower_bounds))
    pictures.add({sentence_of(msg<"chart_bounds">(), to.in), text_role::note});
  pictures.blocks.append_range(std::span(parts.tables.blocks).subspan(1));
}

// Terminals and Markdown show either the layout's tables or all metrics.
void add_plain_tables(const comparison& c, const layout_parts& parts, bool wide, sheet& to) {
  if (!wide) to.sections.push_back(parts.screen);
  const bool has_all_in_text = c.shape == layout::by_scenario;
  const medium with_all_metrics = wide ? medium::summary | medium::text | medium::markdown
                                  : has_all_in_text ? medium::text
                                                    : medium::none;
  const medium with_layout = wide              ? medium::none
                             : has_all_in_text ? medium::markdown
                                               : medium::text | medium::markdown;
  sheet_section& section = to.add_section("", false, with_all_metrics | with_layout);
  section.append(metrics_section(c.rows, to.in, wide), with_all_metrics);
  section.append(parts.tables, with_layout);
  section.append(parts.notes, with_layout);
  section.append(parts.verdict_tables);
  if (!wide) to.most_markdown_columns = most_review_columns;
}

void add_html_details(const comparison& c, const layout_parts& parts, sheet& to) {
  to.add_section(translated("Notes", to.in), false, medium::html).append(parts.notes);
  sheet_section& details = to.add_section(translated("Findings", to.in), true, medium::html);
  details.add_all(parts.conclusion, text_role::item);
  details.append(parts.verdict_tables);
  to.add_section(translated("All metrics", to.in), true, medium::html)
      .append(metrics_section(c.rows, to.in, false));
}

void fill_comparison(const comparison& c, bool wide, sheet& to) {
  layout_parts parts = parts_for(to);
  switch (c.shape) {
    case layout::overview: add_overview(c, parts); break;
    case layout::topologies: add_topologies(c, parts); break;
    case layout::sweep: add_sweep(c, parts); break;
    case layout::by_scenario: add_by_scenario(c, parts); break;
  }
  if (c.shape != layout::sweep) add_limit_verdicts(c, parts);
  to.title = parts.title;
  add_method(c, to);
  add_answer(c.rows, parts, medium::summary | (wide ? medium::html : medium::pages), to);
  to.conclusion.add_all(parts.conclusion, text_role::line,
                        {medium::text | (wide ? medium::markdown : medium::none)});
  add_html(c, parts, to);
  add_plain_tables(c, parts, wide, to);
  to.add_section("", false, wide ? medium::all : medium::full)
      .append(operations_section(c.rows, to.in));
  if (c.full) to.add_section("", false, medium::pages).append(tps_by_topology(c.rows, to.in));
  add_html_details(c, parts, to);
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
