#include "harness/job/values/quantity.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>
#include <limits>
#include <numeric>
#include <optional>

#include "harness/base/strings.hpp"

namespace lockmark::config {
namespace {

// Wide enough for any 18-digit number times any unit.
using wide = __int128;

struct unit {
  std::string_view name;
  std::int64_t factor;
};

constexpr std::array<unit, 6> time_units{{{"h", 3'600'000'000'000},
                                          {"m", 60'000'000'000},
                                          {"s", 1'000'000'000},
                                          {"ms", 1'000'000},
                                          {"us", 1'000},
                                          {"ns", 1}}};
constexpr std::array<unit, 3> rate_units{
    {{"s", 1'000'000'000}, {"m", 60'000'000'000}, {"h", 3'600'000'000'000}}};

// Spellings that are accepted but never printed. Those of three letters or more also take a plural.
constexpr std::array<unit, 16> time_aliases{{{"d", 86'400'000'000'000},
                                             {"day", 86'400'000'000'000},
                                             {"hr", 3'600'000'000'000},
                                             {"hrs", 3'600'000'000'000},
                                             {"hour", 3'600'000'000'000},
                                             {"min", 60'000'000'000},
                                             {"minute", 60'000'000'000},
                                             {"sec", 1'000'000'000},
                                             {"second", 1'000'000'000},
                                             {"msec", 1'000'000},
                                             {"millisecond", 1'000'000},
                                             {"usec", 1'000},
                                             {"microsecond", 1'000},
                                             {"\u00b5s", 1'000},
                                             {"\u03bcs", 1'000},
                                             {"nanosecond", 1}}};

constexpr int decimals_of_duration = 9;
constexpr int decimals_of_rate = 6;

constexpr std::string_view a_duration =
    "a duration such as 250ms, 1.5s or 2m (units ns, us, ms, s, m, h)";
constexpr std::string_view a_rate = "a rate such as 200/s, 1500/m or 0.5/h";
constexpr std::string_view a_count = "a whole number such as 10000 or 10_000";

bool is_digit(char c) {
  return c >= '0' && c <= '9';
}

template <std::size_t N>
const unit* find_unit(const std::array<unit, N>& units, std::string_view name) {
  const auto* found = std::find_if(
      units.begin(), units.end(), [name](const unit& candidate) { return candidate.name == name; });
  return found == units.end() ? nullptr : found;
}

const unit* find_time_unit(std::string_view name) {
  if (const unit* found = find_unit(time_units, name)) return found;
  if (name.size() > 3 && name.ends_with('s')) name.remove_suffix(1);
  return find_unit(time_aliases, name);
}

// Removes a leading k (thousand) or m (million) and returns its exponent, or 0 if there is none.
int take_multiplier(std::string_view& text) {
  take_prefix(text, " ");
  const int exponent = take_prefix(text, "k") ? 3 : take_prefix(text, "m") ? 6 : 0;
  take_prefix(text, " ");
  return exponent;
}

// The number digits / 10^decimals.
struct decimal {
  std::int64_t digits = 0;
  int decimals = 0;
};

std::int64_t power_of_ten(int exponent) {
  std::int64_t power = 1;
  for (int i = 0; i < exponent; ++i) power *= 10;
  return power;
}

// Removes "12", "12.34" or ".5" from the front of `text`; nothing if it does not begin with such a
// number of at most 18 digits.
std::optional<decimal> take_decimal(std::string_view& text) {
  decimal number;
  int seen = 0;
  bool after_point = false;
  std::size_t i = 0;
  for (; i < text.size(); ++i) {
    const bool point = text[i] == '.' && !after_point;
    if (!point && !is_digit(text[i])) break;
    if (point) {
      after_point = true;
      continue;
    }
    if (++seen > 18) return std::nullopt;
    number.digits = number.digits * 10 + (text[i] - '0');
    if (after_point) ++number.decimals;
  }
  if (i == 0 || text[i - 1] == '.') return std::nullopt;
  while (number.decimals > 0 && number.digits % 10 == 0) {
    number.digits /= 10;
    --number.decimals;
  }
  text.remove_prefix(i);
  return number;
}

// numerator / denominator in decimal notation; nothing if that takes more than `most_decimals`.
std::optional<std::string> exact_decimal(wide numerator, wide denominator, int most_decimals) {
  const auto whole = static_cast<std::int64_t>(numerator / denominator);
  wide rest = numerator % denominator;
  std::string text = std::to_string(whole);
  for (int i = 0; rest != 0; ++i) {
    if (i == most_decimals) return std::nullopt;
    if (i == 0) text += '.';
    rest *= 10;
    text += static_cast<char>('0' + static_cast<int>(rest / denominator));
    rest %= denominator;
  }
  return text;
}

// The period named by the rest of a rate, such as "/s", "per minute" or "rps".
const unit* find_rate_unit(std::string_view rest) {
  if (rest.empty() || rest == "rps" || rest == "qps" || rest == "tps") return &rate_units.front();
  if (!take_prefix(rest, "/") && !take_prefix(rest, "per ")) return nullptr;
  take_prefix(rest, " ");
  const unit* found = find_time_unit(rest);
  if (found == nullptr) return nullptr;
  return std::ranges::count(rate_units, found->factor, &unit::factor) > 0 ? found : nullptr;
}

// "10k" or "1.5m". `rest` is the folded `text`.
std::expected<std::uint64_t, problem> parse_scaled_count(std::string_view rest,
                                                         std::string_view text) {
  const auto number = take_decimal(rest);
  const int exponent = take_multiplier(rest);
  if (!number || !rest.empty() || number->decimals > exponent) return expected(a_count, text);
  const wide value = wide{number->digits} * power_of_ten(exponent - number->decimals);
  if (value > std::numeric_limits<std::uint64_t>::max()) {
    return expected(a_count, text, "is above 18446744073709551615");
  }
  return static_cast<std::uint64_t>(value);
}

}  // namespace

std::string folded(std::string_view text) {
  std::string result;
  while (!text.empty()) {
    if (take_prefix(text, " ") || take_prefix(text, "\t") || take_prefix(text, "\u00a0") ||
        take_prefix(text, "\u202f")) {
      if (!result.empty() && result.back() != ' ') result += ' ';
      continue;
    }
    const char c = text.front();
    result += c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c;
    text.remove_prefix(1);
  }
  if (result.ends_with(' ')) result.pop_back();
  return result;
}

std::expected<duration, problem> parse_duration(std::string_view text) {
  const std::string lower = folded(text);
  if (lower == "0") return duration::zero();
  std::string_view rest = lower;
  take_prefix(rest, "pt");  // ISO 8601, as in Java's PT1M30S
  wide total = 0;
  const unit* previous = nullptr;
  do {
    const auto number = take_decimal(rest);
    if (!number || rest.starts_with('.')) return expected(a_duration, text);
    if (rest.starts_with(',')) return expected(a_duration, text, "has a comma");
    if (rest.empty()) {
      return expected(a_duration, text, previous ? "has no unit at its end" : "has no unit");
    }
    take_prefix(rest, " ");
    const std::string_view name = rest.substr(0, rest.find_first_of("0123456789 "));
    if (name.empty()) return expected(a_duration, text);
    const unit* found = find_time_unit(name);
    if (found == nullptr) {
      return expected(a_duration, text, fmt::format("has an unknown unit {}", in_quotes(name)));
    }
    if (previous != nullptr && found->factor >= previous->factor) {
      return expected(a_duration, text, "must list its units from largest to smallest");
    }
    const wide scaled = wide{number->digits} * found->factor;
    const wide divisor = power_of_ten(number->decimals);
    if (scaled % divisor != 0) return expected(a_duration, text, "is finer than a nanosecond");
    total += scaled / divisor;
    previous = found;
    rest.remove_prefix(name.size());
    take_prefix(rest, " ");
  } while (!rest.empty());
  if (total > longest_duration.count()) return expected(a_duration, text, "is longer than a year");
  return duration{static_cast<std::int64_t>(total)};
}

std::string print_duration(duration value) {
  if (value == duration::zero()) return "0s";
  std::string best;
  for (const unit& candidate : time_units) {
    // "0.5s" is no clearer than "500ms", so only units not larger than the value are tried.
    if (value.count() < candidate.factor) continue;
    const auto text = exact_decimal(value.count(), candidate.factor, decimals_of_duration);
    if (!text) continue;
    const std::string whole = *text + std::string{candidate.name};
    if (best.empty() || whole.size() < best.size()) best = whole;
  }
  return best;
}

std::expected<rate, problem> parse_rate(std::string_view text) {
  const std::string lower = folded(text);
  std::string_view rest = lower;
  const auto number = take_decimal(rest);
  if (!number) return expected(a_rate, text);
  const int exponent = take_multiplier(rest);
  if (exponent == 6 && rest.empty()) {
    return expected(a_rate, text, "could mean millions (M/s) or per minute (/m)");
  }
  const unit* found = find_rate_unit(rest);
  if (!found) return expected(a_rate, text);
  if (number->digits == 0) return expected(a_rate, text, "is not above zero");
  if (number->decimals > decimals_of_rate) {
    return expected(a_rate, text, "has more than six decimals");
  }
  const std::int64_t per = found->factor * power_of_ten(number->decimals);
  if (wide{number->digits} * power_of_ten(exponent) > per) {
    return expected(a_rate, text, "is above 1000000000/s");
  }
  const std::int64_t events = number->digits * power_of_ten(exponent);
  const std::int64_t common = std::gcd(events, per);
  return rate{events / common, duration{per / common}};
}

rate rate_of(double per_second) {
  return parse_rate(fmt::format("{:.6f}/s", std::clamp(per_second, 1e-6, 1e9))).value();
}

std::string print_rate(rate value) {
  std::string best;
  for (const unit& candidate : rate_units) {
    const auto number =
        exact_decimal(wide{value.events} * candidate.factor, value.per.count(), decimals_of_rate);
    if (!number) continue;
    const std::string text = fmt::format("{}/{}", *number, candidate.name);
    if (best.empty() || text.size() < best.size()) best = text;
  }
  return best;
}

std::expected<std::uint64_t, problem> parse_count(std::string_view text) {
  const std::string lower = folded(text);
  if (lower.ends_with('k') || lower.ends_with('m')) return parse_scaled_count(lower, text);
  std::uint64_t value = 0;
  char before = '_';
  for (const char c : lower) {
    if (!is_digit(c) && (c != '_' || before == '_')) return expected(a_count, text);
    before = c;
    if (c == '_') continue;
    const auto digit = static_cast<std::uint64_t>(c - '0');
    if (value > (std::numeric_limits<std::uint64_t>::max() - digit) / 10) {
      return expected(a_count, text, "is above 18446744073709551615");
    }
    value = value * 10 + digit;
  }
  if (before == '_') return expected(a_count, text);
  return value;
}

std::string print_count(std::uint64_t value) {
  return std::to_string(value);
}

std::expected<double, problem> parse_number(std::string_view text) {
  double value = 0;
  const std::string bare = folded(text);
  const auto [end, status] = std::from_chars(bare.data(), bare.data() + bare.size(), value);
  if (status != std::errc{} || end != bare.data() + bare.size() || !std::isfinite(value)) {
    return expected("a number such as 0.5", text);
  }
  return value;
}

std::string print_number(double value) {
  return fmt::format("{}", value);
}

std::expected<bool, problem> parse_bool(std::string_view text) {
  const std::string word = folded(text);
  if (word == "true" || word == "yes" || word == "on" || word == "y") return true;
  if (word == "false" || word == "no" || word == "off" || word == "n") return false;
  return expected("true or false", text);
}

std::string print_bool(bool value) {
  return value ? "true" : "false";
}

}  // namespace lockmark::config
