#include "studies/capacity/report/report_pages.hpp"

#include <fmt/format.h>

#include <cmath>
#include <utility>

#include "harness/base/lists.hpp"
#include "harness/base/strings.hpp"
#include "harness/output/provenance.hpp"
#include "harness/output/text/formats.hpp"
#include "harness/output/text/text.hpp"
#include "studies/capacity/report/report_brief.hpp"
#include "studies/capacity/report/report_chart.hpp"
#include "studies/capacity/report/report_summary.hpp"
#include "studies/capacity/report/saved_study.hpp"
#include "studies/capacity/search/objective.hpp"

namespace lockmark::capacity {
namespace {

using report::medium;
using report::sheet_cell;
using report::sheet_table;
using report::text_role;
using cell_list = std::vector<sheet_cell>;

std::string step_result(const saved_step& step) {
  const std::string& saved = step.verdict;
  return (saved == "unclear" ? "undecided" : saved) + (step.overloaded ? ", overloaded" : "") +
         (step.harness_to_blame ? ", load generator lagged" : "");
}

std::string noise_text(const saved_step& step) {
  if (!step.noise) return "-";
  const auto& [lag_s, longest_s, steal] = *step.noise;
  return fmt::format("{}, {}{}", as_time(lag_s), as_time(longest_s),
                     steal ? ", " + as_late_share(steal) : "");
}

void add_model_columns(sheet_table& to) {
  for (const char* name : {"rate", "utilization", "predicted mean wait", "measured", "error",
                           "predicted percentile", "measured", "error"}) {
    to.columns.push_back({"", name});
  }
  to.columns.push_back({"", "run", false});
}

std::string percentile_cell(const saved_percentile& quantile) {
  std::string text = as_quantile_time(quantile.value);
  if (quantile.value.refused || !quantile.value.s) return text;
  return fmt::format("{} ({} to {})", text, as_quantile_time(quantile.low),
                     as_quantile_time(quantile.high));
}

void add_model_cells(const saved_prediction& model, cell_list& to) {
  const saved_percentile& measured = model.measured_quantile;
  to.push_back({as_rate_with_unit(model.rate_per_s)});
  to.push_back({report::shown_number(model.utilisation, 2)});
  to.push_back({as_time(model.predicted_mean_wait_s)});
  to.push_back({with_interval(model.measured_mean_wait_s, as_time)});
  to.push_back({as_error(model.mean_error)});
  to.push_back({quantile_name(measured.q.value_or(0)) + " " + as_time(model.predicted_quantile_s)});
  to.push_back({percentile_cell(measured)});
  to.push_back({as_error(model.quantile_error)});
  to.push_back({model.run});
}

void add_scaling(const saved_scaling& scaling, report::sheet_section& to) {
  std::string text = fmt::format("keys {}, hold {}: {}", scaling.keys, scaling.hold, scaling.says);
  to.add({text, text_role::item}, {medium::text});
  if (const auto& fit = scaling.fit; fit.contention) {
    text += fmt::format(
        ". Coefficients: contention {} ({} to {}), coherence {} ({} to {}). Largest residual: "
        "{:.0f} %",
        as_digits(fit.contention, 3), as_digits(fit.contention_low, 3),
        as_digits(fit.contention_high, 3), as_digits(fit.coherence, 2),
        as_digits(fit.coherence_low, 2), as_digits(fit.coherence_high, 2),
        100 * fit.worst_residual);
  }
  to.add({text + ". Runs: " + joined(scaling.runs), text_role::item}, {medium::pages});
}

report::sheet_column page_column(std::string name, bool is_number, bool is_prose = false) {
  return {.group = "",
          .name = std::move(name),
          .is_number = is_number,
          .is_prose = is_prose,
          .in = medium::pages};
}

// Plain text has the answer and the plan. Only pages have the evidence.
class study_page {
 public:
  // `prefix` comes before the title of each section.
  study_page(const saved_study& study, report::sheet& to, std::string prefix = "")
      : study_(study), to_(to), prefix_(std::move(prefix)) {
    for (const std::string& text : study_.objectives) {
      objectives_.push_back(parse_objective(text).value());
    }
  }

  void add_details() {
    add_sweep();
    add_table("Growth", growth_table(study_), medium::full, false);
    add_plan();
    add_hottest_keys();
    add_basics();
    add_search("Search", study_);
    if (study_.server_search)
      add_search("Search with keys that do not contend", *study_.server_search);
    add_model();
    add_random_arrivals();
    report::sheet_section& scaling =
        to_.add_section(prefix_ + "Scaling with many keys (Universal Scalability Law)", true);
    for (const saved_scaling& one : study_.scaling) add_scaling(one, scaling);
  }

 private:
  std::string runs_text(const saved_figure& figure) const {
    return joined(figure.runs) + (is_from_invalid_run(study_, figure) ? " (INVALID)" : "");
  }

  // Returns null if the table has no rows.
  report::sheet_section* add_table(const std::string& title, sheet_table table,
                                   medium in = medium::pages, bool is_evidence = true) {
    if (table.rows.empty()) return nullptr;
    report::sheet_section& section =
        to_.add_section(prefix_ + title, is_evidence || !prefix_.empty(), in);
    section.add_table(std::move(table));
    return &section;
  }

  void add_hottest_keys() {
    sheet_table table{"", {{"", "key", false}, {"", "requests"}, {"", "share"}}};
    for (const stored::hot_key& key : study_.trace.hottest_keys) {
      table.rows.push_back(
          {{key.name}, {with_separators(key.requests)}, {report::shown_share(key.share)}});
    }
    add_table("Hottest keys", std::move(table), medium::full);
  }

  void add_plan() {
    sheet_table table{
        "",
        {{"", "item", false},
         {.group = "", .name = "value", .is_number = false, .is_prose = true, .in = medium::text},
         page_column("value", false),
         page_column("interval", false),
         page_column("explanation", false, true)}};
    std::vector<std::string> runs;
    for (const saved_plan_line& line : study_.plan) {
      const std::string value = plan_value(line);
      table.rows.push_back({{plan_name(line)},
                            {value + ". " + line.why},
                            {.text = value, .emphasis = value},
                            {line.shown_range},
                            {line.why}});
      if (!line.runs.empty()) runs.push_back(plan_name(line) + ": " + joined(line.runs));
    }
    add_table("Plan", std::move(table), medium::full, false);
    to_.add_section(prefix_ + "Runs that the plan is based on", true, medium::pages)
        .add_all(runs, text_role::line);
  }

  void add_basics() {
    sheet_table table{
        "", {{"", "measurement", false}, {"", "value"}, {"", "95 % interval"}, {"", "run", false}}};
    const auto add = [&](const saved_figure& figure, const char* words, number_format format) {
      if (!figure.value) return;
      table.rows.push_back(
          {{words}, {format(figure.value)}, {low_to_high(figure, format)}, {runs_text(figure)}});
    };
    add(study_.basics.lone_wait_s, "mean latency without contention", as_time);
    add(study_.basics.hold_s, "mean hold time", as_time);
    if (!study_.optimistic) {
      add(study_.basics.handoff_s, "mean hand-off time to another owner", as_time);
      add(study_.basics.service_s, "hold + hand-off", as_time);
    }
    add(study_.basics.bound_per_s, "theoretical limit: keys / (hold + hand-off)",
        as_rate_with_unit);
    add(study_.basics.crowded_per_s, "TPS with demand at 1.5 times the capacity of the keys",
        as_rate_with_unit);
    add(study_.basics.own_keys_per_s, "TPS with one key per client and no hold or think time",
        as_rate_with_unit);
    add_table("Basic measurements", std::move(table));
  }

  void add_search(const char* title, const saved_search& search) {
    sheet_table table{"", {{"", "rate"}, {"", "phase", false}}};
    for (const objective& o : objectives_) {
      table.columns.push_back({"", quantile_name(o.quantile)});
      table.columns.push_back(
          {"", fmt::format("slower than {} ({} allowed)", report::duration_text(o.limit_ns),
                           as_late_share(o.allowed()))});
    }
    for (const char* name : {"TPS", "success rate", "backlog growth", "host noise"})
      table.columns.push_back({"", name});
    table.columns.push_back({"", "result", false});
    for (const saved_step& step : search.probes) {
      cell_list& cells = table.rows.emplace_back();
      cells.push_back({as_rate_with_unit(step.rate_per_s)});
      cells.push_back({step.phase.empty() ? "-" : step.phase});
      for (std::size_t i = 0; i < objectives_.size(); ++i) {
        const auto& quantiles = step.quantiles_of_last_run;
        cells.push_back({i < quantiles.size() ? percentile_cell(quantiles[i]) : "-"});
        const auto late = i < step.late.size() ? step.late[i] : saved_step::late_share{};
        cells.push_back({with_interval({late.share, late.low, late.high}, as_late_share)});
      }
      cells.push_back({as_rate_with_unit(step.granted_per_s)});
      cells.push_back({report::shown_share(step.granted_share)});
      cells.push_back({low_to_high(step.backlog_growth_per_s, as_whole_number) + "/s"});
      cells.push_back({noise_text(step)});
      cells.push_back({step_result(step)});
    }
    report::sheet_section* const section = add_table(title, std::move(table));
    if (section == nullptr) return;
    section->add(
        {fmt::format("The estimate combines all steps, including those that are too short to be "
                     "conclusive alone. The limits shown for slow attempts and backlog growth each "
                     "have a one-sided confidence of {:.1f} %. Percentiles have 95 % confidence "
                     "intervals. Host noise is the load generator's timer lag at the first "
                     "objective's percentile, its longest lag, and the CPU steal time. Run: {}",
                     100 * (1 - search.probes.back().doubt), joined(search.probes.back().runs)),
         text_role::note});
  }

  void add_model() {
    sheet_table table{"", {}};
    add_model_columns(table);
    for (const saved_prediction& model : study_.model)
      add_model_cells(model, table.rows.emplace_back());
    auto* const section =
        add_table("Queue model (M/G/1) compared with measurements", std::move(table));
    if (section == nullptr) return;
    if (study_.fair == true) {
      section->add(
          {"This lock serves its waiters in order, as the model assumes. The error columns "
           "show how far each prediction is above or below the measurement.",
           text_role::note});
      return;
    }
    const std::string unfair = study_.fair ? "This lock does not serve its waiters in order. " : "";
    section->add({unfair +
                      "The model predicts the wait times of a fair lock with the same hold and "
                      "hand-off times. A negative error means that clients waited longer than "
                      "they would with a fair lock.",
                  text_role::note});
  }

  static sheet_table sweep_table() {
    return {"", {{"", "clients"}, {"", "keys", false}, {"", "hold", false}}, 3};
  }

  static cell_list sweep_cells(const saved_cell& cell) {
    return {{std::to_string(cell.clients)}, {cell.keys}, {cell.hold}};
  }

  void add_sweep() {
    sheet_table table = sweep_table();
    table.columns.push_back({"", "TPS"});
    table.columns.push_back(page_column("hold + hand-off", true));
    table.columns.push_back(page_column("theoretical limit", true));
    table.columns.push_back(page_column("run", false));
    for (const saved_cell& cell : study_.sweep) {
      const saved_figure& granted = cell.granted_per_s;
      cell_list& cells = table.rows.emplace_back(sweep_cells(cell));
      cells.push_back({with_interval(granted, as_rate)});
      const number& handoff = cell.handoff_mean_s;
      cells.push_back({as_time(cell.hold_mean_s) + " + " +
                       (handoff.value_or(0) == 0 ? "-" : as_time(handoff))});
      cells.push_back({as_rate(cell.bound_per_s)});
      cells.push_back({runs_text(granted)});
    }
    add_table("Contention sweep (closed loop, no think time)", std::move(table), medium::full,
              false);
  }

  void add_random_arrivals() {
    sheet_table table = sweep_table();
    add_model_columns(table);
    for (const saved_cell& cell : study_.sweep) {
      if (cell.random_arrivals)
        add_model_cells(*cell.random_arrivals, table.rows.emplace_back(sweep_cells(cell)));
    }
    if (auto* const section =
            add_table("Contention sweep with random arrivals", std::move(table))) {
      section->add(
          {"This table compares the queue model with random arrivals at 70 % of the "
           "theoretical limit. That limit assumes that the owner changes at every grant.",
           text_role::note});
    }
  }

  const saved_study& study_;
  report::sheet& to_;
  std::string prefix_;
  std::vector<objective> objectives_;
};

void add_curve(const saved_study& study, report::sheet& to) {
  report::sheet_chart chart = latency_chart("Latency by request rate", study);
  chart.series = {objective_series(study, study), median_series(study)};
  if (chart.series[0].points.empty() && chart.series[1].points.empty()) return;
  if (chart.series[0].points.empty()) {
    chart.title += fmt::format(" (too few grants for {})", chart.series[0].name);
    chart.limit.reset();  // the median would seem to meet it
  }
  if (chart.series[0].name == chart.series[1].name) chart.series.pop_back();
  add_zones(study, to.verdict, chart);
  report::sheet_section& section = to.add_section("", false, medium::full);
  section.add_chart(std::move(chart));
  section.add(
      {"Each point is the slowest step at its rate. A step with too few grants for a percentile "
       "has no point. Rates count as overloaded above the 95 % interval of the lock's limit.",
       text_role::note},
      {medium::html});
}

}  // namespace

void add_details(const saved_study& study, const std::string& prefix, report::sheet& to) {
  study_page(study, to, prefix).add_details();
}

void fill_study(const saved_study& study, report::sheet& to) {
  to.title = "Capacity of " + label_of(study);
  if (!study.has_question()) to.markdown_title = to.title;
  to.starts_with_conclusion = true;
  // The command describes a trace before it starts.
  to.summary_lines = study.trace.rate_per_s ? 15 : 19;
  add_brief_tables(study, to);
  add_conclusion(study, to);
  to.method = {setup_of(study)};
  to.add_method(report::provenance_lines(study.origin));
  add_curve(study, to);
  add_details(study, "", to);
}

}  // namespace lockmark::capacity
