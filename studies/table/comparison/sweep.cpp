// The tables and charts of `--sweep`: one line per lock over the values of a job key.
#include <algorithm>

#include "harness/base/messages/catalog_comparison.hpp"
#include "harness/base/messages/catalog_table.hpp"
#include "harness/output/text/text.hpp"
#include "studies/table/comparison/layouts.hpp"
#include "studies/table/rows/columns.hpp"
#include "studies/table/rows/findings.hpp"
#include "studies/table/rows/language.hpp"
#include "studies/table/rows/summary.hpp"

namespace lockmark::report {
namespace {

class sweep_layout {
 public:
  sweep_layout(const comparison& c, layout_parts& to)
      : sweep_(c),
        to_(to),
        locks_(rows_by_lock(c.rows)),
        found_(c.rows, to),
        rows_(refs_to(c.rows)),
        tail_(latency_metric(rows_, "p99")) {}

  void add() {
    to_.title = text_of(msg<"table_sweep_title">(sweep_.sweep_key), to_.in);
    add_screen_table();
    add_metrics();
    add_sweep_verdicts(sweep_, found_, to_);
    const std::size_t verdict_answers = to_.answers.size();
    if (all_write(rows_)) add_changes_of_winner();
    add_best_at(0);
    if (sweep_.sweep_values.size() > 1) add_best_at(sweep_.sweep_values.size() - 1);
    // Which values pass matters more than which lock is fastest.
    if (verdict_answers > 0) to_.answers.resize(verdict_answers);
    found_.add_safety(to_);
  }

 private:
  void add_metrics() {
    // Markdown has some tables even if they show nothing special, and needs notes on them.
    findings in_markdown = found_;
    const auto add = [&](std::string_view metric, std::string_view english,
                         bool is_notable = true) {
      sheet_table table = metric_table(metric, english, in_markdown);
      if (metric == "tps") found_.add_safety_column(locks_, table, medium::markdown);
      to_.tables.add_table(std::move(table), {is_notable ? medium::full : medium::markdown});
      if (is_notable) add_chart(metric, english);
    };
    add("tps", "TPS");
    add(latency_metric(rows_, "p50"), "p50 latency", false);
    add(tail_, "p99 latency");
    if (!has_metric(sweep_.rows, tail_))
      to_.tables.blocks.back().place.in = medium::text | medium::html;
    const auto has_failed_attempts = [](const row& r) {
      return r["success_rate"].value.value_or(1) < 1;
    };
    add("success_rate", "success rate", std::ranges::any_of(sweep_.rows, has_failed_attempts));
    if (has_metric(sweep_.rows, "recovery")) add("recovery", "recovery");
    if (all_write(rows_)) {
      add("retries", "retries");
      add("lost_updates", "lost updates");
    }
    for (const std::string_view cost : notable_costs(rows_)) add(cost, known_figure(cost).words);
    to_.charts.push_back(throughput_versus_latency());
    in_markdown.add_notes(to_.notes, medium::markdown);
    found_.add_notes(to_.notes, medium::text | medium::html);
  }

  // A small sweep has a line for each lock and value. A larger one shows only TPS, or the success
  // rate if the job sets the rate.
  void add_screen_table() {
    findings on_screen = found_;
    constexpr std::size_t most_lines = 12;
    if (sweep_.rows.size() > most_lines && locks_.size() > 1) return add_screen_tps(on_screen);
    row_refs rows;
    for (const row_refs& lock : locks_) {
      for (std::size_t i = 0; i < sweep_.sweep_values.size(); ++i) {
        if (const row* r = row_at(lock, i)) rows.push_back(r);
      }
    }
    add_main_metrics(rows, on_screen, to_);
  }

  void add_screen_tps(findings& found) {
    const std::vector<std::string>& values = sweep_.sweep_values;
    sheet_table table{"", {{"", translated("lock", to_.in), false}}};
    const bool at_rate = std::ranges::all_of(rows_, &row::at_rate);
    const std::string group = text_of(
        (at_rate ? msg<"sweep_success_by"> : msg<"sweep_tps_by">)(sweep_.sweep_key), to_.in);
    for (const std::string& value : values) {
      const bool is_end = value == values.front() || value == values.back();
      table.columns.push_back({.group = group, .name = value, .drop_order = is_end ? 0 : 1});
    }
    for (const row_refs& lock : locks_) {
      std::vector<sheet_cell> cells{found.lock_cell(lock, found.name(*lock.front()))};
      for (std::size_t i = 0; i < values.size(); ++i) {
        cells.push_back(found.metric_cell(row_at(lock, i), at_rate ? "success_rate" : "tps"));
      }
      table.rows.push_back(std::move(cells));
    }
    found.add_safety_column(locks_, table);
    add_screen(std::move(table), locks_, found, to_);
  }

  std::string setting(std::size_t value) const {
    return sweep_.sweep_key + "=" + sweep_.sweep_values[value];
  }

  const row* row_at(const row_refs& lock, std::size_t value) const {
    const auto found = std::ranges::find(lock, setting(value), &row::sweep);
    return found == lock.end() ? nullptr : *found;
  }

  sheet_table metric_table(std::string_view metric, std::string_view english,
                           findings& found) const {
    sheet_table table{translated(english, to_.in), {{"", translated("lock", to_.in), false}}};
    for (const std::string& value : sweep_.sweep_values)
      table.columns.push_back({sweep_.sweep_key, value});
    table.columns.push_back({"", translated("trend", to_.in), false});
    for (const row_refs& lock : locks_) {
      std::vector<sheet_cell> cells{found.lock_cell(lock, found.name(*lock.front()))};
      std::vector<double> heights;
      for (std::size_t i = 0; i < sweep_.sweep_values.size(); ++i) {
        cells.push_back(found.metric_cell(row_at(lock, i), metric));
        heights.insert(heights.end(), 2, coordinate(row_at(lock, i), metric).value_or(0));
      }
      cells.push_back({sparkline(heights)});
      table.rows.push_back(std::move(cells));
    }
    return table;
  }

  // The points have the texts of the table's cells, so `found_` collects the table's notes.
  void add_chart(std::string_view metric, std::string_view english) {
    const sheet_table table = metric_table(metric, english, found_);
    sheet_chart chart{table.title,
                      {sweep_.sweep_key, unit::number, sweep_.sweep_values},
                      {"", known_figure(metric).in}};
    for (std::size_t n = 0; n < locks_.size(); ++n) {
      chart_series& series = chart.series.emplace_back(found_.series(*locks_[n].front()));
      for (std::size_t i = 0; i < sweep_.sweep_values.size(); ++i) {
        const row* const r = row_at(locks_[n], i);
        if (const std::optional<double> y = coordinate(r, metric))
          series.points.push_back(
              {static_cast<double>(i), *y, table.rows[n][i + 1].text, (*r)[metric].censored});
      }
    }
    to_.charts.push_back(std::move(chart));
  }

  sheet_chart throughput_versus_latency() const {
    sheet_chart chart{translated("TPS versus latency", to_.in),
                      {"TPS", unit::rate},
                      {translated("p99 latency", to_.in), unit::time}};
    for (const row_refs& lock : locks_) {
      chart.series.push_back(found_.series(*lock.front()));
      for (std::size_t i = 0; i < sweep_.sweep_values.size(); ++i) {
        add_throughput_point(row_at(lock, i), row_at(lock, i), tail_, chart.series.back());
      }
    }
    return chart;
  }

  row_refs rows_at(std::size_t value) const {
    row_refs rows;
    for (const row_refs& lock : locks_) {
      if (const row* r = row_at(lock, value)) rows.push_back(r);
    }
    return rows;
  }

  void add_best_at(std::size_t value) {
    if (std::ranges::any_of(rows_at(value), &row::at_rate)) {
      found_.add_failures(rows_at(value), setting(value), to_);
    } else {
      found_.add_best(rows_at(value), "tps", msg<"table_throughput_at">(setting(value)), to_);
    }
    found_.add_best(rows_at(value), tail_, msg<"table_wait_at">(setting(value)), to_);
  }

  // A lock wins at a value if its slowest run beats the fastest run of every other lock.
  const row* clear_winner_at(std::size_t value) const {
    const figure& tps = known_figure("tps");
    const row_refs sorted = found_.contenders(rows_at(value), tps);
    if (sorted.size() < 2 || sorted[0]->at_rate) return nullptr;
    const double least = sorted[0]->interval_of(tps).value_or(interval{}).low;
    const auto is_behind = [&](const row* r) {
      return r->interval_of(tps).value_or(interval{0, HUGE_VAL}).high *
                 (r->bound ? r->affected.gain(tps) : 1) <
             least;
    };
    return std::all_of(sorted.begin() + 1, sorted.end(), is_behind) ? sorted[0] : nullptr;
  }

  void add_changes_of_winner() {
    const row* last = nullptr;
    for (std::size_t i = 0; i < sweep_.sweep_values.size() && to_.names_winners; ++i) {
      const row* const winner = clear_winner_at(i);
      if (winner == nullptr) continue;
      if (last != nullptr && found_.name(*last) != found_.name(*winner)) {
        to_.answers.push_back(
            sentence_of(msg<"sweep_winner_changes">(found_.name(*last), found_.name(*winner),
                                                    last->sweep, winner->sweep),
                        to_.in));
        to_.conclusion.push_back(to_.answers.back());
      }
      last = winner;
    }
  }

  const comparison& sweep_;
  layout_parts& to_;
  std::vector<row_refs> locks_;
  findings found_;
  row_refs rows_;
  std::string tail_;  // the metric that is shown as p99
};

}  // namespace

void add_sweep(const comparison& c, layout_parts& to) {
  sweep_layout(c, to).add();
}

}  // namespace lockmark::report
