#include "harness/analysis/stored/decode.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <charconv>
#include <climits>
#include <cmath>
#include <ranges>

namespace lockmark::stored {

std::string_view take_field_name(std::string_view& list) {
  std::size_t length = 0;
  for (int depth = 0; length < list.size() && (depth > 0 || list[length] != ','); ++length) {
    if (list[length] == '(') ++depth;
    if (list[length] == ')') --depth;
  }
  std::string_view entry = list.substr(0, length);
  list.remove_prefix(std::min(list.size(), length + 1));
  if (entry.contains("saved_as(")) {
    entry.remove_prefix(entry.find('"') + 1);
    return entry.substr(0, entry.find('"'));
  }
  // The member is the last word of its entry.
  entry = entry.substr(0, entry.find_last_not_of("() ") + 1);
  return entry.substr(entry.find_last_of("(. ") + 1);
}

void refuse(const place& at, const json& value, const char* expected) {
  std::string path;
  for (const place* p = &at; p->parent != nullptr; p = p->parent)
    path.insert(0, fmt::format("{}{}", p->name, path.empty() ? ": " : "."));
  const std::string shown = value.is_structured()
                                ? value.type_name()
                                : value.dump(-1, ' ', false, json::error_handler_t::replace);
  throw json::type_error::create(302, fmt::format("{}{} is not a {}", path, shown, expected),
                                 &value);
}

const json& member_of(const json& object, std::string_view name) {
  static const json missing;
  const auto found = object.find(name);
  return found == object.end() ? missing : *found;
}

void read_value(const json& from, const place& at, bool& to) {
  if (!from.is_boolean()) refuse(at, from, "boolean");
  to = from.get<bool>();
}

void read_value(const json& from, const place& at, int& to) {
  if (!from.is_number_integer() || from < INT_MIN || from > INT_MAX)
    refuse(at, from, "small number");
  to = from.get<int>();
}

void read_value(const json& from, const place& at, std::int64_t& to) {
  const bool is_too_large = from.is_number_unsigned() && from.get<std::uint64_t>() > INT64_MAX;
  if (!from.is_number_integer() || is_too_large) refuse(at, from, "whole number");
  to = from.get<std::int64_t>();
}

void read_value(const json& from, const place& at, std::uint64_t& to) {
  if (!from.is_number_unsigned() && !(from.is_number_integer() && from.get<std::int64_t>() >= 0))
    refuse(at, from, "non-negative whole number");
  to = from.get<std::uint64_t>();
}

void read_value(const json& from, const place& at, std::uint32_t& to) {
  if (!from.is_number_integer() || from < 0 || from > UINT32_MAX) refuse(at, from, "small count");
  to = from.get<std::uint32_t>();
}

void read_value(const json& from, const place& at, double& to) {
  if (!from.is_number()) refuse(at, from, "number");
  to = from.get<double>();
}

void read_value(const json& from, const place& at, std::string& to) {
  if (!from.is_string()) refuse(at, from, "string");
  to = from.get<std::string>();
}

void read_value(const json& from, const place& at, time_value& to) {
  if (from.is_number_integer()) return read_value(from, at, to.ns);
  // Means have fractions of nanoseconds.
  if (from.is_number() && std::abs(from.get<double>()) < 9e18) {
    to.ns = static_cast<std::int64_t>(from.get<double>());
    return;
  }
  const std::string text = from.is_string() ? from.get<std::string>() : "";
  to.censored = text.starts_with("> ") &&
                std::from_chars(&text[2], text.data() + text.size(), to.ns).ec == std::errc{};
  if (!to.censored) refuse(at, from, "time");
}

void read_value(const json& from, const place& at, message& to) {
  saved_message saved;
  read_value(from, at, saved);
  to = restored_message(saved.id, saved.values);
}

void read_value(const json& from, const place& /*at*/, json& to) {
  to = from;
}

json encode(double value, const field_format& format) {
  return format.is_whole ? json(std::llround(value)) : json(value);
}

void read_field(const json& from, const place& at, const field_format& format,
                std::chrono::nanoseconds& to) {
  constexpr double most_ms = 1e12;  // fits into 64 bits as nanoseconds
  double value = 0;
  read_field(from, at, format, value);
  const double ms = format.is_in_seconds ? 1000 * value : value;
  to = std::chrono::milliseconds{std::llround(std::clamp(ms, 0.0, most_ms))};
}

json encode(std::chrono::nanoseconds value, const field_format& format) {
  const std::int64_t ms = value / std::chrono::milliseconds{1};
  return format.is_in_seconds ? json(static_cast<double>(ms) / 1000) : json(ms);
}

json encode(const time_value& value, const field_format& /*format*/) {
  return value.censored ? json(fmt::format("> {}", value.ns)) : json(value.ns);
}

json encode(const message& value, const field_format& /*format*/) {
  return encode(saved_message{value.id, stored_values(value)});
}

bool is_saved(std::string_view name, const field_format& format) {
  const auto is_name = [name](const auto& word) { return std::string_view(word) == name; };
  return format.subset.empty() ||
         std::ranges::any_of(std::views::split(format.subset, ' '), is_name);
}

}  // namespace lockmark::stored
