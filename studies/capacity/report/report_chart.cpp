#include "studies/capacity/report/report_chart.hpp"

#include <algorithm>
#include <cmath>
#include <utility>

#include "harness/output/verdict_view.hpp"
#include "studies/capacity/search/objective.hpp"

namespace lockmark::capacity {
namespace {

objective first_objective(const saved_study& study) {
  return parse_objective(study.objectives.front()).value();
}

report::chart_series series_of(const saved_search& search, double q) {
  report::chart_series series{.name = quantile_name(q)};
  for (const saved_step& step : search.probes) {
    const number& per_s = step.rate_per_s;
    for (const saved_percentile& quantile : step.quantiles_of_last_run) {
      const number& s = quantile.value.s;
      if (quantile.q != q || !s || quantile.value.refused) continue;
      series.points.push_back(
          {.x = per_s.value_or(0),
           .y = std::max(1e3, s.value_or(0) * 1e9),
           .label = as_quantile_time(quantile.value) + " at " + as_rate_with_unit(per_s)});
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

report::sheet_chart latency_chart(std::string title, const saved_study& study) {
  const auto limit_ns = static_cast<double>(first_objective(study).limit_ns);
  report::sheet_chart chart{
      .title = std::move(title),
      .x = {"requests per second", report::unit::rate},
      .y = {"latency", report::unit::time, {}, report::axis_kind::logarithmic},
      .limit = report::chart_limit{.name = print_objective(first_objective(study)), .y = limit_ns}};
  if (const number& wanted = study.wanted_per_s; wanted) {
    chart.marks.push_back({"wanted " + as_rate_with_unit(wanted), wanted.value_or(0)});
  }
  return chart;
}

void add_zones(const saved_study& study, const verdicts::verdict& v, report::sheet_chart& to) {
  using report::tone;
  const number& sustained = study.confirmed_per_s();
  const number& limit = study.limit_per_s.high;
  if (study.has_lock_failed() || (!sustained && !limit)) return;
  const saved_answer& answer = study.answer;
  // A hot key or a burst can rule out a rate that the search sustained.
  const bool is_overruled = study.has_question() && answer.verdict != "YES" &&
                            study.wanted_per_s.value_or(0) <= sustained.value_or(0);
  const double safe_end = is_overruled ? 0 : sustained.value_or(0);
  const bool is_limit_known = limit && !study.limited_by_harness && !study.generator_saturated &&
                              answer.cause != "warm_up" && answer.cause != "failures";
  const double uncertain_end = is_limit_known ? std::max(safe_end, limit.value_or(0)) : HUGE_VAL;
  to.zones = {{"safe", 0, safe_end, v.is_green() ? report::tone_of(v) : tone::plain},
              {"uncertain", safe_end, uncertain_end, tone::doubtful},
              {"overloaded", uncertain_end, HUGE_VAL, tone::bad}};
  if (safe_end > 0) to.marks.push_back({"sustained " + as_rate_with_unit(sustained), safe_end});
}

report::chart_series objective_series(const saved_study& study, const saved_search& search) {
  return series_of(search, first_objective(study).quantile);
}

report::chart_series median_series(const saved_search& search) {
  return series_of(search, 0.5);
}

}  // namespace lockmark::capacity
