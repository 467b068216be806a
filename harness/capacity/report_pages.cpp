#include "harness/capacity/report_pages.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <utility>

#include "harness/base/lists.hpp"
#include "harness/capacity/objective.hpp"
#include "harness/report/formats.hpp"
#include "harness/report/provenance.hpp"
#include "harness/report/text.hpp"

namespace lockmark::capacity {
namespace {

using json = nlohmann::ordered_json;
using report::is_true;
using report::look;
using report::medium;
using report::real_of;
using report::sheet_cell;
using report::sheet_table;
using report::text_role;
using cell_list = std::vector<sheet_cell>;
using number_format = std::string (*)(const json&);

// These functions return "-" for a value that is unknown.

std::string as_time(const json& s) {
  if (!s.is_number()) return "-";
  return report::duration_text(std::llround(std::clamp(real_of(s), 0.0, 1e9) * 1e9));
}

std::string as_rate(const json& per_s) {
  return per_s.is_number() ? report::rate_text(real_of(per_s)) : "-";
}

std::string as_rate_with_unit(const json& per_s) {
  return per_s.is_number() ? as_rate(per_s) + "/s" : "-";
}

// Two digits: most shares are fractions of a percent, and their distance from 1 % matters.
std::string as_late_share(const json& share) {
  if (!share.is_number()) return "-";
  const double percent = 100 * real_of(share);
  return percent < 10 ? fmt::format("{:.2g} %", percent) : fmt::format("{:.0f} %", percent);
}

std::string as_error(const json& share) {
  return share.is_number() ? fmt::format("{:+.0f} %", 100 * real_of(share)) : "-";
}

std::string as_digits(const json& value, int digits) {
  return value.is_number() ? fmt::format("{:.{}g}", real_of(value), digits) : "-";
}

std::string as_quantile_time(const json& time) {
  return (is_true(look(time, {"at_least"})) ? "> " : "") + as_time(look(time, {"s"}));
}

std::string text_at(const json& object, const char* name) {
  return report::shown(look(object, {name}), "");
}

std::string low_to_high(const json& figure, number_format format) {
  return format(look(figure, {"low"})) + " to " + format(look(figure, {"high"}));
}

// "12 ms (11 ms to 14 ms)"
std::string with_interval(const json& figure, number_format format, const char* name = "value") {
  const json& value = look(figure, {name});
  return value.is_null() ? "-" : fmt::format("{} ({})", format(value), low_to_high(figure, format));
}

std::string list_at(const json& object, const char* name, std::string_view between = ", ") {
  return joined(
      look(object, {name}), [](const json& one) { return report::shown(one); }, between);
}

// Scripts look plan lines up by their names in the JSON report, so only the display differs.
std::string plan_name(const json& line) {
  const std::string name = text_at(line, "name");
  if (name == "wanted rate") return "target rate";
  return name == "distance from the edge" ? "headroom" : name;
}

std::string step_result(const json& step) {
  return text_at(step, "verdict") + (is_true(look(step, {"overloaded"})) ? ", overloaded" : "") +
         (is_true(look(step, {"harness_to_blame"})) ? ", load generator lagged" : "");
}

const json& element_at(const json& list, std::size_t index) {
  static const json none;
  return list.is_array() && index < list.size() ? list[index] : none;
}

void add_model_columns(sheet_table& to) {
  for (const char* name : {"rate", "utilization", "predicted mean wait", "measured", "error",
                           "predicted percentile", "measured", "error"}) {
    to.columns.push_back({"", name});
  }
  to.columns.push_back({"", "run", false});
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
  to.push_back({with_interval(measured, as_quantile_time)});
  to.push_back({as_error(look(model, {"quantile_error"}))});
  to.push_back({text_at(model, "run")});
}

std::string scaling_text(const json& scaling, bool is_brief) {
  std::string text = fmt::format("keys {}, hold {}: {}", text_at(scaling, "keys"),
                                 text_at(scaling, "hold"), text_at(scaling, "says"));
  if (is_brief) return text;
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
  study_page(const json& study, report::sheet& to)
      : study_(study), to_(to), is_brief_(to.made_for == medium::terminal) {
    for (const json& text : at("objectives")) {
      objectives_.push_back(*parse_objective(text.get<std::string>()));
    }
  }

  void fill() {
    add_summary();
    add_curve();
    add_hottest_keys();
    add_plan();
    if (!is_brief_) {
      add_basics();
      add_search();
      add_model();
    }
    add_sweep();
    add_random_arrivals();
    report::sheet_section& scaling =
        to_.add_section("Scaling with many keys (Universal Scalability Law)");
    for (const json& one : at("scaling"))
      scaling.add({scaling_text(one, is_brief_), text_role::item});
  }

 private:
  const json& at(const char* name) const { return look(study_, {name}); }

  void add_summary() {
    to_.title =
        fmt::format("Capacity of {} on {}", text_at(study_, "name"), text_at(study_, "topology"));
    to_.markdown_title = to_.title;
    to_.starts_with_conclusion = true;
    to_.verdict =
        at("highest_rate_per_s").is_object() ? report::tone::good : report::tone::doubtful;
    if (at("lock_failure").is_object()) to_.verdict = report::tone::bad;
    text_role role = text_role::headline;
    for (const std::string& sentence : answer_of(study_)) {
      to_.conclusion.add({sentence, std::exchange(role, text_role::paragraph)});
    }
    for (const json& note : at("notes")) to_.conclusion.add({report::shown(note)});
    std::string setup =
        fmt::format("job {} on {}", text_at(study_, "scenario"), text_at(study_, "target"));
    if (real_of(at("clients")) > 0)
      setup += fmt::format(", with {} clients", text_at(study_, "clients"));
    to_.method = {setup};
    to_.add_method(report::provenance_lines(report::provenance_of_fields(study_)));
  }

  void add_curve() {
    if (objectives_.empty()) return;
    report::sheet_chart chart{
        .title = "Latency versus throughput",
        .x = {"grants per second", report::unit::rate, {}, report::axis_kind::linear},
        .y = {"response time", report::unit::time, {}, report::axis_kind::logarithmic},
        .series = {{quantile_name(objectives_.front().quantile)}, {"p50"}},
        .joins_points = false,
        .limit =
            report::chart_limit{"objective", static_cast<double>(objectives_.front().limit_ns)}};
    for (const json& step : at("probes")) {
      const json& per_s = look(step, {"granted_per_s"});
      const auto add = [&per_s](const json& quantile, report::chart_series& series) {
        const json& s = look(quantile, {"value", "s"});
        if (!s.is_number()) return;
        series.points.push_back({real_of(per_s), std::max(1e3, real_of(s) * 1e9),
                                 as_time(s) + " at " + as_rate_with_unit(per_s)});
      };
      const json& quantiles = look(step, {"quantiles_of_last_run"});
      add(element_at(quantiles, 0), chart.series[0]);
      for (const json& quantile : quantiles) {
        if (real_of(look(quantile, {"q"})) == 0.5) add(quantile, chart.series[1]);
      }
    }
    if (chart.series[0].points.empty() && chart.series[1].points.empty()) return;
    const json& rate = at("highest_rate_per_s");
    if (rate.is_object()) {
      chart.band = report::chart_band{"confirmed rate", real_of(look(rate, {"value"})),
                                      real_of(look(rate, {"high"}))};
    }
    report::sheet_section& section = to_.add_section();
    section.add_chart(std::move(chart));
    if (to_.made_for != medium::html) return;
    section.add(
        {"Each point is one step of the search. The shaded band is the 95 % interval of the "
         "limit, and its left edge is the confirmed rate.",
         text_role::note});
  }

  // Returns null if the table has no rows.
  report::sheet_section* add_table(std::string title, sheet_table table) {
    if (table.rows.empty()) return nullptr;
    report::sheet_section& section = to_.add_section(std::move(title));
    section.add_table(std::move(table));
    return &section;
  }

  void add_hottest_keys() {
    sheet_table table{"", {{"", "key", false}, {"", "requests"}, {"", "share"}}};
    for (const json& key : look(study_, {"trace", "hottest_keys"})) {
      table.rows.push_back({{text_at(key, "name")},
                            {text_at(key, "requests")},
                            {report::shown_share(look(key, {"share"}))}});
    }
    add_table("Hottest keys", std::move(table));
  }

  void add_plan() {
    sheet_table table{"", {{"", "item", false}, {"", "value", false, true}}};
    if (!is_brief_) {
      table.columns.back().is_prose = false;
      table.columns.push_back({"", "interval", false});
      table.columns.push_back({"", "explanation", false, true});
    }
    std::vector<std::string> runs;
    for (const json& line : at("plan")) {
      const std::string value = text_at(line, "value");
      cell_list& cells = table.rows.emplace_back();
      cells.push_back({plan_name(line)});
      if (is_brief_) {
        cells.push_back({value + ". " + text_at(line, "why")});
        continue;
      }
      cells.push_back({.text = value, .emphasis = value});
      cells.push_back({text_at(line, "range")});
      cells.push_back({text_at(line, "why")});
      if (!look(line, {"runs"}).empty())
        runs.push_back(plan_name(line) + ": " + list_at(line, "runs"));
    }
    add_table("Plan", std::move(table));
    to_.add_section("Runs that the plan is based on", true).add_all(runs, text_role::line);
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
                            {list_at(figure, "runs")}});
    };
    add("lone_wait_s", "mean acquire time without contention", as_time);
    add("hold_s", "mean hold time", as_time);
    if (!is_true(at("optimistic"))) {
      add("handoff_s", "mean hand-off time to another owner", as_time);
      add("service_s", "hold + hand-off", as_time);
    }
    add("bound_per_s", "theoretical limit: keys / (hold + hand-off)", as_rate_with_unit);
    add("crowded_per_s", "throughput with demand at 1.5 times the capacity of the keys",
        as_rate_with_unit);
    add("own_keys_per_s", "throughput with one key per client and no hold or think time",
        as_rate_with_unit);
    add_table("Basic measurements", std::move(table));
  }

  void add_search() {
    sheet_table table{"", {{"", "rate"}, {"", "phase", false}}};
    for (const objective& o : objectives_) {
      table.columns.push_back({"", quantile_name(o.quantile)});
      table.columns.push_back(
          {"", fmt::format("slower than {} ({} allowed)", report::duration_text(o.limit_ns),
                           as_late_share(o.allowed()))});
    }
    for (const char* name : {"granted", "success", "backlog growth"})
      table.columns.push_back({"", name});
    table.columns.push_back({"", "result", false});
    const json* last = &study_;
    for (const json& step : at("probes")) {
      cell_list& cells = table.rows.emplace_back();
      cells.push_back({as_rate_with_unit(look(step, {"rate_per_s"}))});
      cells.push_back({report::shown(look(step, {"phase"}), "-")});
      for (std::size_t i = 0; i < objectives_.size(); ++i) {
        const json& quantile = element_at(look(step, {"quantiles_of_last_run"}), i);
        cells.push_back({with_interval(quantile, as_quantile_time)});
        cells.push_back(
            {with_interval(element_at(look(step, {"late"}), i), as_late_share, "share")});
      }
      cells.push_back({as_rate_with_unit(look(step, {"granted_per_s"}))});
      cells.push_back({report::shown_share(look(step, {"granted_share"}))});
      const auto two_digits = [](const json& value) { return as_digits(value, 2); };
      cells.push_back({low_to_high(look(step, {"backlog_growth_per_s"}), two_digits) + "/s"});
      cells.push_back({step_result(step)});
      last = &step;
    }
    report::sheet_section* const section = add_table("Search", std::move(table));
    if (section == nullptr) return;
    section->add(
        {fmt::format("The estimate combines all steps, including those that are too short to be "
                     "conclusive alone. The limits shown for slow attempts and backlog growth each "
                     "have a one-sided confidence of {:.1f} %. Percentiles have 95 % confidence "
                     "intervals. Run: {}",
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
    table.columns.push_back({"", "granted/s"});
    if (!is_brief_) {
      table.columns.push_back({"", "hold + hand-off"});
      table.columns.push_back({"", "theoretical limit"});
      table.columns.push_back({"", "run", false});
    }
    for (const json& cell : at("sweep")) {
      const json& granted = look(cell, {"granted_per_s"});
      cell_list& cells = table.rows.emplace_back(sweep_cells(cell));
      cells.push_back({with_interval(granted, as_rate)});
      if (is_brief_) continue;
      const json& handoff = look(cell, {"handoff_mean_s"});
      cells.push_back({as_time(look(cell, {"hold_mean_s"})) + " + " +
                       (real_of(handoff) == 0 ? "-" : as_time(handoff))});
      cells.push_back({as_rate(look(cell, {"bound_per_s"}))});
      cells.push_back({list_at(granted, "runs")});
    }
    add_table("Contention sweep (closed loop, no think time)", std::move(table));
  }

  void add_random_arrivals() {
    if (is_brief_) return;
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
  bool is_brief_;  // a terminal gets the answer and the plan, without the evidence
  std::vector<objective> objectives_;
};

}  // namespace

std::vector<std::string> answer_of(const json& study) {
  const auto at = [&study](const char* name) -> const json& { return look(study, {name}); };
  const std::string name = text_at(study, "name");
  if (at("lock_failure").is_object()) {
    return {fmt::format("{} failed, so it has no capacity to plan with.", name),
            text_at(at("lock_failure"), "message")};
  }
  const std::string objectives = list_at(study, "objectives", " and ");
  const json& rate = at("highest_rate_per_s");
  if (!rate.is_object()) {
    return {fmt::format("No rate has been confirmed for {} with {}.", name, objectives)};
  }
  const bool may_be_higher = is_true(at("nothing_failed")) || is_true(at("limited_by_harness")) ||
                             is_true(at("generator_saturated"));
  std::vector<std::string> lines{fmt::format("{} sustains {}{} with {}.", name,
                                             may_be_higher ? "at least " : "",
                                             as_rate_with_unit(look(rate, {"value"})), objectives)};
  if (const json& trace = at("trace"); trace.is_object()) {
    const double headroom = real_of(look(trace, {"headroom", "value"}));
    lines.push_back(fmt::format(
        "That is {:.{}f} times the traffic in the trace, which has {} from {:.0f} s to {:.0f} s.{}",
        headroom, headroom < 10 ? 2 : 1, as_rate_with_unit(look(trace, {"rate_per_s"})),
        real_of(look(trace, {"from_s"})), real_of(look(trace, {"to_s"})),
        headroom < 1 ? " There is no headroom." : ""));
  }
  if (!is_true(at("nothing_failed"))) {
    const std::string range = low_to_high(rate, as_rate_with_unit);
    const json& estimate = at("estimated_limit_per_s");
    lines.push_back(estimate.is_number() ? fmt::format("The limit is about {} (95 % interval: {}).",
                                                       as_rate_with_unit(estimate), range)
                                         : fmt::format("The limit is in the range of {}.", range));
  }
  if (is_true(at("limited_by_harness"))) {
    lines.emplace_back(
        "The load generator started attempts late, so the lock may sustain a higher rate. Add "
        "cores or use --agents.");
  } else if (const std::string bottleneck = text_at(study, "bottleneck"); !bottleneck.empty()) {
    lines.push_back(fmt::format("Bottleneck at full load: {}.", bottleneck));
  }
  return lines;
}

void fill_study(const json& study, report::sheet& to) {
  study_page(study, to).fill();
}

}  // namespace lockmark::capacity
