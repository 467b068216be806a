// A sheet as an HTML page. Charts are SVG with coordinates in percent, so that their text keeps its
// size on a narrow screen.
#include <fmt/format.h>

#include <algorithm>
#include <cmath>

#include "harness/report/html/template.hpp"
#include "harness/report/sheet/sheet.hpp"
#include "harness/report/table/language.hpp"
#include "harness/report/text.hpp"

namespace lockmark::report {

namespace sheet_page {
extern const lockmark::templates::texts templates;
}

namespace {

constexpr std::size_t series_colors = 8;
constexpr std::size_t most_value_columns = 9;  // that fit the width of the page

// Categories are evenly spaced. Numbers are logarithmic if they span more than a factor of ten, and
// otherwise linear from zero.
class axis_scale {
 public:
  axis_scale(const chart_axis& axis, const std::vector<double>& values) : axis_(axis) {
    const auto [least, most] = std::ranges::minmax(values);
    if (!axis.categories.empty()) {
      place_categories();
    } else if (most > 10 * least) {
      place_logarithmic(least, most);
    } else {
      place_linear(most);
    }
  }

  double percent(double value) const {
    return 100 * ((is_logarithmic_ ? std::log10(value) : value) - low_) / (high_ - low_);
  }

  json ticks(bool is_vertical) const {
    json all = json::array();
    for (const double value : ticks_) {
      const double at = is_vertical ? 100 - percent(value) : percent(value);
      all.push_back({{"at", fmt::format("{:.2f}%", at)}, {"label", label(value)}});
    }
    return all;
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

  std::string label(double value) const {
    if (!axis_.categories.empty()) return axis_.categories[static_cast<std::size_t>(value)];
    if (value == 0) return "0";
    if (axis_.in == unit::time) return duration_text(std::llround(value));
    return axis_.in == unit::share ? fmt::format("{:g} %", 100 * value)
                                   : fmt::format("{:g}", value);
  }

  const chart_axis& axis_;
  bool is_logarithmic_ = false;
  double low_ = 0;
  double high_ = 1;
  std::vector<double> ticks_;
};

// Null for a chart without points.
json chart_data(const sheet_chart& chart) {
  std::vector<double> xs;
  std::vector<double> ys;
  for (const chart_series& series : chart.series) {
    for (const chart_point& p : series.points) {
      xs.push_back(p.x);
      ys.push_back(p.y);
    }
  }
  if (xs.empty()) return nullptr;
  const axis_scale x(chart.x, xs);
  const axis_scale y(chart.y, ys);
  json data{{"title", chart.title},      {"x_title", chart.x.title}, {"y_title", chart.y.title},
            {"x_ticks", x.ticks(false)}, {"y_ticks", y.ticks(true)}, {"series", json::array()}};
  for (std::size_t i = 0; i < chart.series.size(); ++i) {
    json points = json::array();
    json segments = json::array();
    for (const chart_point& p : chart.series[i].points) {
      json point{{"x", fmt::format("{:.2f}%", x.percent(p.x))},
                 {"y", fmt::format("{:.2f}%", 100 - y.percent(p.y))},
                 {"label", p.label}};
      if (!points.empty()) segments.push_back({{"from", points.back()}, {"to", point}});
      points.push_back(std::move(point));
    }
    if (points.empty()) continue;
    data["series"].push_back({{"name", chart.series[i].name},
                              {"number", i + 1},
                              {"numbered", chart.series.size() > 2},
                              {"color", i % series_colors + 1},
                              {"points", std::move(points)},
                              {"segments", std::move(segments)}});
  }
  return data;
}

const char* class_of(tone shade) {
  return shade == tone::bad ? "alarm" : shade == tone::doubtful ? "doubt" : "plain";
}

// The key columns and the columns from `first` up to `end`.
json table_part(const sheet_table& table, std::size_t first, std::size_t end) {
  json data{{"caption", first == table.key_columns ? table.title : ""},
            {"heads", json::array()},
            {"rows", json(table.rows.size(), json::object())}};
  for (std::size_t c = 0; c < end; ++c) {
    if (c >= table.key_columns && c < first) continue;
    const sheet_column& column = table.columns[c];
    json cell{{"group", column.group},
              {"name", column.name},
              {"is_number", column.is_number},
              {"is_key", c < table.key_columns}};
    data["heads"].push_back(cell);
    for (std::size_t r = 0; r < table.rows.size(); ++r) {
      cell["text"] = table.rows[r][c].text;
      cell["shade"] = class_of(table.rows[r][c].shade);
      data["rows"][r]["cells"].push_back(cell);
    }
  }
  return data;
}

// Splits each wide table into parts of similar width.
json tables_data(const std::vector<sheet_table>& tables) {
  json all = json::array();
  for (const sheet_table& table : tables) {
    const std::size_t values = table.columns.size() - table.key_columns;
    const std::size_t parts = (values + most_value_columns - 1) / most_value_columns;
    for (std::size_t part = 0; part < parts; ++part) {
      all.push_back(table_part(table, table.key_columns + values * part / parts,
                               table.key_columns + values * (part + 1) / parts));
    }
  }
  return all;
}

}  // namespace

std::string sheet_html(const sheet& s) {
  json data{{"lang", s.in == language::chinese ? "zh" : "en"},
            {"title", s.title},
            {"verdict", s.verdict == tone::bad        ? "bad"
                        : s.verdict == tone::doubtful ? "doubtful"
                                                      : "good"},
            {"conclusion", s.conclusion},
            {"method", s.method},
            {"notes", s.notes},
            {"details_title", translated("All metrics", s.in)},
            {"detail_notes", s.detail_notes},
            {"report_css", html::assets.at("report_css")},
            {"lockmark_version", html::assets.at("lockmark_version")}};
  data["tables"] = tables_data(s.tables);
  data["details"] = tables_data(s.details);
  for (const sheet_chart& chart : s.charts) {
    if (json drawn = chart_data(chart); !drawn.is_null())
      data["charts"].push_back(std::move(drawn));
  }
  const lockmark::templates::kind markup{sheet_page::templates, lockmark::templates::in_markup};
  return lockmark::templates::filled(markup, "sheet", data) + "\n";
}

}  // namespace lockmark::report
