// Converts between saved JSON and structs that list their members with LOCKMARK_FIELDS.
//
// A member that is missing or null keeps its default, and a key without a member is ignored. So
// earlier and later minor versions of a format can be read. A value of the wrong type is an error.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <map>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <type_traits>
#include <utility>
#include <vector>

#include "harness/base/fields.hpp"
#include "harness/base/messages/messages.hpp"

namespace lockmark::stored {

using json = nlohmann::ordered_json;

// Saved as nanoseconds, or as "> N" if only a lower bound is known.
struct time_value {
  std::int64_t ns = 0;
  bool censored = false;
  bool refused = false;  // a percentile among attempts that were refused before their timeout

  bool operator==(const time_value&) const = default;
};

// The saved form of a message.
struct saved_message {
  std::string id;
  std::vector<std::string> values;
  LOCKMARK_FIELDS(or_null(id), values)
};

// A JSON object whose keys are data, in their saved order.
template <class T>
using named = std::vector<std::pair<std::string, T>>;

// The path to a value, for error messages.
struct place {
  const place* parent = nullptr;
  std::string_view name{};
  bool skips_errors = false;  // at the top only
};

// Throws json::type_error.
[[noreturn]] void refuse(const place& at, const json& value, const char* expected);

// Removes the first entry from the text of a LOCKMARK_FIELDS list, and returns its member's name.
std::string_view take_field_name(std::string_view& list);

// Calls `visit(name, member, format)` for each listed member.
template <class Struct, class Visit>
void for_each_formatted_field(Struct& value, Visit visit) {
  std::string_view rest = Struct::field_names;
  value.pass_fields([&](auto&&... entry) {
    (visit(take_field_name(rest), as_field(entry).member, as_field(entry).format), ...);
  });
}

// Calls `visit(name, member)` for each listed member.
template <class Struct, class Visit>
void for_each_field(Struct& value, Visit visit) {
  for_each_formatted_field(value, [&visit](std::string_view name, auto& member,
                                           const field_format&) { visit(name, member); });
}

void read_value(const json& from, const place& at, bool& to);
void read_value(const json& from, const place& at, int& to);
void read_value(const json& from, const place& at, std::int64_t& to);
void read_value(const json& from, const place& at, std::uint32_t& to);
void read_value(const json& from, const place& at, std::uint64_t& to);
void read_value(const json& from, const place& at, double& to);
void read_value(const json& from, const place& at, std::string& to);
void read_value(const json& from, const place& at, time_value& to);
void read_value(const json& from, const place& at, message& to);
void read_value(const json& from, const place& at, json& to);

template <class T>
concept named_enum = requires(T value) { enum_names(value); };

template <named_enum Enum>
void read_value(const json& from, const place& at, Enum& to) {
  std::string name;
  read_value(from, at, name);
  const auto names = enum_names(to);
  const auto* const found = std::ranges::find(names, name);
  if (found == names.end()) refuse(at, from, "known name");
  to = static_cast<Enum>(found - names.begin());
}

template <class T>
void read_member(const json& from, const place& at, T& to) {
  const place* top = &at;
  while (top->parent != nullptr) top = top->parent;
  try {
    if (!from.is_null()) read_value(from, at, to);
  } catch (const json::exception&) {
    if (!top->skips_errors) throw;
  }
}

template <class T>
void read_value(const json& from, const place& at, std::optional<T>& to) {
  T value{};
  read_value(from, at, value);
  to = std::move(value);
}

template <class T>
void read_value(const json& from, const place& at, std::vector<T>& to) {
  if (!from.is_array()) refuse(at, from, "list");
  for (const json& element : from) read_member(element, at, to.emplace_back());
}

template <class T>
void read_value(const json& from, const place& at, named<T>& to) {
  if (!from.is_object()) refuse(at, from, "JSON object");
  for (const auto& [name, value] : from.items())
    read_member(value, {&at, name}, to.emplace_back(name, T{}).second);
}

template <class T>
void read_value(const json& from, const place& at, std::map<std::string, T>& to) {
  if (!from.is_object()) refuse(at, from, "JSON object");
  for (const auto& [name, value] : from.items()) read_member(value, {&at, name}, to[name]);
}

// Null if `object` has no such key.
const json& member_of(const json& object, std::string_view name);

template <class T>
void read_field(const json& from, const place& at, const field_format& format, T& to) {
  if (format.is_required && from.is_null()) refuse(at, from, "valid value");
  read_member(from, at, to);
}

void read_field(const json& from, const place& at, const field_format& format,
                std::chrono::nanoseconds& to);

template <class Struct>
  requires(!Struct::field_names.empty())
void read_value(const json& from, const place& at, Struct& to) {
  if (!from.is_object()) refuse(at, from, "JSON object");
  for_each_formatted_field(to, [&](std::string_view name, auto& member, const field_format& own) {
    read_field(member_of(from, name), {&at, name}, own, member);
  });
}

// Throws json::type_error, which names the field.
template <class T>
T decode(const json& from) {
  T value{};
  read_member(from, {}, value);
  return value;
}

// As decode(), but a value of the wrong type is skipped.
template <class T>
T decode_usable(const json& from) {
  T value{};
  read_member(from, {.skips_errors = true}, value);
  return value;
}

json encode(double value, const field_format& format = {});
json encode(std::chrono::nanoseconds value, const field_format& format = {});
json encode(const time_value& value, const field_format& format = {});
json encode(const message& value, const field_format& format = {});

template <class T, template <class...> class Template>
inline constexpr bool is_instance_of = false;
template <template <class...> class Template, class... Arguments>
inline constexpr bool is_instance_of<Template<Arguments...>, Template> = true;

// A `named` list, or a map with text keys.
template <class T>
concept keyed_by_text = std::is_same_v<const typename T::value_type::first_type, const std::string>;

// Whether a struct that is saved in `format` has the field `name`.
bool is_saved(std::string_view name, const field_format& format);

template <class T>
json encode(const T& value, const field_format& format = {});

template <class T>
void write_member(json& object, std::string_view name, const T& member,
                  const field_format& format) {
  json saved = encode(member, format);
  if (format.is_blank || (format.is_blank_by_default && saved == encode(T{}, format))) {
    if (format.may_be_absent) return;
    saved = nullptr;
  }
  object[std::string(name)] = std::move(saved);
}

template <class T>
json encode(const T& value, const field_format& format) {
  if constexpr (requires { T::field_names; }) {
    json object = json::object();
    for_each_formatted_field(value, [&](auto name, const auto& member, const field_format& own) {
      if (is_saved(name, format)) write_member(object, name, member, own);
    });
    return object;
  } else if constexpr (named_enum<T>) {
    return enum_names(value).at(std::to_underlying(value));
  } else if constexpr (is_instance_of<T, std::optional>) {
    return value ? encode(*value, format) : json();
  } else if constexpr (keyed_by_text<T>) {
    json object = json::object();
    for (const auto& [name, element] : value) object[name] = encode(element, format);
    return object;
  } else if constexpr (is_instance_of<T, std::vector>) {
    json list = json::array();
    for (const auto& element : value) list.push_back(encode(element, format));
    return list;
  } else {
    return json(value);
  }
}

}  // namespace lockmark::stored
