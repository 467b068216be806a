#include <fmt/core.h>

#include <cmath>
#include <utility>

#include "harness/base/stats/confidence.hpp"
#include "harness/output/html/charts.hpp"
#include "harness/output/text/text.hpp"

namespace lockmark::report::html {
namespace {

constexpr int points_per_nine = 8;

std::vector<curve_point> points_of(const stats::attempts& all) {
  std::vector<curve_point> points;
  const std::int64_t n = all.count();
  if (n == 0) return points;
  for (int k = 0;; ++k) {
    const double x = std::pow(10.0, static_cast<double>(k) / points_per_nine);
    const double q = 1 - 1 / x;
    if (q > 0.5 && !stats::is_supported(q, n)) break;
    const stats::quantile_ns value = all.at_quantile(q);
    if (value.censored) break;
    points.push_back({x, value.value_ns});
  }
  return points;
}

// The harness with a memory lock in place of a server; two quantiles are known.
curve floor_curve(const subject& s) {
  curve c{"load generator overhead (no server)", {}, {}};
  const auto& floor = s.run.harness.floor;
  for (const auto& [q, time] :
       {std::pair(0.5, floor.response_p50_ns), {0.99, floor.response_p99_ns}}) {
    if (!time) continue;
    c.points.push_back({1 / (1 - q), time->ns});
    c.shown[q] = time_text(time);
  }
  return c;
}

json points_json(const std::vector<curve_point>& points) {
  json all = json::array();
  for (const curve_point& p : points) {
    all.push_back(json::array({rounded(p.x), rounded(static_cast<double>(p.ns))}));
  }
  return all;
}

}  // namespace

curve curve_of(std::string name, const stats::attempts& all, bool bound) {
  curve c{std::move(name), points_of(all), {}};
  for (const double q : tabled) {
    if (!stats::is_supported(q, all.count())) continue;
    const stats::quantile_ns value = all.at_quantile(q);
    c.shown[q] = time_text(time_value{value.value_ns, value.censored}, bound);
  }
  return c;
}

curve curve_of_summary(std::string name, const std::vector<stored::quantile>& quantiles,
                       bool bound) {
  curve c{std::move(name), {}, {}};
  for (const stored::quantile& entry : quantiles) {
    if (!(entry.q > 0 && entry.q < 1) || !entry.value_ns) continue;
    const time_value value{entry.value_ns->ns, entry.value_ns->censored, entry.refused};
    c.shown[entry.q] = time_text(value, bound);
    if (!value.censored) c.points.push_back({1 / (1 - entry.q), value.ns});
  }
  return c;
}

json curve_chart(std::string id, const std::vector<curve>& curves, chart_sheet& sheet) {
  json names = json::array(), series = json::array(), rows = json::array();
  for (const curve& c : curves) {
    if (c.points.empty()) continue;
    names.push_back(c.name);
    series.push_back({{"name", c.name}, {"points", points_json(c.points)}});
  }
  for (const double q : tabled) {
    std::vector<std::string> cells;
    bool known = false;
    for (const curve& c : curves) {
      if (c.points.empty()) continue;
      const auto found = c.shown.find(q);
      known = known || found != c.shown.end();
      cells.push_back(found == c.shown.end() ? "-" : found->second);
    }
    if (known) rows.push_back(numbers_row(name_of_quantile(q), std::move(cells)));
  }
  return sheet.place({{"id", std::move(id)}, {"curves", names}, {"rows", rows}},
                     {{"kind", "percentiles"}, {"series", series}});
}

json percentile_chart(const subject& s, chart_sheet& sheet) {
  return curve_chart(s.id + "-percentiles", {s.response, s.service, floor_curve(s), s.timer_lag},
                     sheet);
}

}  // namespace lockmark::report::html
