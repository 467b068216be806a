// The default table: one row per lock, with columns from three scenarios.
#include <algorithm>
#include <array>
#include <map>

#include "harness/base/lists.hpp"
#include "harness/base/messages/catalog_comparison.hpp"
#include "harness/base/messages/catalog_table.hpp"
#include "harness/base/messages/catalog_verdict.hpp"
#include "harness/base/strings.hpp"
#include "studies/table/comparison/layouts.hpp"
#include "studies/table/rows/closing.hpp"
#include "studies/table/rows/columns.hpp"
#include "studies/table/rows/findings.hpp"
#include "studies/table/rows/summary.hpp"

namespace lockmark::report {
namespace {

struct overview_column {
  std::string_view group, scenario, metric;  // no metric: the number of clients
  int drop_order = 0;                        // in the summary
  std::string_view head{};                   // empty: the metric's own heading
  std::string_view short_head{};             // for a summary with long names
};

// The success rates of a failing lock stay longer than any optional column but the CPU time.
constexpr int failing_success_order = 5;

constexpr std::array overview_columns{
    overview_column{"many keys", peak_scenario, "tps", 0, "peak TPS"},
    overview_column{"many keys", peak_scenario, "", 3, "clients", "@"},
    overview_column{"many keys", peak_scenario, "server_cpu", failing_success_order + 1, "", "CPU"},
    overview_column{"1 client", latency_scenario, "p50", 4},
    overview_column{"one hot key", hot_key_scenario, "success_rate", 1},
    overview_column{"one hot key", hot_key_scenario, "p99"},
    overview_column{"one hot key", hot_key_scenario, "fairness", 2}};

// Null if the table was interrupted before that scenario.
const row* in_scenario(const row_refs& rows, std::string_view scenario) {
  const auto found = std::ranges::find(rows, scenario, &row::scenario);
  return found == rows.end() ? nullptr : *found;
}

row_refs column_of(const std::vector<row_refs>& locks, std::string_view scenario) {
  row_refs rows;
  for (const row_refs& lock : locks) {
    if (const row* r = in_scenario(lock, scenario)) rows.push_back(r);
  }
  return rows;
}

bool has_search(const row_refs& peaks) {
  return std::ranges::any_of(peaks, [](const row* r) { return !r->trials.empty(); });
}

std::vector<overview_column> columns_for(const std::vector<row_refs>& locks) {
  const auto has_cost = [](const row* r) { return (*r)["server_cpu"].value.has_value(); };
  const row_refs peaks = column_of(locks, peak_scenario);
  std::vector<overview_column> columns;
  for (const overview_column& c : overview_columns) {
    if (c.metric == "server_cpu" && std::ranges::none_of(peaks, has_cost)) continue;
    if (!c.metric.empty() || has_search(peaks)) columns.push_back(c);
  }
  return columns;
}

sheet_cell clients_cell(const row* r) {
  return {r == nullptr || r->clients == 0 ? "-" : with_separators(r->clients)};
}

void add_overview_table(const std::vector<row_refs>& locks, findings& found, layout_parts& to) {
  const auto t = [&to](std::string_view english) { return translated(english, to.in); };
  const std::vector<overview_column> columns = columns_for(locks);
  sheet_table table{.title = "", .columns = {{"", t("lock"), false}}};
  for (const overview_column& c : columns)
    table.columns.push_back(
        {t(c.group), c.head.empty() ? metric_heading(c.metric, to.in) : t(c.head)});
  if (found.has_several_topologies()) {
    table.columns.insert(table.columns.begin() + 1, {"", t("cluster mode"), false});
    table.key_columns = 2;
  }
  for (const row_refs& lock : locks) {
    const row& first = *lock.front();
    std::vector<sheet_cell> cells{found.lock_cell(lock, name_with_options(first))};
    for (const overview_column& c : columns) {
      const row* const r = in_scenario(lock, c.scenario);
      cells.push_back(c.metric.empty() ? clients_cell(r) : found.metric_cell(r, c.metric));
    }
    if (found.has_several_topologies()) cells.insert(cells.begin() + 1, {first.topology});
    table.rows.push_back(std::move(cells));
  }
  found.add_safety_column(locks, table);
  to.tables.add_table(table);

  // Beside a longer name and its marks, the word "clients" does not fit into 80 columns.
  constexpr std::size_t short_name = 21;
  const bool has_long_name = std::ranges::any_of(locks, [](const row_refs& lock) {
    return name_with_options(*lock.front()).size() > short_name;
  });
  std::size_t next = table.key_columns;
  for (const overview_column& c : columns) {
    sheet_column& column = table.columns[next++];
    column.drop_order = c.drop_order;
    if (c.metric == "success_rate") column.covers = success_rates_id;
    if (c.scenario == hot_key_scenario) column.group = t("hot key");
    if (has_long_name && !c.short_head.empty()) column.brief = t(c.short_head);
  }
  add_screen(std::move(table), locks, found, to, failing_success_order);
}

void add_unknown_costs(const row_refs& peaks, layout_parts& to) {
  std::map<std::string, std::vector<std::string>> by_reason;
  for (const row* r : peaks) {
    if (r->server_cpu_unknown && !(*r)["server_cpu"].value)
      by_reason[text_of(*r->server_cpu_unknown, to.in)].push_back(name_with_options(*r));
  }
  for (const auto& [why, locks] : by_reason)
    to.notes.add(
        {sentence_of(msg<"table_cpu_unknown">(joined(locks), why), to.in), text_role::note});
}

sheet_chart overview_chart(const std::vector<row_refs>& locks, const findings& found,
                           bool of_hot_key, language in) {
  sheet_chart chart{
      translated(of_hot_key ? "TPS versus latency on a hot key" : "TPS versus latency", in),
      {translated("peak TPS on many keys", in), unit::rate},
      {translated(of_hot_key ? "p99 latency on one hot key" : "p50 latency with one client", in),
       unit::time}};
  for (const row_refs& lock : locks) {
    chart.series.push_back(found.series(*lock.front()));
    add_throughput_point(in_scenario(lock, peak_scenario),
                         in_scenario(lock, of_hot_key ? hot_key_scenario : latency_scenario),
                         of_hot_key ? "p99" : "p50", chart.series.back());
  }
  return chart;
}

sheet_chart search_chart(const row_refs& peaks, const findings& found, bool of_tps, language in) {
  const figure& f = of_tps ? known_figure("tps") : known_figure("p50");
  sheet_chart chart{
      translated(of_tps ? "TPS versus clients" : "Latency versus clients", in),
      {translated("clients", in), unit::number, {}, axis_kind::logarithmic},
      {translated(of_tps ? "TPS on many keys" : "p50 latency on many keys", in), f.in}};
  for (const row* peak : peaks) {
    chart.series.push_back(found.series(*peak));
    for (const peak_trial& t : peak->trials) {
      const reading& y = of_tps ? t.tps : t.p50;
      if (!t.is_usable || !y.value) continue;
      const std::string clients = text_of(msg<"load_clients">(t.clients), in);
      chart.series.back().points.push_back(
          {static_cast<double>(t.clients), *y.value,
           text_of(msg<"closing_in">(clients, cell_text(f, y)), in)});
    }
  }
  return chart;
}

}  // namespace

void add_overview(const comparison& c, layout_parts& to) {
  std::vector<row_refs> locks = rows_by_lock(c.rows);
  if (c.fastest_first) {
    // A lock reaches at least the rate of one client, whatever its peak run shows.
    std::ranges::stable_sort(locks, std::greater{}, [](const row_refs& lock) {
      const row* const peak = in_scenario(lock, peak_scenario);
      const bool is_bound = peak != nullptr && peak->is_bound(known_figure("tps"));
      const row* const alone = is_bound ? in_scenario(lock, latency_scenario) : nullptr;
      return std::max(coordinate(peak, "tps"), coordinate(alone, "tps"));
    });
  }
  std::ranges::stable_partition(
      locks, [](const row_refs& lock) { return std::ranges::none_of(lock, &row::failed); });
  findings found(c.rows, to);
  to.title = translated("Lock comparison", to.in);
  add_overview_table(locks, found, to);
  found.add_notes(to.notes);
  add_unknown_costs(column_of(locks, peak_scenario), to);
  to.charts = {overview_chart(locks, found, false, to.in),
               overview_chart(locks, found, true, to.in)};
  if (const row_refs peaks = column_of(locks, peak_scenario); has_search(peaks)) {
    for (const bool of_tps : {true, false})
      to.charts.push_back(search_chart(peaks, found, of_tps, to.in));
  }

  found.add_best(column_of(locks, peak_scenario), "tps", msg<"table_peak">(), to);
  found.add_best(column_of(locks, latency_scenario), "p50", msg<"table_latency">(), to);
  found.add_winner(column_of(locks, hot_key_scenario), "p99", msg<"table_hot_key">(), to);
  row_refs even = column_of(locks, hot_key_scenario);
  std::erase_if(even, [&found](const row* r) {
    return !r->valid || found.has_failed(*r) || waits_of(*r) != waits::even;
  });
  found.add_list(even, msg<"table_even">, to);
  found.add_verdicts(to);
}

}  // namespace lockmark::report
