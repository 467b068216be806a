#include "harness/output/text/formats.hpp"

#include <fmt/core.h>

#include <cmath>

#include "harness/base/strings.hpp"
#include "harness/output/text/text.hpp"

namespace lockmark::report {

bool is_true(const json& value) {
  return value.is_boolean() && value.get<bool>();
}

std::uint64_t count_of(const json& value) {
  if (!value.is_number_integer() || value < 0) return 0;
  return value.get<std::uint64_t>();
}

double real_of(const json& value) {
  return value.is_number() ? value.get<double>() : 0;
}

std::string shown(const json& value, const char* unknown) {
  if (value.is_null()) return unknown;
  if (value.is_string()) return value.get<std::string>();
  return value.dump(-1, ' ', false, json::error_handler_t::replace);
}

std::string shown_number(const std::optional<double>& value, int decimals) {
  if (!value) return "-";
  const bool shows_as_zero = *value <= 0 && *value > -0.5 * std::pow(10, -decimals);
  return fmt::format("{:.{}f}", shows_as_zero ? 0.0 : *value, decimals);
}

std::string shown_share(const std::optional<double>& value) {
  return value ? share_text(*value) : "-";
}

std::string exposure_text(const std::string& stored) {
  if (stored == "requests that met a hold") return "contended requests";
  if (stored == "commits that met another") return "conflicting commits";
  return stored;
}

std::string name_of_quantile(double q) {
  return fmt::format("p{:.6g}", 100 * q);
}

std::optional<std::string> formatted(const std::string& format, const json& value,
                                     const templates::lookup& get) {
  const auto number = value.is_number() ? std::optional(value.get<double>()) : std::nullopt;
  const auto time = [&value] { return stored::decode<std::optional<time_value>>(value); };
  if (format == "text") return shown(value);
  if (format == "value")
    return value.is_number_integer() ? with_separators(shown(value)) : shown(value, "-");
  if (format == "count") return with_separators(count_of(value));
  if (format == "share") return shown_share(number);
  if (format == "time") return time_text(time());
  if (format == "own_time" || format == "own_median" || format == "own_quantile") {
    const double q = format == "own_median" ? 0.5 : format == "own_time" ? 1 : real_of(get("q"));
    return time_text(time(), is_true(get("bound")) && q >= real_of(get("bound_from")));
  }
  if (format == "s") return shown_number(real_of(value) / 1e9, 1);
  if (format == "seconds") return shown_number(real_of(value) / 1e9, 2);
  if (format == "ms") return number ? shown_number(*number / 1e6, 3) : "-";
  if (format == "quantile") return name_of_quantile(real_of(value));
  if (format.size() == 3 && format[0] == '.') return shown_number(number, format[1] - '0');
  return std::nullopt;
}

}  // namespace lockmark::report
