#include "studies/capacity/report/report_chart.hpp"

#include <algorithm>
#include <cmath>
#include <utility>

#include "harness/report/verdict_view.hpp"
#include "studies/capacity/search/objective.hpp"

namespace lockmark::capacity {
namespace {

objective first_objective(const json& study) {
  return *parse_objective(report::shown(element_at(look(study, {"objectives"}), 0)));
}

report::chart_series series_of(const json& search, double q) {
  report::chart_series series{.name = quantile_name(q)};
  for (const json& step : look(search, {"probes"})) {
    const json& per_s = look(step, {"rate_per_s"});
    for (const json& quantile : look(step, {"quantiles_of_last_run"})) {
      const json& s = look(quantile, {"value", "s"});
      if (real_of(look(quantile, {"q"})) != q || !s.is_number()) continue;
      if (report::is_true(look(quantile, {"value", "refused"}))) continue;
      series.points.push_back({.x = real_of(per_s),
                               .y = std::max(1e3, real_of(s) * 1e9),
                               .label = as_quantile_time(look(quantile, {"value"})) + " at " +
                                        as_rate_with_unit(per_s)});
      break;
    }
  }
  std::ranges::sort(series.points, {},
                    [](const report::chart_point& p) { return std::pair(p.x, -p.y); });
  const auto repeated = std::ranges::unique(series.points, {}, &report::chart_point::x);
  series.points.erase(repeated.begin(), repeated.end());
  return series;
}

}  // namespace

report::sheet_chart latency_chart(std::string title, const json& study) {
  const auto limit_ns = static_cast<double>(first_objective(study).limit_ns);
  report::sheet_chart chart{
      .title = std::move(title),
      .x = {"requests per second", report::unit::rate},
      .y = {"latency", report::unit::time, {}, report::axis_kind::logarithmic},
      .limit = report::chart_limit{.name = print_objective(first_objective(study)), .y = limit_ns}};
  if (const json& wanted = look(study, {"wanted_per_s"}); wanted.is_number()) {
    chart.marks.push_back({"wanted " + as_rate_with_unit(wanted), real_of(wanted)});
  }
  return chart;
}

void add_zones(const json& study, const verdicts::verdict& v, report::sheet_chart& to) {
  using report::tone;
  const json& sustained = look(study, {"highest_rate_per_s", "value"});
  const json& limit = look(study, {"limit_per_s", "high"});
  if (look(study, {"lock_failure"}).is_object() || (sustained.is_null() && limit.is_null())) return;
  const json& answer = look(study, {"answer"});
  // A hot key or a burst can rule out a rate that the search sustained.
  const bool is_overruled = answer.is_object() && text_at(answer, "verdict") != "YES" &&
                            real_of(look(study, {"wanted_per_s"})) <= real_of(sustained);
  const double safe_end = is_overruled ? 0 : real_of(sustained);
  const bool is_limit_known = limit.is_number() && !is_true(look(study, {"limited_by_harness"})) &&
                              !is_true(look(study, {"generator_saturated"})) &&
                              text_at(answer, "cause") != "warm_up" &&
                              text_at(answer, "cause") != "failures";
  const double uncertain_end = is_limit_known ? std::max(safe_end, real_of(limit)) : HUGE_VAL;
  to.zones = {{"safe", 0, safe_end, v.is_green() ? report::tone_of(v) : tone::plain},
              {"uncertain", safe_end, uncertain_end, tone::doubtful},
              {"overloaded", uncertain_end, HUGE_VAL, tone::bad}};
  if (safe_end > 0) to.marks.push_back({"sustained " + as_rate_with_unit(sustained), safe_end});
}

report::chart_series objective_series(const json& study, const json& search) {
  return series_of(search, first_objective(study).quantile);
}

report::chart_series median_series(const json& search) {
  return series_of(search, 0.5);
}

}  // namespace lockmark::capacity
