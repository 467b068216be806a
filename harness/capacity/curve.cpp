#include "harness/capacity/curve.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <nlohmann/json.hpp>

#include "harness/report/text.hpp"

namespace lockmark::capacity {
namespace {

struct curve_point {
  double per_s = 0;
  double ns = 0;
};

// Both series, on a linear throughput axis and a logarithmic latency axis of whole decades.
struct curve {
  std::vector<curve_point> tail;  // the percentile of the first objective
  std::vector<curve_point> median;
  double limit_ns = 0;
  double rate_tick = 1;
  int rate_ticks = 1;
  int lowest_decade = 0;
  int highest_decade = 1;

  // Positions from 0 to 1.
  double x(double per_s) const { return std::min(1.0, per_s / (rate_tick * rate_ticks)); }
  double y(double ns) const {
    return (std::log10(ns) - lowest_decade) / (highest_decade - lowest_decade);
  }
};

void add_point(std::vector<curve_point>& series, double per_s, const stats::quantile_estimate& e) {
  if (e.supported)
    series.push_back({.per_s = per_s, .ns = std::max(1e3, static_cast<double>(e.value.value_ns))});
}

curve curve_of(const findings& r) {
  curve c;
  c.limit_ns = static_cast<double>(r.objectives.front().limit_ns);
  std::vector<const probed*> steps;
  steps.reserve(r.probes.size());
  for (const probed& p : r.probes) steps.push_back(&p);
  std::ranges::stable_sort(steps, {}, [](const probed* p) { return p->what.rate_per_s; });
  double most_per_s = r.rate ? r.rate->high : 1e-3;
  for (const probed* p : steps) {
    add_point(c.tail, p->granted_per_s, p->quantiles.front());
    add_point(c.median, p->granted_per_s, p->quantiles.back());
    most_per_s = std::max(most_per_s, p->granted_per_s);
  }
  double least_ns = c.limit_ns / 2;
  double most_ns = c.limit_ns * 1.5;
  for (const auto* series : {&c.tail, &c.median}) {
    for (const curve_point& p : *series) {
      least_ns = std::min(least_ns, p.ns);
      most_ns = std::max(most_ns, p.ns);
    }
  }
  c.lowest_decade = static_cast<int>(std::floor(std::log10(least_ns)));
  c.highest_decade = static_cast<int>(std::ceil(std::log10(most_ns)));
  const double unit = std::pow(10, std::floor(std::log10(most_per_s / 5)));
  for (const double multiple : {10, 5, 2, 1}) {
    if (most_per_s / (unit * multiple) <= 5) c.rate_tick = unit * multiple;
  }
  c.rate_ticks = static_cast<int>(std::ceil(most_per_s / c.rate_tick));
  return c;
}

std::string decade_label(int decade) {
  if (decade >= 9) return fmt::format("{:g} s", std::pow(10, decade - 9));
  return decade >= 6 ? fmt::format("{:g} ms", std::pow(10, decade - 6))
                     : fmt::format("{:g} us", std::pow(10, decade - 3));
}

std::string rate_label(const curve& c, int tick) {
  return fmt::format("{:.10g}", c.rate_tick * tick);
}

std::size_t cell_at(double position, std::size_t cells) {
  return static_cast<std::size_t>(std::lround(position * static_cast<double>(cells - 1)));
}

}  // namespace

std::vector<std::string> curve_lines(const findings& r, std::size_t width) {
  const curve c = curve_of(r);
  if (c.median.empty()) return {};
  constexpr std::size_t label_width = 8;
  constexpr std::size_t rate_label_width = 8;
  const auto decades = static_cast<std::size_t>(c.highest_decade - c.lowest_decade);
  const std::size_t rows_per_decade = std::max<std::size_t>(2, 12 / decades);
  const std::size_t rows = (decades * rows_per_decade) + 1;
  const std::size_t columns =
      std::clamp<std::size_t>(width, 46, 80) - label_width - rate_label_width;
  std::vector<std::string> grid(rows, std::string(columns, ' '));
  grid[cell_at(c.y(c.limit_ns), rows)].assign(columns, '-');
  if (r.rate) {
    for (std::string& row : grid) row[cell_at(c.x(r.rate->value), columns)] = ':';
  }
  for (const curve_point& p : c.median)
    grid[cell_at(c.y(p.ns), rows)][cell_at(c.x(p.per_s), columns)] = 'o';
  for (const curve_point& p : c.tail)
    grid[cell_at(c.y(p.ns), rows)][cell_at(c.x(p.per_s), columns)] = '*';

  std::vector<std::string> lines;
  for (std::size_t row = rows; row-- > 0;) {
    const std::string label =
        row % rows_per_decade == 0
            ? decade_label(c.lowest_decade + static_cast<int>(row / rows_per_decade))
            : "";
    lines.push_back(fmt::format("{:>6} |{}", label, grid[row]));
  }
  std::string axis(columns, '-');
  std::string labels(columns + rate_label_width, ' ');
  for (int tick = 0; tick <= c.rate_ticks; ++tick) {
    const std::size_t column = cell_at(c.x(c.rate_tick * tick), columns);
    const std::string label = rate_label(c, tick);
    axis[column] = '+';
    labels.replace(column, label.size(), label);
  }
  const std::string indent(label_width, ' ');
  lines.push_back(indent + axis);
  lines.push_back(indent + labels);
  lines.push_back(fmt::format("* {}  o p50  - objective{}",
                              quantile_name(r.objectives.front().quantile),
                              r.rate ? "  : confirmed rate" : ""));
  for (std::string& line : lines) line.erase(line.find_last_not_of(' ') + 1);
  return lines;
}

nlohmann::ordered_json curve_drawing(const findings& r) {
  using nlohmann::ordered_json;
  const curve c = curve_of(r);
  if (c.median.empty()) return nullptr;
  // The plot area within the viewBox of page.mustache.
  const auto x = [&c](double per_s) { return std::lround(70 + (660 * c.x(per_s))); };
  const auto y = [&c](double ns) { return std::lround(320 - (300 * c.y(ns))); };
  const auto dots = [&](const std::vector<curve_point>& series) {
    ordered_json all = ordered_json::array();
    for (const curve_point& p : series) {
      all.push_back({{"x", x(p.per_s)},
                     {"y", y(p.ns)},
                     {"label", fmt::format("{} at {}/s", report::duration_text(std::llround(p.ns)),
                                           report::rate_text(p.per_s))}});
    }
    return all;
  };
  ordered_json drawing{{"tail", dots(c.tail)},
                       {"median", dots(c.median)},
                       {"limit_y", y(c.limit_ns)},
                       {"tail_name", quantile_name(r.objectives.front().quantile)}};
  if (r.rate)
    drawing["band"] = {{"x", x(r.rate->low)}, {"width", x(r.rate->high) - x(r.rate->low)}};
  for (int tick = 0; tick <= c.rate_ticks; ++tick) {
    drawing["x_ticks"].push_back({{"x", x(c.rate_tick * tick)}, {"label", rate_label(c, tick)}});
  }
  for (int decade = c.lowest_decade; decade <= c.highest_decade; ++decade) {
    drawing["y_ticks"].push_back({{"y", y(std::pow(10, decade))}, {"label", decade_label(decade)}});
  }
  return drawing;
}

}  // namespace lockmark::capacity
