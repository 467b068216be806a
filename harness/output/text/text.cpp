#include "harness/output/text/text.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <cmath>

#include "harness/base/numerals.hpp"
#include "harness/base/strings.hpp"

namespace lockmark::report {

std::string duration_text(std::int64_t ns) {
  return duration_numeral(ns).text();
}

std::string time_text(const std::optional<time_value>& t, bool bound) {
  if (!t) return "-";
  if (t->refused) return "refused";
  return fmt::format("{}{}", t->censored ? "> " : bound ? "<= " : "", duration_text(t->ns));
}

std::string ns_text(const std::optional<double>& ns) {
  return ns ? duration_text(static_cast<std::int64_t>(std::clamp(*ns, -9e18, 9e18))) : "-";
}

std::string rate_text(double per_s) {
  return rate_numeral(per_s).text();
}

std::string rate_text(double per_s, digit_form form) {
  if (form == digit_form::plain && per_s >= 100) return fmt::format("{:.0f}", per_s);
  return rate_text(per_s);
}

std::string count_text(std::uint64_t count, digit_form form) {
  return form == digit_form::plain ? std::to_string(count) : with_separators(count);
}

std::string share_text(double share) {
  return share_numeral(share).text();
}

std::string times_text(double factor) {
  if (factor < 9.95) return fmt::format("{:.1f}", factor);
  return with_separators(fmt::format("{:.0f}", factor));
}

std::optional<double> large_change_factor(double ratio) {
  if (!std::isfinite(ratio) || ratio <= 0 || (ratio > 0.5 && ratio < 2)) return std::nullopt;
  return std::max(ratio, 1 / ratio);
}

std::string ratio_change_text(double ratio) {
  if (!std::isfinite(ratio) || ratio < 0) return "-";
  if (const std::optional<double> factor = large_change_factor(ratio))
    return times_text(*factor) + (ratio > 1 ? "x higher" : "x lower");
  const double percent = 100 * (ratio - 1);
  if (std::abs(percent) < 0.05) return "0 %";
  return fmt::format("{:+.{}f} %", percent, std::abs(percent) < 9.95 ? 1 : 0);
}

std::string headline_of(std::string_view error) {
  const std::vector<std::string_view> lines = split(error, '\n');
  if (lines.size() < 2) return std::string(error);
  return fmt::format("{} {}", lines[0], trimmed(lines[1]));
}

std::string csv_cell(const nlohmann::ordered_json& value) {
  if (value.is_null()) return "";
  // A number stays a number, even if it is negative.
  if (value.is_primitive() && !value.is_string()) return value.dump();
  return csv_text(value.is_string() ? value.get<std::string>() : value.dump());
}

std::string sparkline(const std::vector<double>& values) {
  static constexpr std::array blocks{" ", "▁", "▂", "▃", "▄", "▅", "▆", "▇", "█"};
  std::string line;
  for (const double value : values) {
    const double share = value > 0 ? value / std::ranges::max(values) : 0;
    line += blocks.at(static_cast<std::size_t>(std::ceil(share * (blocks.size() - 1))));
  }
  return line;
}

}  // namespace lockmark::report
