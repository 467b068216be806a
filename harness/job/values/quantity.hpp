// Quantities as people write them: durations and rates with their unit, whole numbers,
// decimal numbers, true and false. Reading and printing only; bounds belong to the options.
//
// Each print_x writes the shortest text that parse_x reads back as exactly the same value. It
// requires a value that parse_x can return: a negative one, say, has no text.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "harness/base/time/clock.hpp"
#include "harness/job/values/problem.hpp"

namespace lockmark::config {

// Lower-cases and trims the text, and turns each run of spaces into one. Text pasted from a web
// page often has a no-break space between a number and its unit.
std::string folded(std::string_view text);

// The longest duration allowed in a configuration: 365 days.
inline constexpr duration longest_duration = std::chrono::hours{365 * 24};

// "250ms", "1.5 s", "1m30s", "5MS", "2 minutes", "PT30S": decimal numbers with the units d, h, m,
// s, ms, us and ns, largest first. Exact to the nanosecond. Refused: finer or negative values,
// values above longest_duration, and any number but 0 without a unit.
std::expected<duration, problem> parse_duration(std::string_view text);
std::string print_duration(duration value);

// Events per time, as a fraction in lowest terms, so that "100/m" stays exact.
// Invariant: events > 0, per > 0, and no common factor.
struct rate {
  std::int64_t events = 1;
  duration per = std::chrono::seconds{1};

  double per_second() const {
    return static_cast<double>(events) * 1e9 / static_cast<double>(per.count());
  }
  bool operator==(const rate&) const = default;
};

// "200/s", "1500/m", "0.5/h", "10k/s", or "200" for 200/s: above zero, at most six decimals, at
// most 1_000_000_000/s.
std::expected<rate, problem> parse_rate(std::string_view text);
std::string print_rate(rate value);
// The nearest rate that has a text.
rate rate_of(double per_second);

// "10000", "10_000", "10k" or "1.5M". The value must be whole and has no sign.
std::expected<std::uint64_t, problem> parse_count(std::string_view text);
std::string print_count(std::uint64_t value);

// "0.99": a finite number without a unit.
std::expected<double, problem> parse_number(std::string_view text);
std::string print_number(double value);

// The booleans of YAML 1.1 in any case: true, yes, y, on and false, no, n, off.
std::expected<bool, problem> parse_bool(std::string_view text);
std::string print_bool(bool value);

}  // namespace lockmark::config
