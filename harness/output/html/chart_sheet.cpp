#include <cmath>
#include <utility>

#include <fmt/core.h>

#include "harness/output/html/charts.hpp"

namespace lockmark::report::html {
namespace {

// Longer tables are folded. With scripts, which then show the chart, every table is.
constexpr std::size_t most_rows_unfolded = 12;

}  // namespace

json chart_sheet::place(json shown, json drawn) {
  if (shown["rows"].empty()) return {};
  charts_[shown["id"].get<std::string>()] = std::move(drawn);
  shown["short"] = shown["rows"].size() <= most_rows_unfolded;
  return shown;
}

std::string chart_sheet::data() const {
  return safe_json(charts_);
}

std::string safe_json(const json& value) {
  std::string safe;
  for (const char c : value.dump(-1, ' ', true, json::error_handler_t::replace)) {
    safe += c == '<' ? std::string("\\u003c") : std::string(1, c);
  }
  return safe;
}

json numbers_row(std::string name, std::vector<std::string> cells) {
  return {{"name", std::move(name)}, {"cells", std::move(cells)}};
}

json rounded(double value) {
  if (!std::isfinite(value) || value == 0) return 0;
  const double unit = std::pow(10.0, std::floor(std::log10(std::abs(value))) - 3);
  if (unit >= 1) return static_cast<std::int64_t>(std::llround(value / unit) * std::llround(unit));
  // Through text, because value / unit * unit has rounding errors.
  return std::stod(fmt::format("{:.4g}", value));
}

}  // namespace lockmark::report::html
