#include "harness/base/numerals.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cmath>

#include "harness/base/strings.hpp"

namespace lockmark {
namespace {

std::string with_decimals(double value, int decimals) {
  return fmt::format("{:.{}f}", value, decimals);
}

// Three digits, but below ten no trailing zeros beyond the first decimal.
std::string three_digits(double value) {
  if (value >= 9.995) return with_decimals(value, value >= 99.95 ? 0 : 1);
  std::string text = with_decimals(value, 2);
  if (text.back() == '0') text.pop_back();
  return text;
}

}  // namespace

numeral duration_numeral(std::int64_t ns) {
  if (ns < 1'000) return {std::to_string(ns), " ns"};
  static constexpr std::array units{" us", " ms", " s"};
  double value = static_cast<double>(ns) / 1e3;
  std::size_t unit = 0;
  for (; unit + 1 < units.size() && value >= 999.5; ++unit) value /= 1e3;
  return {three_digits(value), units[unit]};
}

numeral rough_duration_numeral(double ns) {
  if (ns >= 9.995e8) return {with_decimals(ns / 1e9, 1), " s"};
  return {with_decimals(ns / 1e6, ns >= 1e7 ? 0 : ns >= 1e5 ? 1 : 3), " ms"};
}

numeral rate_numeral(double per_s) {
  if (per_s >= 99.95) return {with_separators(with_decimals(per_s, 0))};
  return {with_decimals(per_s, per_s >= 9.995 ? 1 : per_s >= 1 ? 2 : 3)};
}

numeral share_numeral(double share) {
  if (share == 0 || share == 1) return {share == 0 ? "0" : "100", " %"};
  const double percent = 100 * share;
  if (percent > 0 && percent < 0.01) return {"<0.01", " %", true};
  if (percent > 99.99 && percent < 100) return {">99.99", " %", true};
  return {with_decimals(percent, percent >= 99 && percent < 100 ? 2 : 1), " %"};
}

numeral coverage_numeral(double share) {
  const double percent = share < 1 ? std::min(100 * share, 99.9) : 100;
  const int decimals = percent > 0 ? 2 - static_cast<int>(std::floor(std::log10(percent))) : 0;
  return {with_decimals(percent, decimals), " %"};
}

}  // namespace lockmark
