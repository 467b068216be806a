// Draws a chart as SVG or with characters. SVG coordinates are in percent, so that text keeps its
// size on a narrow screen.
#include <fmt/format.h>

#include <algorithm>
#include <cmath>

#include "harness/base/lists.hpp"
#include "harness/output/sheet/label_layout.hpp"
#include "harness/output/sheet/parts.hpp"
#include "harness/output/sheet/shell.hpp"
#include "harness/output/text/formats.hpp"
#include "harness/output/text/text.hpp"

namespace lockmark::report {
namespace {

constexpr std::size_t series_colors = 8;

// Categories are evenly spaced. An automatic axis is logarithmic if its numbers span more than a
// factor of ten. A linear axis starts at zero.
class axis_scale {
 public:
  axis_scale(const chart_axis& axis, const std::vector<double>& values) : axis_(axis) {
    const auto [least, most] = std::ranges::minmax(values);
    if (!axis.categories.empty()) {
      place_categories();
    } else if (axis.kind == axis_kind::logarithmic ||
               (axis.kind == axis_kind::automatic && most > 10 * least)) {
      place_logarithmic(least, most);
    } else {
      place_linear(most);
    }
  }

  double percent(double value) const {
    return 100 * ((is_logarithmic_ ? std::log10(value) : value) - low_) / (high_ - low_);
  }

  const std::vector<double>& ticks() const { return ticks_; }

  std::string label(double value) const {
    if (!axis_.categories.empty()) return axis_.categories[static_cast<std::size_t>(value)];
    if (value == 0) return "0";
    if (axis_.in == unit::time) return duration_text(std::llround(value));
    if (value >= 1000) return rate_text(value);
    return axis_.in == unit::share ? fmt::format("{:g} %", 100 * value)
                                   : fmt::format("{:g}", value);
  }

 private:
  void place_categories() {
    constexpr std::size_t most_labels = 5;
    const std::size_t count = axis_.categories.size();
    const std::size_t step = (count + most_labels - 1) / most_labels;
    low_ = -0.5;
    high_ = static_cast<double>(count) - 0.5;
    for (std::size_t i = 0; i < count; i += step) ticks_.push_back(static_cast<double>(i));
  }

  void place_logarithmic(double least, double most) {
    constexpr double margin = 0.12;
    is_logarithmic_ = true;
    low_ = std::log10(least) - margin;
    high_ = std::log10(most) + margin;
    for (auto decade = static_cast<int>(std::floor(low_)); decade < high_; ++decade) {
      for (const double multiple : {1, 3}) {
        const double value = multiple * std::pow(10, decade);
        const bool fits = percent(value) >= 0 && percent(value) <= 100;
        if (fits && (multiple == 1 || high_ - low_ < 3)) ticks_.push_back(value);
      }
    }
  }

  void place_linear(double most) {
    constexpr double most_steps = 4;
    const double power = std::pow(10, std::floor(std::log10(most / most_steps)));
    double step = power;
    for (const double multiple : {10, 5, 2}) {
      if (most / (power * multiple) <= most_steps) step = power * multiple;
    }
    high_ = most * 1.1;
    for (int i = 0; i * step <= high_; ++i) ticks_.push_back(i * step);
  }

  const chart_axis& axis_;
  bool is_logarithmic_ = false;
  double low_ = 0;
  double high_ = 1;
  std::vector<double> ticks_;
};

// A saved result may contain any number.
bool can_show(const chart_axis& axis, double value) {
  if (axis.categories.empty()) return value > 1e-12 && value <= 1e18;
  return value >= 0 && value < static_cast<double>(axis.categories.size());
}

// A chart without the parts that its axes cannot show, and the values that they must cover.
struct drawable_chart {
  explicit drawable_chart(sheet_chart whole) : chart(std::move(whole)) {
    for (chart_series& series : chart.series) {
      std::erase_if(series.points, [this](const chart_point& p) {
        return !can_show(chart.x, p.x) || !can_show(chart.y, p.y);
      });
      for (const chart_point& p : series.points) {
        xs.push_back(p.x);
        ys.push_back(p.y);
      }
    }
    if (xs.empty()) return;
    if (chart.limit && can_show(chart.y, chart.limit->y)) {
      ys.push_back(chart.limit->y);
    } else {
      chart.limit.reset();
    }
    std::erase_if(chart.marks, [this](const chart_mark& m) { return !can_show(chart.x, m.x); });
    for (const chart_mark& mark : chart.marks) xs.push_back(mark.x);
  }

  sheet_chart chart;
  std::vector<double> xs;
  std::vector<double> ys;
};

std::string svg_percent(double percent) {
  return fmt::format("{:.2f}%", percent);
}

json svg_ticks(const axis_scale& scale, bool is_vertical) {
  json all = json::array();
  for (const double value : scale.ticks()) {
    const double at = is_vertical ? 100 - scale.percent(value) : scale.percent(value);
    all.push_back({{"at", svg_percent(at)}, {"label", scale.label(value)}});
  }
  return all;
}

json svg_zones(const sheet_chart& chart, const axis_scale& x) {
  constexpr double percent_per_character = 0.8;
  const auto edge = [&x](double at) { return at > 0 ? std::clamp(x.percent(at), 0.0, 100.0) : 0; };
  json all = json::array();
  for (const chart_zone& zone : chart.zones) {
    const double left = edge(zone.low_x);
    const double width = edge(zone.high_x) - left;
    if (width <= 0) continue;
    all.push_back(
        {{"name", zone.name},
         {"has_room", width > percent_per_character * static_cast<double>(zone.name.size())},
         {"shade", box_class(zone.shade)},
         {"x", svg_percent(left)},
         {"middle", svg_percent(left + width / 2)},
         {"width", svg_percent(width)}});
  }
  return all;
}

// Each name gets its own line, on the side of its mark that has more room.
json svg_marks(const sheet_chart& chart, const axis_scale& x) {
  constexpr std::size_t line_height = 16;
  json all = json::array();
  for (const chart_mark& mark : chart.marks) {
    all.push_back({{"name", mark.name},
                   {"at", svg_percent(x.percent(mark.x))},
                   {"y", line_height * (all.size() + 1)},
                   {"is_left", x.percent(mark.x) > 50}});
  }
  return all;
}

std::size_t series_color(const sheet_chart& chart, const chart_series& series) {
  const auto key = [](const chart_series& s) { return s.family.empty() ? s.name : s.family; };
  const auto keys = distinct(chart.series, key);
  const auto index = static_cast<std::size_t>(std::ranges::find(keys, key(series)) - keys.begin());
  return index % series_colors + 1;
}

json svg_series(const sheet_chart& chart, const axis_scale& x, const axis_scale& y) {
  const auto in_plot = [&](const chart_point& p) {
    return plot_position{label_layout::width * x.percent(p.x) / 100,
                         label_layout::height * (100 - y.percent(p.y)) / 100};
  };
  label_layout labels;
  for (const chart_series& series : chart.series) {
    for (const chart_point& p : series.points) labels.add_point(in_plot(p));
  }
  json all = json::array();
  for (const chart_series& series : chart.series) {
    if (series.points.empty()) continue;
    json points = json::array();
    json segments = json::array();
    for (const chart_point& p : series.points) {
      json point{{"x", svg_percent(x.percent(p.x))},
                 {"y", svg_percent(100 - y.percent(p.y))},
                 {"label", p.label},
                 {"is_bound", p.is_lower_bound}};
      if (chart.joins_points && !points.empty()) {
        segments.push_back({{"from", points.back()}, {"to", point}});
      }
      points.push_back(std::move(point));
    }
    const auto offset = labels.place(in_plot(series.points.back()), display_width(series.name));
    all.push_back({{"name", series.name},
                   {"color", series_color(chart, series)},
                   {"last", points.back()},
                   {"dx", std::lround(offset.x)},
                   {"dy", std::lround(offset.y)},
                   {"is_left", offset.x < 0},
                   {"has_leader", offset.y != 0},
                   {"points", points},
                   {"segments", std::move(segments)}});
  }
  return all;
}

std::size_t cell_at(double percent, std::size_t cells) {
  const double share = std::clamp(percent / 100, 0.0, 1.0);
  return static_cast<std::size_t>(std::lround(share * static_cast<double>(cells - 1)));
}

// The axis and the line with its labels.
std::vector<std::string> x_axis_lines(const axis_scale& x, std::size_t columns) {
  std::string axis(columns, '-');
  std::string labels;
  for (const double tick : x.ticks()) {
    const std::size_t column = cell_at(x.percent(tick), columns);
    axis[column] = '+';
    if (!labels.empty() && labels.size() >= column) continue;
    labels.resize(column, ' ');
    labels += terminal_text(x.label(tick));
  }
  return {axis, labels};
}

}  // namespace

json chart_drawing(const sheet_chart& whole) {
  const drawable_chart drawable(whole);
  if (drawable.xs.empty()) return nullptr;
  const sheet_chart& chart = drawable.chart;
  std::vector<double> xs = drawable.xs;
  // Lines over a count end together, so their names need room on the right.
  if (chart.x.in == unit::number && chart.x.kind == axis_kind::logarithmic) {
    const auto [least, most] = std::ranges::minmax(xs);
    xs.push_back(most * std::sqrt(most / least));
  }
  const axis_scale x(chart.x, xs);
  const axis_scale y(chart.y, drawable.ys);
  json data{{"title", chart.title},          {"x_title", chart.x.title},
            {"y_title", chart.y.title},      {"x_ticks", svg_ticks(x, false)},
            {"y_ticks", svg_ticks(y, true)}, {"series", svg_series(chart, x, y)},
            {"zones", svg_zones(chart, x)},  {"marks", svg_marks(chart, x)}};
  if (chart.limit) {
    data["limit"] = {{"name", chart.limit->name},
                     {"at", svg_percent(100 - y.percent(chart.limit->y))}};
  }
  return data;
}

std::string chart_text(const sheet_chart& whole, std::size_t width) {
  constexpr std::size_t rows = 13;
  constexpr std::size_t margin = 9;  // for labels, on each side
  constexpr std::string_view markers = "*o+x#@";
  const drawable_chart drawable(whole);
  if (drawable.xs.empty()) return "";
  const sheet_chart& chart = drawable.chart;
  const axis_scale x(chart.x, drawable.xs);
  const axis_scale y(chart.y, drawable.ys);
  const std::size_t columns = std::clamp<std::size_t>(width, 20, 80) - 2 * margin;
  std::vector<std::string> grid(rows, std::string(columns, ' '));
  std::vector<std::string> legend;
  legend.reserve(chart.series.size());
  for (std::size_t i = 0; i < chart.series.size(); ++i) {
    legend.push_back(fmt::format("{} {}", markers[i % markers.size()], chart.series[i].name));
  }
  if (chart.limit) {
    grid[cell_at(y.percent(chart.limit->y), rows)].assign(columns, '-');
    legend.push_back("- " + chart.limit->name);
  }
  for (const chart_mark& mark : chart.marks) {
    const char symbol = &mark == &chart.marks.front() ? ':' : '!';
    for (std::string& row : grid) row[cell_at(x.percent(mark.x), columns)] = symbol;
    legend.push_back(fmt::format("{} {}", symbol, mark.name));
  }
  // The first series is drawn on top.
  for (std::size_t i = chart.series.size(); i-- > 0;) {
    for (const chart_point& p : chart.series[i].points) {
      grid[cell_at(y.percent(p.y), rows)][cell_at(x.percent(p.x), columns)] =
          markers[i % markers.size()];
    }
  }
  std::vector<std::string> labels(rows);
  for (const double tick : y.ticks()) labels[cell_at(y.percent(tick), rows)] = y.label(tick);
  std::string text;
  const auto add = [&](const std::string& line) {
    text += leading_columns(line.substr(0, line.find_last_not_of(' ') + 1), width);
    text += '\n';
  };
  for (std::size_t r = rows; r-- > 0;) add(fmt::format("{:>7} |{}", labels[r], grid[r]));
  for (const std::string& line : x_axis_lines(x, columns)) add(std::string(margin, ' ') + line);
  for (const std::string& line : terminal_lines(joined(legend, {}, "  "), width)) add(line);
  return text;
}

}  // namespace lockmark::report
