#include "harness/job/trace/values.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <chrono>
#include <cmath>
#include <string>

#include "harness/job/values/quantity.hpp"

namespace lockmark::trace {
namespace {

std::size_t leading_digits(std::string_view text) {
  const auto is_digit = [](char c) { return c >= '0' && c <= '9'; };
  return static_cast<std::size_t>(std::ranges::find_if_not(text, is_digit) - text.begin());
}

using config::problem;
using origin = timestamp::origin;

constexpr long double latest_ns = 4e18L;  // the year 2096; two such times can be subtracted

// Consumes a text from left to right. std::chrono::parse would need a stream for every row.
class cursor {
 public:
  explicit cursor(std::string_view text) : rest_(text) {}

  bool done() const { return rest_.empty(); }
  std::size_t size() const { return rest_.size(); }
  std::string_view rest() const { return rest_; }

  // Consumes and returns the next character if it is one of these, and otherwise returns 0.
  char take(std::string_view any) {
    if (rest_.empty() || any.find(rest_.front()) == std::string_view::npos) return 0;
    const char taken = rest_.front();
    rest_.remove_prefix(1);
    return taken;
  }

  void skip(std::string_view any) {
    rest_.remove_prefix(std::min(rest_.size(), rest_.find_first_not_of(any)));
  }

  // Returns -1 if there is no digit.
  std::int64_t digits(std::size_t at_most) {
    std::uint64_t value = 0;
    const auto [end, error] =
        std::from_chars(rest_.begin(), rest_.begin() + std::min(at_most, size()), value);
    if (error != std::errc{}) return -1;
    rest_ = {end, rest_.end()};
    return static_cast<std::int64_t>(value);
  }

  // The digits after a decimal mark.
  long double fraction() {
    const std::size_t before = size();
    const std::int64_t value = std::max<std::int64_t>(digits(18), 0);
    long double scale = 1;
    for (std::size_t n = size(); n < before; ++n) scale *= 10;
    rest_.remove_prefix(leading_digits(rest_));
    return static_cast<long double>(value) / scale;
  }

  // 1 to 12 for an English abbreviation, and otherwise -1.
  std::int64_t month_name() {
    constexpr std::string_view names = "JanFebMarAprMayJunJulAugSepOctNovDec";
    const std::size_t at = size() < 3 ? std::string_view::npos : names.find(rest_.substr(0, 3));
    if (at == std::string_view::npos || at % 3 != 0) return -1;
    rest_.remove_prefix(3);
    return static_cast<std::int64_t>(at / 3) + 1;
  }

 private:
  std::string_view rest_;
};

// Nothing if the text is not a number. A long double has enough digits for a Unix time in ns.
std::optional<std::expected<long double, problem>> parse_ungrouped(std::string_view text) {
  cursor at(text);
  const std::int64_t head = at.digits(10);
  auto value = static_cast<long double>(std::max<std::int64_t>(head, 0));
  for (std::int64_t digit = at.digits(1); digit >= 0; digit = at.digits(1))
    value = (value * 10) + static_cast<long double>(digit);
  const char mark = at.take(".,");
  const std::size_t decimals = at.size();
  if (mark != 0) value += at.fraction();
  if (head < 0 && decimals == at.size()) return std::nullopt;
  const std::size_t mantissa = text.size() - at.size();
  if (at.take("eE") != 0) {
    const bool negative = at.take("+-") == '-';
    const std::int64_t exponent = at.digits(2);
    if (exponent < 0) return std::nullopt;
    if (!negative && exponent >= 9 && mantissa < 11 && at.done()) {
      return problem{fmt::format(
          "{} has been rounded by a spreadsheet; format the column as a number and export it again",
          config::in_quotes(text))};
    }
    value *= std::pow(10.0L, static_cast<long double>(negative ? -exponent : exponent));
  }
  if (!at.done()) return std::nullopt;
  return value;
}

std::optional<std::expected<long double, problem>> parse_decimal(std::string_view text,
                                                                 const number_format& format) {
  const auto grouped = parse_grouped(text);
  if (!format.marks) return parse_ungrouped(grouped && grouped->is_certain ? grouped->plain : text);
  const number_marks& marks = *format.marks;
  if (!grouped) {
    auto number = parse_ungrouped(text);
    if (!number || marks.group == 0 || text.find(marks.group) == std::string_view::npos)
      return number;
    return problem{fmt::format("'{}' separates thousands in this column, but not in {}",
                               marks.group, config::in_quotes(text))};
  }
  if (grouped->mark == marks.group || grouped->mark == ' ') return parse_ungrouped(grouped->plain);
  if (!grouped->is_certain && marks.doubtful.find(grouped->mark) == std::string_view::npos)
    return parse_ungrouped(text);
  return problem{fmt::format(
      "{} may have a thousands separator, unlike the first rows; use one form in all rows, and "
      "name the decimal mark with --columns decimal=point or decimal=comma",
      config::in_quotes(text))};
}

std::optional<timestamp> from_number(long double value, std::optional<duration> unit) {
  constexpr long double days_until_1970 = 25'569;  // in a spreadsheet
  if (unit == std::chrono::days{1} && value >= days_until_1970) {
    // Spreadsheets keep milliseconds, so further digits are rounding errors.
    const long double ms = (value - days_until_1970) * 86'400'000;
    if (ms * 1e6L > latest_ns) return std::nullopt;
    return timestamp{.ns = std::llround(ms) * 1'000'000, .since = origin::local};
  }
  const long double ns =
      value * static_cast<long double>(unit.value_or(unit_by_size(value)).count());
  if (ns > latest_ns) return std::nullopt;
  return timestamp{.ns = std::llround(ns),
                   .since = ns >= 1e17L ? origin::utc : origin::trace_start};
}

// "10:15", "10:15:30.250" or "3:04:05 PM", as the time since midnight.
std::optional<duration> take_time_of_day(cursor& at) {
  std::int64_t hour = at.digits(2);
  const std::int64_t minute = at.take(":") != 0 ? at.digits(2) : -1;
  const std::int64_t second = at.take(":") != 0 ? at.digits(2) : 0;
  const long double fraction = at.take(".,") != 0 ? at.fraction() : 0;
  if (hour < 0 || hour > 23 || minute < 0 || minute > 59 || second < 0 || second > 60)
    return std::nullopt;
  at.skip(" ");
  if (const char half = at.take("AaPp"); half != 0) {
    if (at.take("Mm") == 0 || hour < 1 || hour > 12) return std::nullopt;
    hour = (hour % 12) + (half == 'P' || half == 'p' ? 12 : 0);
    at.skip(" ");
  }
  return std::chrono::hours{hour} + std::chrono::minutes{minute} + std::chrono::seconds{second} +
         duration{std::llround(fraction * 1e9L)};
}

struct civil_date {
  std::int64_t year = -1;
  std::int64_t month = -1;
  std::int64_t day = -1;
  bool ambiguous = false;
};

// "2026-12-25", "2026/12/25", "25.12.2026", "12/25/2026", "25/Dec/2026" or "Dec 25, 2026".
civil_date take_date(cursor& at) {
  civil_date date;
  date.month = at.month_name();
  if (date.month > 0) {
    at.skip(" ");
    date.day = at.digits(2);
    at.skip(", ");
    date.year = at.digits(4);
    return date;
  }
  const std::int64_t first = at.digits(4);
  const char mark = at.take("-/. ");
  const std::int64_t named = at.month_name();
  const std::int64_t second = named > 0 ? named : at.digits(2);
  if (mark == 0 || at.take({&mark, 1}) == 0) return date;
  if (first > 31) return {.year = first, .month = second, .day = at.digits(2)};
  date = {.year = at.digits(4), .month = second, .day = first};
  if (named > 0 || mark == '.' || first > 12 || first == second) return date;
  std::swap(date.month, date.day);
  date.ambiguous = second <= 12;
  return date;
}

// Applies "Z", "UTC", "+01:00" or "-0500". Returns false if anything else follows the time.
bool apply_zone(cursor at, timestamp& time) {
  if (at.done()) return true;
  time.since = origin::utc;
  if (at.rest() == "Z" || at.rest() == "z" || at.rest() == "UTC" || at.rest() == "GMT") return true;
  const char sign = at.take("+-");
  const std::int64_t hours = at.digits(2);
  at.take(":");
  const std::int64_t minutes = std::max<std::int64_t>(at.digits(2), 0);
  const duration offset = std::chrono::hours{hours} + std::chrono::minutes{minutes};
  time.ns += sign == '+' ? -offset.count() : offset.count();
  at.skip(" ");
  return sign != 0 && hours >= 0 && (at.done() || at.rest() == "UTC");
}

problem not_a_time(std::string_view text) {
  return config::expected(
      "a time such as 2026-03-01T09:30:00.250Z, a Unix time or a number of seconds", text);
}

std::expected<timestamp, problem> parse_date_and_time(std::string_view text) {
  cursor at(text);
  const civil_date date = take_date(at);
  if (date.year < 1970 || date.year > 2090 || date.month < 1 || date.day < 1)
    return not_a_time(text);
  const std::chrono::year_month_day day{std::chrono::year{static_cast<int>(date.year)},
                                        std::chrono::month{static_cast<unsigned>(date.month)},
                                        std::chrono::day{static_cast<unsigned>(date.day)}};
  at.skip("Tt ,:@");
  const auto of_day = take_time_of_day(at);
  if (!day.ok() || !of_day) return not_a_time(text);
  if (date.ambiguous) {
    return problem{
        fmt::format("{} could start with the month or the day; export dates as YYYY-MM-DD",
                    config::in_quotes(text))};
  }
  const duration midnight = std::chrono::sys_days{day}.time_since_epoch();
  timestamp time{.ns = (midnight + *of_day).count(), .since = origin::local};
  if (!apply_zone(at, time)) return not_a_time(text);
  return time;
}

// "202603010930", "20260301093000.250", "20260301093000250" or "20260301T093000Z".
std::optional<timestamp> parse_compact_time(std::string_view text) {
  const std::size_t run = leading_digits(text);
  const bool is_joined = run == 12 || (run >= 14 && run <= 23 && (run - 14) % 3 == 0);
  const bool is_split = run == 8 && text.size() > 12 &&
                        std::string_view{"Tt _-"}.find(text[8]) != std::string_view::npos;
  if (!is_joined && !is_split) return std::nullopt;
  if (!text.starts_with("19") && !text.starts_with("20")) return std::nullopt;
  std::string clock{text.substr(is_split ? 9 : 8)};
  const std::size_t size = leading_digits(clock);
  if (size == 4 && clock.find_first_of(".,") != std::string::npos) return std::nullopt;
  if (size > 6) clock.insert(6, ".");
  if (size > 4) clock.insert(4, ":");
  if (size > 2) clock.insert(2, ":");
  const auto time = parse_date_and_time(
      fmt::format("{}-{}-{}T{}", text.substr(0, 4), text.substr(4, 2), text.substr(6, 2), clock));
  if (!time) return std::nullopt;
  return *time;
}

std::optional<duration> parse_time_of_day(std::string_view text) {
  cursor at(text);
  const auto time = take_time_of_day(at);
  return at.done() ? time : std::nullopt;
}

std::expected<duration, problem> parse_any_hold(std::string_view text,
                                                const number_format& format) {
  const auto number = parse_decimal(text, format);
  if (!number) {
    const auto clock_form =
        std::ranges::count(text, ':') == 2 ? parse_time_of_day(text) : std::nullopt;
    return clock_form ? *clock_form : config::parse_duration(text);
  }
  if (!*number) return number->error();
  if (**number == 0) return duration{};
  if (!format.unit) {
    return problem{fmt::format(
        "{} has no unit; write it like 5ms, or name the unit, as in --columns hold=NAME:ms",
        config::in_quotes(text))};
  }
  return duration{
      std::llround(std::min(**number * static_cast<long double>(format.unit->count()), latest_ns))};
}

}  // namespace

std::optional<grouped_number> parse_grouped(std::string_view text) {
  constexpr std::array<std::string_view, 7> separators{".",      ",",      " ",     "'",
                                                       "\u00a0", "\u202f", "\u2019"};
  const std::size_t head = leading_digits(text);
  if (head == 0 || head > 3 || text.front() == '0') return std::nullopt;
  std::string_view rest = text.substr(head);
  std::string_view separator;
  for (const std::string_view s : separators) {
    if (rest.starts_with(s)) separator = s;
  }
  if (separator.empty()) return std::nullopt;
  std::string plain{text.substr(0, head)};
  int groups = 0;
  for (; rest.starts_with(separator); ++groups) {
    rest.remove_prefix(separator.size());
    if (leading_digits(rest) != 3) return std::nullopt;
    plain += rest.substr(0, 3);
    rest.remove_prefix(3);
  }
  const bool has_fraction = rest.size() > 1 && (rest.front() == '.' || rest.front() == ',') &&
                            leading_digits(rest.substr(1)) == rest.size() - 1;
  if (!rest.empty() && !has_fraction) return std::nullopt;
  const char mark = separator == "." || separator == "," ? separator.front() : ' ';
  return grouped_number{.mark = mark,
                        .is_certain = groups > 1 || has_fraction || mark == ' ',
                        .plain = plain.append(rest)};
}

duration unit_by_size(long double value) {
  if (value >= 1e17L) return std::chrono::nanoseconds{1};
  if (value >= 1e14L) return std::chrono::microseconds{1};
  if (value >= 1e11L) return std::chrono::milliseconds{1};
  return std::chrono::seconds{1};
}

std::optional<long double> parse_plain_number(std::string_view text) {
  const auto number = parse_decimal(text, {});
  if (!number || !*number) return std::nullopt;
  return **number;
}

bool is_compact_time(std::string_view text) {
  return parse_compact_time(text).has_value();
}

bool is_missing(std::string_view text) {
  constexpr std::array<std::string_view, 8> spellings{"",  "NULL", "null", "\\N",
                                                      "-", "N/A",  "NaN",  "(null)"};
  return text.size() <= 6 && std::ranges::contains(spellings, text);
}

std::expected<timestamp, problem> parse_time(std::string_view text, const number_format& format) {
  const auto number = parse_decimal(text, format);
  if (!number || !format.unit) {
    if (const auto time = parse_compact_time(text)) return *time;
  }
  if (number) {
    if (!*number) return number->error();
    const auto time = from_number(**number, format.unit);
    if (!time) return not_a_time(text);
    return *time;
  }
  if (const auto of_day = parse_time_of_day(text)) {
    if (std::ranges::count(text, ':') == 1 && text.find_first_of(".,") != std::string_view::npos) {
      return problem{
          fmt::format("{} has no hours; export the full date and time", config::in_quotes(text))};
    }
    return timestamp{.ns = of_day->count(), .since = origin::midnight};
  }
  auto dated = parse_date_and_time(text);
  if (dated) return dated;
  const auto offset = config::parse_duration(text);
  if (!offset) return dated;
  return timestamp{.ns = offset->count(), .since = origin::trace_start};
}

std::expected<duration, problem> parse_hold(std::string_view text, const number_format& format) {
  auto hold = parse_any_hold(text, format);
  if (hold && *hold > std::chrono::hours{1})
    return config::expected("a hold time of at most 1h", text);
  return hold;
}

}  // namespace lockmark::trace
