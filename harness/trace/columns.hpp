// Recognizes the time, key and hold columns of a trace by their names.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "harness/time/clock.hpp"

namespace lockmark::trace {

struct column {
  std::size_t index = 0;
  std::optional<duration> unit;  // as in "hold_ms" or "Duration (s)"
};

struct columns {
  std::optional<column> time;
  std::optional<column> key;
  std::optional<column> hold;
  std::string ambiguity;  // not empty if two names fit one role equally well

  bool is_complete() const { return time && key; }
};

// Ignores case and punctuation.
columns match_columns(const std::vector<std::string>& names);

// For the error about a trace that lacks a column.
inline constexpr const char* column_help =
    "name the columns time, key and, optionally, hold with a unit, as in time,key,hold_ms";

}  // namespace lockmark::trace
