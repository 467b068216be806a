#include "studies/capacity/report/report_pages.hpp"

#include <fmt/format.h>

#include <cmath>
#include <utility>

#include "harness/base/strings.hpp"
#include "harness/report/provenance.hpp"
#include "harness/report/text/text.hpp"
#include "studies/capacity/report/json_text.hpp"
#include "studies/capacity/report/report_brief.hpp"
#include "studies/capacity/report/report_chart.hpp"
#include "studies/capacity/report/report_summary.hpp"
#include "studies/capacity/search/objective.hpp"

namespace lockmark::capacity {
namespace {

using report::medium;
using report::sheet_cell;
using report::sheet_table;
using report::text_role;
using cell_list = std::vector<sheet_cell>;

std::string as_whole_number(const json& value) {
  // Adding zero turns -0 into 0.
  return value.is_number()
             ? with_separators(fmt::format("{:.0f}", std::round(real_of(value)) + 0.0))
             : "-";
}

std::string step_result(const json& step) {
  const std::string saved = text_at(step, "verdict");
  return (saved == "unclear" ? "undecided" : saved) +
         (is_true(look(step, {"overloaded"})) ? ", overloaded" : "") +
         (is_true(look(step, {"harness_to_blame"})) ? ", load generator lagged" : "");
}

std::string noise_text(const json& step) {
  const json& noise = look(step, {"noise"});
  if (!noise.is_object()) return "-";
  const json& steal = look(noise, {"steal_share"});
  return fmt::format("{}, {}{}", as_time(look(noise, {"timer_lag_s"})),
                     as_time(look(noise, {"longest_lag_s"})),
                     steal.is_number() ? ", " + as_late_share(steal) : "");
}

void add_model_columns(sheet_table& to) {
  for (const char* name : {"rate", "utilization", "predicted mean wait", "measured", "error",
                           "predicted percentile", "measured", "error"}) {
    to.columns.push_back({"", name});
  }
  to.columns.push_back({"", "run", false});
}

std::string percentile_cell(const json& quantile) {
  const json& value = look(quantile, {"value"});
  return is_true(look(value, {"refused"})) ? as_quantile_time(value)
                                           : with_interval(quantile, as_quantile_time);
}

void add_model_cells(const json& model, cell_list& to) {
  const json& measured = look(model, {"measured_quantile"});
  to.push_back({as_rate_with_unit(look(model, {"rate_per_s"}))});
  to.push_back({report::shown_number(look(model, {"utilisation"}), 2)});
  to.push_back({as_time(look(model, {"predicted_mean_wait_s"}))});
  to.push_back({with_interval(look(model, {"measured_mean_wait_s"}), as_time)});
  to.push_back({as_error(look(model, {"mean_error"}))});
  to.push_back({quantile_name(real_of(look(measured, {"q"}))) + " " +
                as_time(look(model, {"predicted_quantile_s"}))});
  to.push_back({percentile_cell(measured)});
  to.push_back({as_error(look(model, {"quantile_error"}))});
  to.push_back({text_at(model, "run")});
}

std::string scaling_text(const json& scaling, bool is_terminal) {
  std::string text = fmt::format("keys {}, hold {}: {}", text_at(scaling, "keys"),
                                 text_at(scaling, "hold"), text_at(scaling, "says"));
  if (is_terminal) return text;
  if (const json& fit = look(scaling, {"fit"}); fit.is_object()) {
    const auto digits = [&fit](const char* name, int n) { return as_digits(look(fit, {name}), n); };
    text += fmt::format(
        ". Coefficients: contention {} ({} to {}), coherence {} ({} to {}). Largest residual: "
        "{:.0f} %",
        digits("contention", 3), digits("contention_low", 3), digits("contention_high", 3),
        digits("coherence", 2), digits("coherence_low", 2), digits("coherence_high", 2),
        100 * real_of(look(fit, {"worst_residual"})));
  }
  return text + ". Runs: " + list_at(scaling, "runs");
}

class study_page {
 public:
  // `prefix` comes before the title of each section.
  study_page(const json& study, report::sheet& to, std::string prefix = "")
      : study_(study),
        to_(to),
        prefix_(std::move(prefix)),
        is_terminal_(to.made_for == medium::terminal) {
    for (const json& text : at("objectives")) {
      objectives_.push_back(*parse_objective(text.get<std::string>()));
    }
  }

  void add_details() {
    add_sweep();
    add_plan();
    add_hottest_keys();
    if (!is_terminal_) {
      add_basics();
      add_search("Search", study_);
      add_search("Search with keys that do not contend", at("server_search"));
      add_model();
    }
    add_random_arrivals();
    report::sheet_section& scaling =
        to_.add_section(prefix_ + "Scaling with many keys (Universal Scalability Law)", true);
    for (const json& one : at("scaling"))
      scaling.add({scaling_text(one, is_terminal_), text_role::item});
  }

 private:
  const json& at(const char* name) const { return look(study_, {name}); }

  std::string runs_text(const json& figure) const {
    return list_at(figure, "runs") + (is_from_invalid_run(study_, figure) ? " (INVALID)" : "");
  }

  // Returns null if the table has no rows.
  report::sheet_section* add_table(const std::string& title, sheet_table table,
                                   bool is_evidence = true) {
    if (table.rows.empty()) return nullptr;
    report::sheet_section& section =
        to_.add_section(prefix_ + title, is_evidence || !prefix_.empty());
    section.add_table(std::move(table));
    return &section;
  }

  void add_hottest_keys() {
    sheet_table table{"", {{"", "key", false}, {"", "requests"}, {"", "share"}}};
    for (const json& key : look(study_, {"trace", "hottest_keys"})) {
      table.rows.push_back({{text_at(key, "name")},
                            {as_whole_number(look(key, {"requests"}))},
                            {report::shown_share(look(key, {"share"}))}});
    }
    add_table("Hottest keys", std::move(table));
  }

  void add_plan() {
    sheet_table table{"", {{"", "item", false}, {"", "value", false, true}}};
    if (!is_terminal_) {
      table.columns.back().is_prose = false;
      table.columns.push_back({"", "interval", false});
      table.columns.push_back({"", "explanation", false, true});
    }
    std::vector<std::string> runs;
    for (const json& line : at("plan")) {
      const std::string value = with_grouped_digits(text_at(line, "value"));
      cell_list& cells = table.rows.emplace_back();
      cells.push_back({plan_name(line)});
      if (is_terminal_) {
        cells.push_back({value + ". " + text_at(line, "why")});
        continue;
      }
      cells.push_back({.text = value, .emphasis = value});
      cells.push_back({with_grouped_digits(text_at(line, "range"))});
      cells.push_back({text_at(line, "why")});
      if (!look(line, {"runs"}).empty())
        runs.push_back(plan_name(line) + ": " + list_at(line, "runs"));
    }
    add_table("Plan", std::move(table), false);
    to_.add_section(prefix_ + "Runs that the plan is based on", true)
        .add_all(runs, text_role::line);
  }

  void add_basics() {
    sheet_table table{
        "", {{"", "measurement", false}, {"", "value"}, {"", "95 % interval"}, {"", "run", false}}};
    const auto add = [&](const char* name, const char* words, number_format format) {
      const json& figure = look(study_, {"basics", name});
      if (!figure.is_object()) return;
      table.rows.push_back({{words},
                            {format(look(figure, {"value"}))},
                            {low_to_high(figure, format)},
                            {runs_text(figure)}});
    };
    add("lone_wait_s", "mean latency without contention", as_time);
    add("hold_s", "mean hold time", as_time);
    if (!is_true(at("optimistic"))) {
      add("handoff_s", "mean hand-off time to another owner", as_time);
      add("service_s", "hold + hand-off", as_time);
    }
    add("bound_per_s", "theoretical limit: keys / (hold + hand-off)", as_rate_with_unit);
    add("crowded_per_s", "TPS with demand at 1.5 times the capacity of the keys",
        as_rate_with_unit);
    add("own_keys_per_s", "TPS with one key per client and no hold or think time",
        as_rate_with_unit);
    add_table("Basic measurements", std::move(table));
  }

  void add_search(const char* title, const json& search) {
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
    const json* last = &study_;
    for (const json& step : look(search, {"probes"})) {
      cell_list& cells = table.rows.emplace_back();
      cells.push_back({as_rate_with_unit(look(step, {"rate_per_s"}))});
      cells.push_back({report::shown(look(step, {"phase"}), "-")});
      for (std::size_t i = 0; i < objectives_.size(); ++i) {
        const json& quantile = element_at(look(step, {"quantiles_of_last_run"}), i);
        cells.push_back({percentile_cell(quantile)});
        cells.push_back(
            {with_interval(element_at(look(step, {"late"}), i), as_late_share, "share")});
      }
      cells.push_back({as_rate_with_unit(look(step, {"granted_per_s"}))});
      cells.push_back({report::shown_share(look(step, {"granted_share"}))});
      cells.push_back({low_to_high(look(step, {"backlog_growth_per_s"}), as_whole_number) + "/s"});
      cells.push_back({noise_text(step)});
      cells.push_back({step_result(step)});
      last = &step;
    }
    report::sheet_section* const section = add_table(title, std::move(table));
    if (section == nullptr) return;
    section->add(
        {fmt::format("The estimate combines all steps, including those that are too short to be "
                     "conclusive alone. The limits shown for slow attempts and backlog growth each "
                     "have a one-sided confidence of {:.1f} %. Percentiles have 95 % confidence "
                     "intervals. Host noise is the load generator's timer lag at the first "
                     "objective's percentile, its longest lag, and the CPU steal time. Run: {}",
                     100 * (1 - real_of(look(*last, {"doubt"}))), list_at(*last, "runs")),
         text_role::note});
  }

  void add_model() {
    sheet_table table{"", {}};
    add_model_columns(table);
    for (const json& model : at("model")) add_model_cells(model, table.rows.emplace_back());
    auto* const section =
        add_table("Queue model (M/G/1) compared with measurements", std::move(table));
    if (section == nullptr) return;
    if (is_true(at("fair"))) {
      section->add(
          {"This lock serves its waiters in order, as the model assumes. The error columns "
           "show how far each prediction is above or below the measurement.",
           text_role::note});
      return;
    }
    const std::string unfair =
        at("fair").is_boolean() ? "This lock does not serve its waiters in order. " : "";
    section->add({unfair +
                      "The model predicts the wait times of a fair lock with the same hold and "
                      "hand-off times. A negative error means that clients waited longer than "
                      "they would with a fair lock.",
                  text_role::note});
  }

  static sheet_table sweep_table() {
    return {"", {{"", "clients"}, {"", "keys", false}, {"", "hold", false}}, 3};
  }

  static cell_list sweep_cells(const json& cell) {
    return {{text_at(cell, "clients")}, {text_at(cell, "keys")}, {text_at(cell, "hold")}};
  }

  void add_sweep() {
    sheet_table table = sweep_table();
    table.columns.push_back({"", "TPS"});
    if (!is_terminal_) {
      table.columns.push_back({"", "hold + hand-off"});
      table.columns.push_back({"", "theoretical limit"});
      table.columns.push_back({"", "run", false});
    }
    for (const json& cell : at("sweep")) {
      const json& granted = look(cell, {"granted_per_s"});
      cell_list& cells = table.rows.emplace_back(sweep_cells(cell));
      cells.push_back({with_interval(granted, as_rate)});
      if (is_terminal_) continue;
      const json& handoff = look(cell, {"handoff_mean_s"});
      cells.push_back({as_time(look(cell, {"hold_mean_s"})) + " + " +
                       (real_of(handoff) == 0 ? "-" : as_time(handoff))});
      cells.push_back({as_rate(look(cell, {"bound_per_s"}))});
      cells.push_back({runs_text(granted)});
    }
    add_table("Contention sweep (closed loop, no think time)", std::move(table), false);
  }

  void add_random_arrivals() {
    if (is_terminal_) return;
    sheet_table table = sweep_table();
    add_model_columns(table);
    for (const json& cell : at("sweep")) {
      const json& model = look(cell, {"random_arrivals"});
      if (model.is_object()) add_model_cells(model, table.rows.emplace_back(sweep_cells(cell)));
    }
    if (auto* const section =
            add_table("Contention sweep with random arrivals", std::move(table))) {
      section->add(
          {"This table compares the queue model with random arrivals at 70 % of the "
           "theoretical limit. That limit assumes that the owner changes at every grant.",
           text_role::note});
    }
  }

  const json& study_;
  report::sheet& to_;
  std::string prefix_;
  bool is_terminal_;  // a terminal gets the answer and the plan, without the evidence
  std::vector<objective> objectives_;
};

void add_curve(const json& study, report::sheet& to) {
  report::sheet_chart chart = latency_chart("Latency by request rate", study);
  chart.series = {objective_series(study, study), median_series(study)};
  if (chart.series[0].points.empty() && chart.series[1].points.empty()) return;
  if (chart.series[0].points.empty()) {
    chart.title += fmt::format(" (too few grants for {})", chart.series[0].name);
    chart.limit.reset();  // the median would seem to meet it
  }
  if (chart.series[0].name == chart.series[1].name) chart.series.pop_back();
  add_zones(study, to.verdict, chart);
  report::sheet_section& section = to.add_section();
  section.add_chart(std::move(chart));
  if (to.made_for != medium::html) return;
  section.add(
      {"Each point is the slowest step at its rate. A step with too few grants for a percentile "
       "has no point. Rates count as overloaded above the 95 % interval of the lock's limit.",
       text_role::note});
}

}  // namespace

void add_details(const json& study, const std::string& prefix, report::sheet& to) {
  study_page(study, to, prefix).add_details();
}

void fill_study(const json& study, report::sheet& to) {
  if (to.is_brief) return fill_brief_study(study, to);
  to.title = "Capacity of " + label_of(study);
  if (verdict_of(study).empty()) to.markdown_title = to.title;
  to.starts_with_conclusion = true;
  text_role role = text_role::headline;
  for (const std::string& sentence : summary_of(study)) {
    const text_role own_role = std::exchange(role, text_role::paragraph);
    if (own_role == text_role::headline && !verdict_of(study).empty()) {
      add_answer(study, sentence, to);
    } else if (to.made_for == medium::html && sentence == workload_of(study)) {
      to.add_section().add({sentence, text_role::note});
    } else {
      to.conclusion.add({sentence, own_role});
    }
  }
  for (const json& note : look(study, {"notes"})) to.conclusion.add({report::shown(note)});
  to.method = {setup_of(study)};
  to.add_method(report::provenance_lines(report::provenance_of_fields(study)));
  add_curve(study, to);
  add_details(study, "", to);
}

}  // namespace lockmark::capacity
