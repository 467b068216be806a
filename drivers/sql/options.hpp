// Helpers for the options of the locks on MySQL and PostgreSQL.
#pragma once

#include <algorithm>
#include <charconv>
#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

#include "harness/api/driver.hpp"
#include "harness/base/strings.hpp"
#include "harness/base/words.hpp"

namespace lockmark::sql {

inline constexpr connection_support connection_modes{
    .per_client = {},
    .pool = {},
    .shared =
        "a SQL connection runs one statement at a time, and a waiting client would block all the "
        "others; use pool(N)"};

inline constexpr lock_option rows_option{
    .name = "rows",
    .values = "existing, on_demand",
    .preset = "existing",
    .help =
        "whether the row of each key exists before the run, or is inserted by the first client "
        "that finds it missing",
    .accepts = [](std::string_view v) { return is_one_of(v, "existing on_demand"); }};

inline constexpr lock_option isolation_option{
    .name = "isolation",
    .values = "server, read_committed, repeatable_read, serializable",
    .preset = "server",
    .help = "the isolation level of the lock's transactions. 'server' keeps the server's default",
    .accepts = [](std::string_view v) {
      return is_one_of(v, "server read_committed repeatable_read serializable");
    }};

// The recorded value of a timeout that each wait sets anew.
inline constexpr const char* set_from_wait = "set from the job's wait";

inline bool has_existing_rows(const option_values& options) {
  const auto given = options.find("rows");
  return given == options.end() || given->second == "existing";
}

// Throws usage_error if the lock does not wait, because an INSERT would.
inline bool creates_rows(const option_values& options) {
  if (has_existing_rows(options)) return false;
  if (options.at("wait") == "yes") return true;
  throw usage_error(
      "options.rows: on_demand needs options.wait=yes, because an INSERT cannot skip a lock");
}

// "read committed"; empty for the server's default.
inline std::string isolation_level(const option_values& options) {
  const auto given = options.find("isolation");
  if (given == options.end() || given->second == "server") return "";
  std::string level = given->second;
  std::ranges::replace(level, '_', ' ');
  return level;
}

// Turns "READ-COMMITTED" and "read committed" into "read_committed".
inline std::string isolation_as_in_jobs(std::string_view level) {
  std::string name = lower_case(level);
  std::ranges::replace_if(name, [](char c) { return c == '-' || c == ' '; }, '_');
  return name;
}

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
