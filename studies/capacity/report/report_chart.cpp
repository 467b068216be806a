#include "studies/capacity/report/report_chart.hpp"

#include <algorithm>
#include <utility>

#include "studies/capacity/search/objective.hpp"

namespace lockmark::capacity {
namespace {

objective first_objective(const json& study) {
  return *parse_objective(report::shown(element_at(look(study, {"objectives"}), 0)));
}

report::chart_series series_of(const json& search, double q) {
  report::chart_series series{.name = quantile_name(q)};
  for (const json& step : look(search, {"probes"})) {
    const json& per_s = look(step, {"granted_per_s"});
    for (const json& quantile : look(step, {"quantiles_of_last_run"})) {
      const json& s = look(quantile, {"value", "s"});
      if (real_of(look(quantile, {"q"})) != q || !s.is_number()) continue;
      series.points.push_back({.x = real_of(per_s),
                               .y = std::max(1e3, real_of(s) * 1e9),
                               .label = as_time(s) + " at " + as_rate_with_unit(per_s)});
      break;
    }
  }
  return series;
}

}  // namespace

report::sheet_chart latency_chart(std::string title, const json& study) {
  const auto limit_ns = static_cast<double>(first_objective(study).limit_ns);
  return {.title = std::move(title),
          .x = {"grants per second", report::unit::rate, {}, report::axis_kind::linear},
          .y = {"response time", report::unit::time, {}, report::axis_kind::logarithmic},
          .joins_points = false,
          .limit = report::chart_limit{.name = "objective", .y = limit_ns}};
}

report::chart_series objective_series(const json& study, const json& search) {
  return series_of(search, first_objective(study).quantile);
}

report::chart_series median_series(const json& search) {
  return series_of(search, 0.5);
}

}  // namespace lockmark::capacity
