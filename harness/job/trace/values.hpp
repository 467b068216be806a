// Parses the times and hold times in a trace.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "harness/base/time/clock.hpp"
#include "harness/job/values/problem.hpp"

namespace lockmark::trace {

struct timestamp {
  // Only times with the same origin can be compared.
  enum class origin : std::uint8_t { utc, local, midnight, trace_start };

  std::int64_t ns = 0;
  origin since = origin::trace_start;
};

// What points and commas mean in the numbers of one column.
struct number_marks {
  char group = 0;             // the one that separates thousands, if any
  std::string_view doubtful;  // those that could be either that or a decimal mark
};

struct grouped_number {
  char mark = 0;            // '.', ',' or, for any kind of space or apostrophe, ' '
  bool is_certain = false;  // unlike in "1,250", the mark cannot be a decimal mark
  std::string plain;        // without the separators
};

// Returns nothing unless the text can be a number with at least one thousands separator.
std::optional<grouped_number> parse_grouped(std::string_view text);

struct number_format {
  std::optional<duration> unit;  // from the column's name
  // Without these, a mark is a decimal mark unless it can only be a thousands separator.
  std::optional<number_marks> marks{};
};

// The unit of a Unix time of this size, or seconds for a small number.
duration unit_by_size(long double value);

// Returns nothing unless the text is a number without a sign.
std::optional<long double> parse_plain_number(std::string_view text);

// Whether the text is a date and time without separators, such as 20260301093000.
bool is_compact_time(std::string_view text);

// Whether the text is empty or a usual way to write a missing value, such as NULL.
bool is_missing(std::string_view text);

// Accepts ISO 8601, other unambiguous dates with a time, a time of day, and numbers. A number
// without a unit is a Unix time if its size fits seconds, ms, us or ns, and otherwise seconds.
// A number with a unit is never a compact date, and a count of days is a spreadsheet's date.
std::expected<timestamp, config::problem> parse_time(std::string_view text,
                                                     const number_format& format);

// Accepts a duration such as 5ms or 00:00:00.005, or a number if the unit is known.
std::expected<duration, config::problem> parse_hold(std::string_view text,
                                                    const number_format& format);

}  // namespace lockmark::trace
