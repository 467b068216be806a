#include "harness/job/values/key_choice.hpp"

#include <fmt/format.h>

#include "harness/job/values/call.hpp"
#include "harness/job/values/load_limits.hpp"
#include "harness/job/values/quantity.hpp"

namespace lockmark::config {
namespace {

std::expected<std::uint64_t, problem> parse_keys(std::string_view text) {
  const auto keys = parse_count(text);
  if (!keys) return keys.error();
  if (*keys < 1 || *keys > max_keys) {
    return expected(fmt::format("1 to {} keys", max_keys), text);
  }
  return keys;
}

// "0.1" or "10%".
std::expected<double, problem> parse_fraction(std::string_view text) {
  constexpr std::string_view what = "a fraction from 0 to 1 or a percentage";
  std::string number(text);
  if (number.ends_with('%')) {
    number.pop_back();
    if (number.ends_with(' ')) number.pop_back();
    number += "e-2";  // a division by 100 would add a rounding error
  }
  const auto fraction = parse_number(number);
  if (!fraction || *fraction < 0 || *fraction > 1) return expected(what, text);
  return fraction;
}

std::string percentage(double fraction) {
  std::string number = fmt::format("{:.6f}", 100 * fraction);
  number.erase(number.find_last_not_of('0') + 1);
  if (number.ends_with('.')) number.pop_back();
  return fmt::format("{}%", number);
}

std::expected<key_choice, problem> parse_zipf(const call& split, std::uint64_t keys) {
  const auto exponent = parse_number(split.arguments[1]);
  if (!exponent) return exponent.error();
  if (*exponent <= 0 || *exponent > 10) {
    return expected("an exponent above 0 and at most 10", split.arguments[1]);
  }
  return key_choice{key_choice::shape::zipf, keys, *exponent, 0, 0};
}

// A whole number above 0 counts the hot keys.
std::expected<key_choice, problem> parse_hotspot(const call& split, std::uint64_t keys) {
  const auto hot_share = parse_fraction(split.arguments[2]);
  if (!hot_share) return hot_share.error();
  const auto count = parse_count(split.arguments[1]);
  if (count && *count >= 1 && *count <= keys) {
    return key_choice{.kind = key_choice::shape::hotspot,
                      .keys = keys,
                      .hot_keys = static_cast<double>(*count) / static_cast<double>(keys),
                      .hot_share = std::round(*hot_share * 1e8) / 1e8,
                      .hot_keys_as_count = true};
  }
  const auto hot_keys = parse_fraction(split.arguments[1]);
  if (!hot_keys) {
    return expected(
        fmt::format("a number of hot keys up to {}, a fraction from 0 to 1 or a percentage", keys),
        split.arguments[1]);
  }
  return key_choice{key_choice::shape::hotspot, keys, 0, *hot_keys, *hot_share};
}

}  // namespace

// At least one key is hot; otherwise the hot share of the attempts would have no key.
std::uint64_t key_choice::hot_count() const {
  const double hot = std::round(hot_keys * static_cast<double>(keys));
  return std::clamp<std::uint64_t>(static_cast<std::uint64_t>(hot), 1, keys);
}

std::expected<key_choice, problem> parse_key_choice(std::string_view text) {
  const auto split = split_call(text);
  if (!split) return expected(key_choice::forms, text);
  if (split->is("one", 0)) return key_choice{};
  if (split->is("own", 0)) return key_choice{.kind = key_choice::shape::own};
  if (split->is("unique", 0))
    return key_choice{.kind = key_choice::shape::unique, .keys = max_keys};
  if (parse_count(text)) {
    return expected(key_choice::forms, text,
                    fmt::format("needs a distribution: uniform({})", text));
  }
  const bool is_zipf = split->is("zipf", 2);
  const bool is_hotspot = split->is("hotspot", 3);
  if (!is_zipf && !is_hotspot && !split->is("uniform", 1)) return expected(key_choice::forms, text);
  const auto keys = parse_keys(split->arguments[0]);
  if (!keys) return keys.error();
  if (is_zipf) return parse_zipf(*split, *keys);
  if (is_hotspot) return parse_hotspot(*split, *keys);
  return key_choice{key_choice::shape::uniform, *keys, 0, 0, 0};
}

std::string print_key_choice(const key_choice& value) {
  switch (value.kind) {
    case key_choice::shape::one: break;
    case key_choice::shape::own: return "own";
    case key_choice::shape::unique: return "unique";
    case key_choice::shape::uniform: return fmt::format("uniform({})", value.keys);
    case key_choice::shape::zipf: return fmt::format("zipf({}, {})", value.keys, value.exponent);
    case key_choice::shape::hotspot:
      if (value.hot_keys_as_count) {
        return fmt::format("hotspot({}, {}, {})", value.keys, value.hot_count(),
                           percentage(value.hot_share));
      }
      if (value.hot_keys == 1)
        return fmt::format("hotspot({}, 100%, {})", value.keys, value.hot_share);
      return fmt::format("hotspot({}, {}, {})", value.keys, value.hot_keys, value.hot_share);
  }
  return "one";
}

zipf_sampler::zipf_sampler(std::uint64_t n, double exponent)
    : exponent_(exponent),
      last_(static_cast<double>(n)),
      area_first_(area_below(1.5) - 1.0),
      area_last_(area_below(last_ + 0.5)),
      sure_(2.0 - inverse_area(area_below(2.5) - weight(2.0))) {}

double zipf_sampler::weight(double x) const {
  return std::exp(-exponent_ * std::log(x));
}

// expm1 and log1p keep the digits that (x^(1-s) - 1) / (1-s) loses near s = 1, where the integral
// is the logarithm.
double zipf_sampler::area_below(double x) const {
  const double power = (1.0 - exponent_) * std::log(x);
  return power == 0 ? std::log(x) : std::expm1(power) / (1.0 - exponent_);
}

double zipf_sampler::inverse_area(double area) const {
  const double grown = (1.0 - exponent_) * area;
  // Rounding may step outside the domain of the logarithm, next to x = 0.
  if (grown <= -1.0) return 0.0;
  return grown == 0 ? std::exp(area) : std::exp(std::log1p(grown) / (1.0 - exponent_));
}

key_sampler::key_sampler(const key_choice& choice, std::uint64_t clients)
    : choice_(choice),
      keys_(choice.count(clients)),
      hot_(choice.hot_count()),
      zipf_(keys_, choice.kind == key_choice::shape::zipf ? choice.exponent : 1.0) {}

}  // namespace lockmark::config
