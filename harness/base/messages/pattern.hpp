// Makes messages whose id and arguments the compiler checks:
//
//   msg<"bottleneck_pool">(arg::share(waited), pool_size)
//
// The id must be in a catalog_*.hpp that the file includes. Each gap in its English text names a
// format, and the format decides the type of the argument. The Chinese text has the same gaps in
// the same order, written as "{}". Messages with the same argument types have the same type of
// pattern, so code can choose between them with `?:` or keep them in a table.
#pragma once

#include <array>
#include <concepts>
#include <span>
#include <string_view>
#include <tuple>
#include <utility>

#include "harness/base/messages/messages.hpp"

namespace lockmark {
namespace arg {

// Any integer converts to a count.
struct count {
  template <std::integral Integer>
    requires(!std::same_as<Integer, bool>)
  count(Integer n) : value(static_cast<double>(n)) {}
  double value;
};

// A floating-point number does not show what it measures, so the caller must name that.
template <class Unit>
struct quantity {
  template <std::convertible_to<double> Number>
  explicit quantity(Number n) : value(static_cast<double>(n)) {}
  double value;
};

using number = quantity<struct no_unit>;
using share = quantity<struct part_of_one>;
using rate = quantity<struct per_second>;
using ns = quantity<struct nanoseconds>;

struct seconds {
  explicit seconds(double s) : value(s) {}
  seconds(ns time) : value(time.value / 1e9) {}
  double value;
};

struct latency {
  explicit latency(double in_ns, bool is_more = false) : value(in_ns), is_lower_bound(is_more) {}
  double value;
  bool is_lower_bound;
};

// A name, a quoted error, a table's cell, or a message that is translated with the outer one.
struct text {
  text(const char* plain) : value(plain) {}
  text(std::string plain) : value(std::move(plain)) {}
  text(std::string_view plain) : value(std::string(plain)) {}
  text(message nested) : value(std::move(nested)) {}
  message value;
};

void append(message& to, double value);
void append(message& to, latency value);
void append(message& to, text value);

template <class Number>
void append(message& to, Number n) {
  append(to, n.value);
}

}  // namespace arg

// The formats of gaps, and the types of their arguments. After a colon, most take a precision in
// the syntax of fmt, as in "{percent:.1f}". A comma, as in "{count:,}", groups the digits.
enum class gap_format : std::uint8_t {
  count,
  total,     // of the count before it; such a pair is never merged into ranges
  number,    // needs a precision
  percent,   // "12", without the sign
  share,     // share_numeral()
  coverage,  // coverage_numeral()
  rate,      // "2.5" or "25"; with a comma, rate_numeral()
  s,         // "2.5"; without a precision, a negative time is shown as zero
  ms,        // "2.50"
  time,      // rough_duration_numeral()
  latency,   // duration_numeral()
  text,
};

inline constexpr auto gap_format_names =
    std::to_array<std::string_view>({"count", "total", "number", "percent", "share", "coverage",
                                     "rate", "s", "ms", "time", "latency", "text"});

template <gap_format Format>
using argument_for = std::tuple_element_t<
    std::to_underlying(Format),
    std::tuple<arg::count, arg::count, arg::number, arg::share, arg::share, arg::share, arg::rate,
               arg::seconds, arg::ns, arg::ns, arg::latency, arg::text>>;

struct message_gap {
  gap_format format = gap_format::text;
  std::string_view precision{};
};

constexpr std::size_t gaps_in(std::string_view text) {
  std::size_t gaps = 0;
  for (auto at = text.find('{'); at != text.npos; at = text.find('{', at + 1)) ++gaps;
  return gaps;
}

struct catalog_entry {
  std::string_view id;  // stored results contain it, so it must never change
  std::string_view english;
  std::string_view chinese;
  finding_type type = finding_type::other;
  std::string_view unprinted{};  // the gaps of further arguments, which are only stored

  constexpr std::size_t gap_count() const { return gaps_in(english) + gaps_in(unprinted); }

  // REQUIRES: there is such a gap. An unknown format does not compile.
  constexpr message_gap gap(std::size_t index) const {
    const std::size_t printed = gaps_in(english);
    std::string_view rest = index < printed ? english : unprinted;
    for (std::size_t i = index < printed ? 0 : printed; i <= index; ++i)
      rest.remove_prefix(rest.find('{') + 1);
    rest = rest.substr(0, rest.find('}'));
    const std::string_view name = rest.substr(0, rest.find(':'));
    std::uint8_t format = 0;
    while (gap_format_names.at(format) != name) ++format;
    return {gap_format{format}, rest.substr(name.size() + (name == rest ? 0 : 1))};
  }
};

// All subjects together.
std::span<const catalog_entry> message_catalog();

message message_without_arguments(std::string_view id);

template <class... Arguments>
struct pattern {
  std::string_view id;

  message operator()(Arguments... arguments) const {
    message made = message_without_arguments(id);
    (arg::append(made, std::move(arguments)), ...);
    return made;
  }

  // Other words for the same facts. REQUIRES: the arguments of `original` begin with `Arguments`.
  message restating(message original) const {
    original.id = id;
    return original;
  }

  bool operator==(const pattern&) const = default;
};

// A string literal as a template argument.
struct message_id {
  consteval message_id(const char* id) {
    for (; id[size] != '\0'; ++size) letters.at(size) = id[size];
  }

  // Returns the size of the subject if it has no such id.
  consteval std::size_t index_in(std::span<const catalog_entry> subject) const {
    const std::string_view id(letters.data(), size);
    std::size_t index = 0;
    for (const catalog_entry& entry : subject) {
      if (entry.id.size() == size && entry.id == id) break;
      ++index;
    }
    return index;
  }

  std::array<char, 40> letters{};
  std::size_t size = 0;
};

template <message_id Id, const auto& Subject>
concept is_in_catalog = Id.index_in(Subject) < Subject.size();

template <message_id Id, const auto& Subject>
consteval auto pattern_in() {
  static constexpr catalog_entry entry = Subject[Id.index_in(Subject)];
  return []<std::size_t... Gap>(std::index_sequence<Gap...>) {
    return pattern<argument_for<entry.gap(Gap).format>...>{entry.id};
  }(std::make_index_sequence<entry.gap_count()>{});
}

struct id_is_in_no_included_catalog {};

// Each subject's header specializes this for its ids.
template <message_id Id>
inline constexpr id_is_in_no_included_catalog msg{};

}  // namespace lockmark
