// Converts between saved JSON and structs that list their members with LOCKMARK_FIELDS.
//
// A member that is missing or null keeps its default, and a key without a member is ignored. So
// earlier and later minor versions of a format can be read. A value of the wrong type is an error.
#pragma once

#include <cstdint>
#include <map>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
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

// Calls `visit(name, member)` for each listed member.
template <class Struct, class Visit>
void for_each_field(Struct& value, Visit visit) {
  std::string_view rest = Struct::field_names;
  const auto next_name = [&rest] {
    const std::string_view name = rest.substr(0, rest.find(','));
    rest.remove_prefix(std::min(rest.size(), name.size() + 2));
    return name;
  };
  std::apply([&](auto&... member) { (visit(next_name(), member), ...); }, value.fields());
}

void read_value(const json& from, const place& at, bool& to);
void read_value(const json& from, const place& at, int& to);
void read_value(const json& from, const place& at, std::int64_t& to);
void read_value(const json& from, const place& at, std::uint64_t& to);
void read_value(const json& from, const place& at, double& to);
void read_value(const json& from, const place& at, std::string& to);
void read_value(const json& from, const place& at, time_value& to);
void read_value(const json& from, const place& at, message& to);
void read_value(const json& from, const place& at, json& to);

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

template <class Struct>
  requires(!Struct::field_names.empty())
void read_value(const json& from, const place& at, Struct& to) {
  if (!from.is_object()) refuse(at, from, "JSON object");
  for_each_field(to, [&](std::string_view name, auto& member) {
    read_member(member_of(from, name), {&at, name}, member);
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

template <class T>
json encode(const T& value) {
  if constexpr (requires { T::field_names; }) {
    json object = json::object();
    for_each_field(value, [&object](std::string_view name, const auto& member) {
      object[std::string(name)] = encode(member);
    });
    return object;
  } else if constexpr (requires { value.has_value(); }) {
    return value ? encode(*value) : json();
  } else if constexpr (requires { value.front().fields(); }) {
    json list = json::array();
    for (const auto& element : value) list.push_back(encode(element));
    return list;
  } else {
    return json(value);
  }
}

}  // namespace lockmark::stored
