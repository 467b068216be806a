// The bars and intervals that a table draws in its cells.
#include <fmt/format.h>

#include <algorithm>
#include <cmath>

#include "harness/report/formats.hpp"
#include "harness/report/sheet/parts.hpp"

namespace lockmark::report {
namespace {

// Every interval has the same axis, in tolerances, so that zero and the tolerance line up.
constexpr double best_shown = -3;
constexpr double worst_shown = 5;

// A saved result may contain any number.
double within_cell(double share) {
  return share > 0 ? std::min(share, 1.0) : 0;
}

double interval_position(double tolerances) {
  return within_cell((tolerances - best_shown) / (worst_shown - best_shown));
}

std::string css_percent(double share) {
  return fmt::format("{:.1f}%", 100 * within_cell(share));
}

}  // namespace

json bar_drawing(const cell_bar& bar, double longest) {
  if (!(longest > 0)) return nullptr;
  json data{{"length", css_percent(bar.value / longest)}};
  if (bar.high > bar.low) {
    data["whisker"] = {{"left", css_percent(bar.low / longest)},
                       {"width", css_percent((bar.high - bar.low) / longest)}};
  }
  return data;
}

json interval_drawing(const cell_interval& interval) {
  const double low = interval_position(interval.low);
  return {{"zero", css_percent(interval_position(0))},
          {"tolerance", css_percent(interval_position(1))},
          {"left", css_percent(low)},
          {"width", css_percent(interval_position(interval.high) - low)},
          {"estimate", css_percent(interval_position(interval.estimate))},
          {"is_cut_left", std::min(interval.low, interval.estimate) < best_shown},
          {"is_cut_right", std::max(interval.high, interval.estimate) > worst_shown}};
}

std::string interval_plot(const cell_interval& interval, std::size_t width) {
  if (width == 0) return "";
  const auto column = [last = static_cast<double>(width - 1)](double tolerances) {
    return static_cast<std::size_t>(std::lround(interval_position(tolerances) * last));
  };
  std::string plot(width, ' ');
  for (std::size_t c = column(interval.low); c <= column(interval.high); ++c) plot[c] = '-';
  plot[column(0)] = '|';
  plot[column(1)] = ':';
  plot[column(interval.estimate)] = 'o';
  if (std::min(interval.low, interval.estimate) < best_shown) plot.front() = '<';
  if (std::max(interval.high, interval.estimate) > worst_shown) plot.back() = '>';
  return plot;
}

}  // namespace lockmark::report
