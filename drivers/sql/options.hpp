// Helpers for the options of the locks on MySQL and PostgreSQL.
#pragma once

#include <charconv>
#include <cstddef>
#include <optional>
#include <string_view>

#include "harness/driver.hpp"

namespace lockmark::sql {

inline constexpr connection_support connection_modes{
    .per_client = {},
    .pool = {},
    .shared =
        "a SQL connection runs one statement at a time, and a waiting client would block all the "
        "others; use pool(N)"};

// "250ms" or "30s": above zero, at most a day.
inline std::optional<duration> read_duration(std::string_view text) {
  std::int64_t number = 0;
  const auto [stopped, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  const std::string_view unit = text.substr(static_cast<std::size_t>(stopped - text.data()));
  if (error != std::errc{} || number <= 0 || (unit != "ms" && unit != "s")) return std::nullopt;
  constexpr std::chrono::milliseconds longest = std::chrono::hours{24};
  const std::int64_t unit_ms = unit == "s" ? 1000 : 1;
  if (number > longest.count() / unit_ms) return std::nullopt;
  return std::chrono::milliseconds{number * unit_ms};
}

// The `sweep` option: a duration, or no value for "off". REQUIRES: accepts_sweep().
inline std::optional<duration> read_sweep(std::string_view value) {
  return value == "off" ? std::nullopt : read_duration(value);
}

inline bool accepts_sweep(std::string_view value) {
  return value == "off" || read_duration(value).has_value();
}

}  // namespace lockmark::sql
