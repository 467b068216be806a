#include "studies/table/rows/summary.hpp"

#include <algorithm>
#include <array>
#include <map>

#include "harness/base/lists.hpp"
#include "harness/base/messages/catalog_table.hpp"
#include "harness/base/messages/catalog_verdict.hpp"
#include "studies/table/rows/columns.hpp"
#include "studies/table/rows/language.hpp"
#include "studies/table/rows/short_verdict.hpp"

namespace lockmark::report {
namespace {

constexpr std::size_t fewest_screen_rows = 10;
constexpr std::size_t most_answers = 4;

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
  sheet_cell cell = found.short_safety_cell({r});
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

// The rows that did not pass come first, then those with many failed attempts, and then the first
// rows of each scenario and cluster mode.
std::vector<std::size_t> screen_ranks(const std::vector<row_refs>& sources) {
  std::map<std::pair<std::string, std::string>, std::size_t> seen;
  std::vector<std::size_t> ranks;
  for (const row_refs& rows : sources) {
    const verdicts::grade grade = std::min(joint_verdict(rows).is(), verdicts::grade::qualified);
    const bool fails = std::ranges::any_of(rows, [](const row* r) { return often_fails(*r); });
    const std::size_t group = (2 * static_cast<std::size_t>(grade)) + (fails ? 0 : 1);
    const std::size_t position = seen[{rows.front()->scenario, rows.front()->topology}]++;
    ranks.push_back((group * sources.size()) + position);
  }
  return ranks;
}

void add_lowest_success(const std::vector<row>& rows, language in, sheet_section& to) {
  const auto success = [](const row& r) { return r["success_rate"].value.value_or(1); };
  const row& worst = *std::ranges::min_element(rows, {}, success);
  if (success(worst) >= 1 && !worst.writes()) return;
  const std::string name =
      name_with_options(worst) + (worst.sweep.empty() ? "" : ", ") + worst.sweep;
  const message note = success(worst) >= 1 ? msg<"short_full_success">()
                                           : msg<"short_success">(worst.cell("success_rate"), name);
  to.add({sentence_of(note, in), text_role::note}, {.id = success_rates_id});
}

}  // namespace

void add_screen(sheet_table table, const std::vector<row_refs>& sources, const findings& found,
                layout_parts& to, int lone_failure_order) {
  if (found.all_rows().empty()) return;
  const auto failing = std::ranges::count_if(found.all_rows(), often_fails);
  for (sheet_column& c : table.columns) {
    if (c.covers == success_rates_id && failing > 0)
      c.drop_order = failing > 1 ? 0 : lone_failure_order;
  }
  table.columns.front().is_prose = true;
  table.row_ranks = screen_ranks(sources);
  to.screen.add_table(std::move(table),
                      {.level = priority::shortened, .fewest = fewest_screen_rows});
  found.add_notes(to.screen);
  add_lowest_success(found.all_rows(), to.in, to.screen);
}

sheet_table add_main_metrics(const row_refs& rows, findings& found, layout_parts& to) {
  sheet_table table{"", {}};
  table.rows.resize(rows.size());
  const auto add_column = [&](sheet_column head, auto cell) {
    table.columns.push_back(std::move(head));
    for (std::size_t i = 0; i < rows.size(); ++i) table.rows[i].push_back(cell(rows[i]));
  };
  const auto add_key_if_it_varies = [&](std::string_view head, medium shown, auto text) {
    if (distinct(rows, text).size() < 2) return;
    add_column({.group = "", .name = translated(head, to.in), .is_number = false, .in = shown},
               [&text](const row* r) { return sheet_cell{text(r)}; });
  };
  add_column({"", translated("lock", to.in), false},
             [&found](const row* r) { return found.lock_cell({r}, name_with_options(*r)); });
  if (found.has_several_topologies()) {
    // A URL is shown only if two clusters are of one kind.
    const bool is_kind_enough =
        distinct(rows, &row::cluster).size() == distinct(rows, &row::topology).size();
    add_key_if_it_varies("cluster mode", medium::all, [=](const row* r) {
      return is_kind_enough && !r->cluster.empty() ? r->cluster : r->topology;
    });
  }
  // HTML has these in the headings of the rows.
  const medium without_headings = medium::summary | medium::markdown;
  add_key_if_it_varies("scenario", without_headings,
                       [&to](const row* r) { return translated(r->scenario, to.in); });
  add_key_if_it_varies("setting", without_headings, [](const row* r) { return r->sweep; });
  table.key_columns = table.columns.size();
  std::vector<main_metric> metrics(main_metrics.begin(), main_metrics.end());
  // In a sweep, a cost is often the price of the better latency, so it outlasts p50.
  for (const std::string_view cost : notable_costs(rows))
    metrics.push_back({cost, rows.front()->sweep.empty() ? 1 : 5});
  const bool joins_losses = all_write(rows);
  const medium separate = joins_losses ? medium::full : medium::all;
  if (joins_losses) metrics.assign(write_metrics.begin(), write_metrics.end());
  metrics.push_back({"lost_updates"});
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
                .drop_order = is_sparse ? 1 : metric.drop_order,
                .in = metric.name == "lost_updates" ? separate : medium::all,
                .covers = metric.name == "success_rate" ? success_rates_id : ""},
               [&](const row* r) { return found.metric_cell(r, r->headline(metric.name)); });
  }
  std::vector<row_refs> sources;
  for (const row* r : rows) sources.push_back({r});
  found.add_safety_column(sources, table, separate);
  if (joins_losses) {
    add_column({.group = "",
                .name = translated("lost updates", to.in),
                .is_number = false,
                .in = medium::summary},
               [&](const row* r) { return losses_cell(r, found, to.in); });
  }
  add_screen(table, sources, found, to);
  for (const row* r : rows) table.row_headings.push_back(scenario_text(*r, to.in));
  return table;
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
  to.tables.add_table(add_main_metrics(all, found, to));
  found.add_notes(to.notes);
}

void add_answer(const std::vector<row>& rows, const layout_parts& parts, medium shown, sheet& to) {
  // A note counts the omitted answers, and takes the place of one.
  const std::size_t all = parts.answers.size();
  const std::size_t kept = all > most_answers ? most_answers - 1 : all;
  sheet_section answers;
  const auto add = [&](medium in, pattern<arg::count> note) {
    std::vector<std::string> texts = parts.answers;
    texts.resize(kept);
    if (kept < all) texts.push_back(sentence_of(note(all - kept), to.in));
    answers.add_all(texts, text_role::line, {in});
  };
  add(medium::summary, msg<"short_answers">);
  add(medium::html, msg<"page_answers">);
  answers.add_all(parts.conclusion, text_role::line, {medium::markdown});
  add_short_verdict(rows, held_count(rows), answers, shown, to);
}

}  // namespace lockmark::report
