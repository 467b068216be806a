// The tables and charts of `--sweep`: one line per lock over the values of a job key.
#include <algorithm>

#include "harness/report/text.hpp"
#include "studies/table/comparison/layouts.hpp"
#include "studies/table/rows/findings.hpp"
#include "studies/table/rows/language.hpp"
#include "studies/table/rows/summary.hpp"

namespace lockmark::report {
namespace {

class sweep_layout {
 public:
  sweep_layout(const comparison& c, layout_parts& to)
      : sweep_(c), to_(to), locks_(rows_by_lock(c.rows)), found_(c.rows, to) {}

  void add() {
    to_.title = text_of({"table_sweep_title", {sweep_.sweep_key}}, to_.in);
    if (to_.is_brief) {
      add_brief_table();
    } else {
      add_metrics();
    }
    found_.add_notes(to_);
    add_sweep_verdicts(sweep_, found_, to_);
    const std::size_t verdict_answers = to_.answers.size();
    add_best_at(0);
    if (sweep_.sweep_values.size() > 1) add_best_at(sweep_.sweep_values.size() - 1);
    // Which values pass matters more than which lock is fastest.
    if (verdict_answers > 0) to_.answers.resize(verdict_answers);
    found_.add_safety(to_);
  }

 private:
  void add_metrics() {
    add_metric("tps", "TPS");
    add_metric("p99", "p99 latency");
    const auto has_failed_attempts = [](const row& r) {
      return r["success_rate"].value.value_or(1) < 1;
    };
    if (std::ranges::any_of(sweep_.rows, has_failed_attempts))
      add_metric("success_rate", "success rate");
    const auto has_fault = [](const row& r) { return r["recovery"].value.has_value(); };
    if (std::ranges::any_of(sweep_.rows, has_fault)) add_metric("recovery", "recovery");
    row_refs rows;
    for (const row& r : sweep_.rows) rows.push_back(&r);
    for (const std::string_view cost : notable_costs(rows))
      add_metric(cost, known_figure(cost).words);
    to_.charts.push_back(throughput_versus_latency());
  }

  // A small sweep has a line for each lock and value. A larger one shows only TPS.
  void add_brief_table() {
    constexpr std::size_t most_lines = 12;
    if (sweep_.rows.size() > most_lines && locks_.size() > 1) {
      add_brief_tps();
      return;
    }
    row_refs rows;
    for (const row_refs& lock : locks_) {
      for (std::size_t i = 0; i < sweep_.sweep_values.size(); ++i) {
        if (const row* r = row_at(lock, i)) rows.push_back(r);
      }
    }
    add_main_metrics(rows, found_, to_);
  }

  void add_brief_tps() {
    const std::vector<std::string>& values = sweep_.sweep_values;
    sheet_table table{"", {{"", translated("lock", to_.in), false}}};
    const std::string group = text_of({"sweep_tps_by", {sweep_.sweep_key}}, to_.in);
    for (const std::string& value : values) {
      const bool is_end = value == values.front() || value == values.back();
      table.columns.push_back({.group = group, .name = value, .drop_order = is_end ? 0 : 1});
    }
    table.columns.push_back({"", translated("safety", to_.in), false});
    for (const row_refs& lock : locks_) {
      std::vector<sheet_cell> cells{found_.lock_cell(lock, found_.name(*lock.front()))};
      for (std::size_t i = 0; i < values.size(); ++i) {
        cells.push_back(found_.metric_cell(row_at(lock, i), "tps"));
      }
      cells.push_back(found_.safety_cell(lock));
      table.rows.push_back(std::move(cells));
    }
    to_.tables.push_back(std::move(table));
    to_.sources = locks_;
  }

  std::string setting(std::size_t value) const {
    return sweep_.sweep_key + "=" + sweep_.sweep_values[value];
  }

  const row* row_at(const row_refs& lock, std::size_t value) const {
    const auto found = std::ranges::find(lock, setting(value), &row::sweep);
    return found == lock.end() ? nullptr : *found;
  }

  void add_metric(std::string_view metric, std::string_view english) {
    const std::string title = translated(english, to_.in);
    sheet_table table{title, {{"", translated("lock", to_.in), false}}};
    for (const std::string& value : sweep_.sweep_values)
      table.columns.push_back({sweep_.sweep_key, value});
    table.columns.push_back({"", translated("trend", to_.in), false});
    sheet_chart chart{title,
                      {sweep_.sweep_key, unit::number, sweep_.sweep_values},
                      {"", known_figure(metric).in}};
    for (const row_refs& lock : locks_) {
      const std::string name = found_.name(*lock.front());
      std::vector<sheet_cell> cells{found_.lock_cell(lock, name)};
      std::vector<double> heights;
      chart.series.push_back(found_.series(*lock.front()));
      for (std::size_t i = 0; i < sweep_.sweep_values.size(); ++i) {
        cells.push_back(found_.metric_cell(row_at(lock, i), metric));
        const double y = coordinate(row_at(lock, i), metric).value_or(0);
        heights.insert(heights.end(), 2, y);
        if (y > 0)
          chart.series.back().points.push_back({static_cast<double>(i), y, cells.back().text});
      }
      cells.push_back({sparkline(heights)});
      table.rows.push_back(std::move(cells));
    }
    to_.tables.push_back(std::move(table));
    to_.charts.push_back(std::move(chart));
  }

  sheet_chart throughput_versus_latency() const {
    sheet_chart chart{translated("TPS versus latency", to_.in),
                      {"TPS", unit::rate},
                      {translated("p99 latency", to_.in), unit::time}};
    for (const row_refs& lock : locks_) {
      chart.series.push_back(found_.series(*lock.front()));
      for (std::size_t i = 0; i < sweep_.sweep_values.size(); ++i) {
        add_throughput_point(row_at(lock, i), row_at(lock, i), "p99", chart.series.back());
      }
    }
    return chart;
  }

  void add_best_at(std::size_t value) {
    row_refs rows;
    for (const row_refs& lock : locks_) {
      if (const row* r = row_at(lock, value)) rows.push_back(r);
    }
    found_.add_best(rows, "tps", {"table_throughput_at", {setting(value)}}, to_);
    found_.add_best(rows, "p99", {"table_wait_at", {setting(value)}}, to_);
  }

  const comparison& sweep_;
  layout_parts& to_;
  std::vector<row_refs> locks_;
  findings found_;
};

}  // namespace

void add_sweep(const comparison& c, layout_parts& to) {
  sweep_layout(c, to).add();
}

}  // namespace lockmark::report
