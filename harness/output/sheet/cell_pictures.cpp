// The bars and intervals that a table draws in its cells.
#include <fmt/format.h>

#include <algorithm>
#include <cmath>

#include "harness/output/sheet/parts.hpp"
#include "harness/output/text/formats.hpp"

namespace lockmark::report {
namespace {

// Every interval has the same axis, in tolerances, so that zero and the tolerance line up.
constexpr double best_shown = -3;
constexpr double worst_shown = 5;

// A saved result may contain any number.
double within_cell(double share) {
  return share > 0 ? std::min(share, 1.0) : 0;
}

// A wider margin is always drawn at the same place, and the axis beyond the tolerance is scaled to
// fit.
double interval_position(double tolerances, double margin) {
  constexpr double margin_shown = 3;
  if (tolerances > 1 && margin > 1)
    tolerances = 1 + ((tolerances - 1) * (margin_shown - 1) / (margin - 1));
  return (tolerances - best_shown) / (worst_shown - best_shown);
}

std::string css_percent(double share) {
  return fmt::format("{:.1f}%", 100 * within_cell(share));
}

}  // namespace

json bar_drawing(const cell_bar& bar, double longest) {
  if (!(longest > 0)) return nullptr;
  json data{{"length", css_percent(bar.value / longest)}, {"is_bound", bar.is_lower_bound}};
  if (bar.high > bar.low) {
    data["whisker"] = {{"left", css_percent(bar.low / longest)},
                       {"width", css_percent((bar.high - bar.low) / longest)}};
  }
  return data;
}

json interval_drawing(const cell_interval& interval) {
  const auto at = [&interval](double x) { return interval_position(x, interval.margin); };
  return {{"zero", css_percent(at(0))},
          {"tolerance", css_percent(at(1))},
          {"margin", css_percent(at(interval.margin))},
          {"left", css_percent(at(interval.low))},
          {"width", css_percent(within_cell(at(interval.high)) - within_cell(at(interval.low)))},
          {"estimate", css_percent(at(interval.estimate))},
          {"is_cut_left", at(std::min(interval.low, interval.estimate)) < 0},
          {"is_cut_right", at(std::max(interval.high, interval.estimate)) > 1}};
}

std::string interval_plot(const cell_interval& interval, std::size_t width) {
  if (width == 0) return "";
  const auto at = [&interval](double x) { return interval_position(x, interval.margin); };
  const auto column = [&at, last = static_cast<double>(width - 1)](double tolerances) {
    return static_cast<std::size_t>(std::lround(within_cell(at(tolerances)) * last));
  };
  std::string plot(width, ' ');
  for (std::size_t c = column(interval.low); c <= column(interval.high); ++c) plot[c] = '-';
  plot[column(interval.margin)] = ']';
  plot[column(0)] = '|';
  plot[column(1)] = ':';
  plot[column(interval.estimate)] = 'o';
  if (at(std::min(interval.low, interval.estimate)) < 0) plot.front() = '<';
  if (at(std::max(interval.high, interval.estimate)) > 1) plot.back() = '>';
  return plot;
}

}  // namespace lockmark::report
