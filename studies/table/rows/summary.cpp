#include "studies/table/rows/summary.hpp"

#include <algorithm>
#include <array>
#include <map>
#include <numeric>
#include <tuple>

#include "harness/base/lists.hpp"
#include "harness/base/messages/catalog_table.hpp"
#include "harness/base/messages/catalog_verdict.hpp"
#include "harness/base/strings.hpp"
#include "studies/table/rows/columns.hpp"
#include "studies/table/rows/language.hpp"
#include "studies/table/rows/short_verdict.hpp"

namespace lockmark::report {
namespace {

constexpr std::size_t screen_lines = 21;
constexpr std::size_t fewest_screen_rows = 10;
constexpr std::size_t most_answers = 4;
constexpr std::size_t most_review_columns = 10;

struct main_metric {
  std::string_view name;
  int drop_order = 0;
};

// Latencies have their headline names.
constexpr std::array main_metrics{main_metric{"tps"},         main_metric{"success_rate", 2},
                                  main_metric{"p50", 4},      main_metric{"p99", 6},
                                  main_metric{"fairness", 3}, main_metric{"recovery"}};

constexpr std::array write_metrics{main_metric{"tps"},     main_metric{"success_rate", 3},
                                   main_metric{"p50", 2},  main_metric{"p99"},
                                   main_metric{"retries"}, main_metric{"recovery"},
                                   main_metric{"oversold"}};

// On a screen, the lost updates take the place of the safety class.
sheet_cell losses_cell(const row* r, const findings& found, language in) {
  sheet_cell cell = found.safety_cell({r});
  if (!(*r)["lost_updates"].value) return cell;
  const bool is_plain = !r->is_control && cell.text == translated(r->shown_safety(), in);
  cell.text = r->cell("lost_updates") + (is_plain ? "" : " (" + cell.text + ")");
  return cell;
}

bool has_metric(const row_refs& rows, std::string_view name) {
  return std::ranges::any_of(rows, [name](const row* r) { return (*r)[name].value.has_value(); });
}

void add_fastest(const findings& found, const row_refs& rows, bool names_scenario,
                 layout_parts& to) {
  const auto subject = [&](pattern<> alone, pattern<arg::text> in_scenario) {
    return names_scenario ? in_scenario(scenario_text(*rows.front(), to.in)) : alone();
  };
  if (has_metric(rows, "recovery")) {
    found.add_winner(rows, "recovery", subject(msg<"table_recovery">, msg<"table_recovery_in">),
                     to);
  } else if (std::ranges::any_of(rows, &row::at_rate)) {
    found.add_failures(rows, names_scenario ? scenario_text(*rows.front(), to.in) : "", to);
    const bool has_tail = has_metric(rows, latency_metric(rows, "p99"));
    found.add_best(rows, latency_metric(rows, has_tail ? "p99" : "p50"),
                   has_tail ? subject(msg<"table_wait">, msg<"table_wait_in">)
                            : subject(msg<"table_median">, msg<"table_median_in">),
                   to);
  } else {
    found.add_best(rows, "tps", subject(msg<"table_throughput">, msg<"table_throughput_in">), to);
    if (!names_scenario)
      found.add_winner(rows, latency_metric(rows, "p99"),
                       subject(msg<"table_wait">, msg<"table_wait_in">), to);
  }
}

message held_count(const std::vector<row>& rows) {
  const auto is_as_expected = [](const row& r) {
    return r.is_control || (r["lost_updates"].value == 0 && !r.failed());
  };
  if (!rows.empty() && std::ranges::all_of(rows, is_as_expected)) {
    const bool has_loss =
        std::ranges::any_of(rows, [](const row& r) { return r["lost_updates"].value > 0; });
    return has_loss ? msg<"short_controls_lost">() : msg<"short_none_lost">();
  }
  const std::vector<row_refs> locks = rows_by_lock(rows);
  const auto held = std::ranges::count_if(locks, [](const row_refs& lock) {
    return lock_state_of(joint_verdict(lock).obligations()) == verdicts::lock_state::held;
  });
  const std::size_t all = locks.size();
  if (held == 0)
    return std::ranges::any_of(rows, &row::failed) ? msg<"short_no_lock_held">()
                                                   : msg<"short_none_held">();
  if (held < std::ssize(locks)) return msg<"short_some_held">(held, all);
  if (held == 1) return msg<"short_one_held">();
  return held == 2 ? msg<"short_both_held">() : msg<"short_all_held">(all);
}

bool fits_unsplit(const sheet_table& table, std::size_t width) {
  constexpr std::size_t unlimited = 10'000;
  sheet alone;
  alone.add_section().add_table(table);
  const std::string text = sheet_terminal(alone, unlimited);
  return std::ranges::all_of(
      split(text, '\n'), [width](std::string_view line) { return display_width(line) <= width; });
}

// Returns false if every column is needed.
bool drop_column(sheet_table& table) {
  const auto next = std::ranges::min_element(table.columns, {}, [](const sheet_column& c) {
    return std::pair(c.drop_order == 0, c.drop_order);
  });
  if (next->drop_order == 0) return false;
  for (auto& cells : table.rows) cells.erase(cells.begin() + (next - table.columns.begin()));
  table.columns.erase(next);
  return true;
}

void drop_columns_to_fit(sheet_table& table, std::size_t width) {
  while (!fits_unsplit(table, width) && drop_column(table)) {
  }
  table.columns.front().is_prose = true;
}

// Keeps the rows that did not pass, then those with many failed attempts, and then the first rows
// of each scenario and cluster mode.
void keep_rows(sheet_table& table, const std::vector<row_refs>& sources, std::size_t count) {
  std::map<std::pair<std::string, std::string>, std::size_t> seen;
  std::vector<std::tuple<verdicts::grade, bool, std::size_t>> priorities;
  priorities.reserve(sources.size());
  for (const row_refs& rows : sources) {
    priorities.emplace_back(
        std::min(joint_verdict(rows).is(), verdicts::grade::qualified),
        std::ranges::none_of(rows, [](const row* r) { return often_fails(*r); }),
        seen[{rows.front()->scenario, rows.front()->topology}]++);
  }
  std::vector<std::size_t> kept(sources.size());
  std::iota(kept.begin(), kept.end(), 0);
  std::ranges::stable_sort(kept, {}, [&priorities](std::size_t i) { return priorities[i]; });
  kept.resize(count);
  std::ranges::sort(kept);
  const auto all = std::exchange(table.rows, {});
  for (const std::size_t i : kept) table.rows.push_back(all.at(i));
}

// Stands in for the column of success rates.
void add_lowest_success(const std::vector<row>& rows, language in, sheet_section& to) {
  const auto success = [](const row& r) { return r["success_rate"].value.value_or(1); };
  const row& worst = *std::ranges::min_element(rows, {}, success);
  if (success(worst) >= 1) {
    if (worst.writes()) to.add({sentence_of(msg<"short_full_success">(), in), text_role::note});
    return;
  }
  const std::string name =
      name_with_options(worst) + (worst.sweep.empty() ? "" : ", ") + worst.sweep;
  to.add(
      {sentence_of(msg<"short_success">(worst.cell("success_rate"), name), in), text_role::note});
}

}  // namespace

void add_main_metrics(const row_refs& rows, findings& found, layout_parts& to) {
  sheet_table table{"", {}};
  table.rows.resize(rows.size());
  const auto add_column = [&](sheet_column head, auto cell) {
    table.columns.push_back(std::move(head));
    for (std::size_t i = 0; i < rows.size(); ++i) table.rows[i].push_back(cell(rows[i]));
  };
  const auto add_key_if_it_varies = [&](std::string_view head, auto text) {
    if (distinct(rows, text).size() < 2) return;
    add_column({"", translated(head, to.in), false},
               [&text](const row* r) { return sheet_cell{text(r)}; });
  };
  add_column({"", translated("lock", to.in), false},
             [&found](const row* r) { return found.lock_cell({r}, name_with_options(*r)); });
  if (found.has_several_topologies()) {
    // A URL is shown only if two clusters are of one kind.
    const bool is_kind_enough =
        distinct(rows, &row::cluster).size() == distinct(rows, &row::topology).size();
    add_key_if_it_varies("cluster mode", [=](const row* r) {
      return is_kind_enough && !r->cluster.empty() ? r->cluster : r->topology;
    });
  }
  if (to.is_brief || to.is_markdown) {
    add_key_if_it_varies("scenario",
                         [&to](const row* r) { return translated(r->scenario, to.in); });
    add_key_if_it_varies("setting", [](const row* r) { return r->sweep; });
  }
  table.key_columns = table.columns.size();
  std::vector<main_metric> metrics(main_metrics.begin(), main_metrics.end());
  // In a sweep, a cost is often the price of the better latency, so it outlasts p50.
  for (const std::string_view cost : notable_costs(rows))
    metrics.push_back({cost, rows.front()->sweep.empty() ? 1 : 5});
  const bool joins_losses = to.is_brief && all_write(rows);
  if (all_write(rows)) metrics.assign(write_metrics.begin(), write_metrics.end());
  if (!joins_losses) metrics.push_back({"lost_updates"});
  for (const main_metric& metric : metrics) {
    const auto has_it = [&metric](const row* r) {
      return (*r)[r->headline(metric.name)].value.has_value();
    };
    if (std::ranges::none_of(rows, has_it)) continue;
    // A p99 that most rows lack is the first column to go.
    const bool is_sparse =
        metric.name == "p99" && 2 * std::ranges::count_if(rows, has_it) < std::ssize(rows);
    add_column({.group = "",
                .name = metric_heading(metric.name, to.in),
                .drop_order = is_sparse ? 1 : metric.drop_order},
               [&](const row* r) { return found.metric_cell(r, r->headline(metric.name)); });
  }
  add_column({"", translated(joins_losses ? "lost updates" : "safety", to.in), false},
             [&](const row* r) {
               return joins_losses ? losses_cell(r, found, to.in) : found.safety_cell({r});
             });
  for (const row* r : rows) {
    to.sources.push_back({r});
    if (!to.is_brief && !to.is_markdown) table.row_headings.push_back(scenario_text(*r, to.in));
  }
  to.tables.push_back(std::move(table));
}

void add_scenarios(const std::vector<row>& rows, findings& found, layout_parts& to) {
  const auto scenario_of = [&to](const row& r) { return scenario_text(r, to.in); };
  const std::vector<std::string> scenarios = distinct(rows, scenario_of);
  row_refs all;
  for (const std::string& scenario : scenarios) {
    const message title = msg<"closing_in">(translated("TPS versus latency", to.in), scenario);
    sheet_chart chart{
        text_of(title, to.in), {"TPS", unit::rate}, {translated("p99 latency", to.in), unit::time}};
    row_refs its;
    for (const row& r : rows) {
      if (scenario_of(r) != scenario) continue;
      its.push_back(&r);
      chart.series.push_back(found.series(r));
      add_throughput_point(&r, &r, r.headline("p99"), chart.series.back());
    }
    // The same order gives a lock the same color in every chart.
    std::ranges::stable_sort(chart.series, {}, &chart_series::name);
    to.charts.push_back(std::move(chart));
    add_fastest(found, its, scenarios.size() > 1, to);
    all.insert(all.end(), its.begin(), its.end());
  }
  add_main_metrics(all, found, to);
  found.add_notes(to);
}

void fit_for_review(sheet_section& section) {
  std::vector<sheet_block> blocks;
  for (sheet_block& block : section.blocks) {
    auto* const table = std::get_if<sheet_table>(&block.content);
    while (table != nullptr && table->columns.size() > most_review_columns && drop_column(*table)) {
    }
    // The columns that remain continue in another table, after the key columns.
    while (table != nullptr && table->columns.size() > most_review_columns) {
      sheet_table first = *table;
      const auto split = [keys = table->key_columns](auto& head, auto& rest) {
        head.erase(head.begin() + most_review_columns, head.end());
        rest.erase(rest.begin() + static_cast<std::ptrdiff_t>(keys),
                   rest.begin() + most_review_columns);
      };
      split(first.columns, table->columns);
      for (std::size_t i = 0; i < first.rows.size(); ++i) split(first.rows[i], table->rows[i]);
      blocks.push_back({std::move(first)});
    }
    blocks.push_back(std::move(block));
  }
  section.blocks = std::move(blocks);
}

void add_answer(const std::vector<row>& rows, const layout_parts& parts, sheet& to) {
  std::vector<std::string> answers = parts.answers;
  if (answers.size() > most_answers && !parts.is_markdown) {
    answers.resize(most_answers - 1);
    const std::size_t rest = parts.answers.size() - answers.size();
    answers.push_back(
        sentence_of((to.is_brief ? msg<"short_answers"> : msg<"page_answers">)(rest), to.in));
  }
  add_short_verdict(rows, held_count(rows), answers, to);
}

void fill_screen(const std::vector<row>& rows, const layout_parts& parts, sheet& to) {
  add_answer(rows, parts, to);
  if (rows.empty()) return;
  sheet_table table = parts.tables.at(0);
  const std::string success = metric_heading("success_rate", to.in);
  const auto failing = std::ranges::count_if(rows, often_fails);
  for (sheet_column& c : table.columns) {
    if (c.name == success && failing > 0) c.drop_order = failing > 1 ? 0 : parts.lone_failure_order;
  }
  drop_columns_to_fit(table, to.width);
  sheet_section& section = to.add_section();
  section.add_table(table);
  section.add_all(parts.notes, text_role::note);
  const std::size_t dropped = parts.tables[0].columns.size() - table.columns.size();
  if (dropped > 1 || (dropped > 0 && !rows.front().sweep.empty())) {
    section.add({sentence_of(msg<"short_columns">(dropped), to.in), text_role::note});
  }
  if (std::ranges::count(table.columns, success, &sheet_column::name) == 0) {
    add_lowest_success(rows, to.in, section);
  }

  const auto lines =
      static_cast<std::size_t>(std::ranges::count(sheet_terminal(to, to.width), '\n'));
  // The note on the omitted rows takes a line too.
  if (lines <= screen_lines || table.rows.size() <= fewest_screen_rows + 1) return;
  const std::size_t omitted =
      std::min(lines + 1 - screen_lines, table.rows.size() - fewest_screen_rows);
  keep_rows(table, parts.sources, table.rows.size() - omitted);
  section.blocks.front().content = std::move(table);
  section.add({sentence_of(msg<"short_rows">(omitted), to.in), text_role::note});
}

}  // namespace lockmark::report
