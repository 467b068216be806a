#include "harness/output/text/text.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <cmath>

#include "harness/base/strings.hpp"

namespace lockmark::report {
namespace {

// Three digits, but below ten no trailing zeros beyond the first decimal.
std::string three_digits(double value) {
  if (value >= 99.95) return fmt::format("{:.0f}", value);
  if (value >= 9.995) return fmt::format("{:.1f}", value);
  std::string text = fmt::format("{:.2f}", value);
  if (text.back() == '0') text.pop_back();
  return text;
}

}  // namespace

std::string duration_text(std::int64_t ns) {
  if (ns < 1'000) return fmt::format("{} ns", ns);
  static constexpr std::array<const char*, 3> units{"us", "ms", "s"};
  double value = static_cast<double>(ns) / 1e3;
  std::size_t unit = 0;
  for (; unit + 1 < units.size() && value >= 999.5; ++unit) value /= 1e3;
  return fmt::format("{} {}", three_digits(value), units[unit]);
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
  if (per_s >= 99.95) return with_separators(fmt::format("{:.0f}", per_s));
  return fmt::format("{:.{}f}", per_s, per_s >= 9.995 ? 1 : per_s >= 1 ? 2 : 3);
}

std::string share_text(double share) {
  if (share == 0 || share == 1) return share == 0 ? "0 %" : "100 %";
  const double percent = 100 * share;
  if (percent > 0 && percent < 0.01) return "<0.01 %";
  if (percent > 99.99 && percent < 100) return ">99.99 %";
  return fmt::format("{:.{}f} %", percent, percent >= 99 && percent < 100 ? 2 : 1);
}

std::string times_text(double factor) {
  if (factor < 9.95) return fmt::format("{:.1f}", factor);
  return with_separators(fmt::format("{:.0f}", factor));
}

std::string ratio_change_text(double ratio) {
  if (!std::isfinite(ratio) || ratio < 0) return "-";
  if (ratio >= 2) return times_text(ratio) + "x higher";
  if (ratio > 0 && ratio <= 0.5) return times_text(1 / ratio) + "x lower";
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
