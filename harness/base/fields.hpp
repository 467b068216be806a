// Lists the members of a struct that a saved JSON document has under the same names, in the order
// of the document. harness/analysis/stored/decode.hpp reads and writes such structs.
//
// A member is saved as its type suggests, and an empty optional as null. The functions below change
// that for one entry of the list, and can be nested:
//
//   LOCKMARK_FIELDS(name, or_null(comment), null_if(count == 0, as_whole(mean_ns)))
//
// An entry can also call a member function. Its result is written, and ignored when reading. A
// member of a member, such as `shown.rules`, is saved under its last name. An enum is saved as one
// of its names, which `enum_names(Enum)` must return in the order of the enumerators.
#pragma once

#include <string_view>

namespace lockmark {

struct field_format {
  bool may_be_null = false;
  bool may_be_absent = false;
  bool is_blank = false;             // this value is saved as null, or left out
  bool is_blank_by_default = false;  // likewise, if it equals a default-constructed value
  bool is_whole = false;
  bool is_never_null = false;
  bool is_required = false;
  bool is_in_seconds = false;
  std::string_view subset{};  // the nested fields that are saved, between spaces; empty means all
};

template <class T>
struct formatted_field {
  T& member;
  field_format format{};
};

template <class T>
formatted_field<T> as_field(T& member) {
  return {member};
}

template <class T>
formatted_field<T> as_field(formatted_field<T>& field) {
  return field;
}

// Saves the default value, such as an empty string, as null.
auto or_null(auto&& member) {
  auto field = as_field(member);
  field.format.may_be_null = field.format.is_blank_by_default = true;
  return field;
}

// Leaves out the key of the default value.
auto or_absent(auto&& member) {
  auto field = as_field(member);
  field.format.may_be_absent = field.format.is_blank_by_default = true;
  return field;
}

auto null_if(bool condition, auto&& member) {
  auto field = as_field(member);
  field.format.may_be_null = true;
  field.format.is_blank = condition;
  return field;
}

auto absent_if(bool condition, auto&& member) {
  auto field = as_field(member);
  field.format.may_be_absent = true;
  field.format.is_blank = condition;
  return field;
}

// Saves a floating-point number, a time or a list of them as integers.
auto as_whole(auto&& member) {
  auto field = as_field(member);
  field.format.is_whole = true;
  return field;
}

// For an optional that is always set when it is written. It only affects the JSON schema.
auto never_null(auto&& member) {
  auto field = as_field(member);
  field.format.is_never_null = true;
  return field;
}

// Refuses a document in which the member is missing or null.
auto required(auto&& member) {
  auto field = as_field(member);
  field.format.is_required = true;
  return field;
}

// Saves a duration as seconds with three decimals, instead of whole milliseconds.
auto as_seconds(auto&& member) {
  auto field = as_field(member);
  field.format.is_in_seconds = true;
  return field;
}

// Saves a member under another name. It must be the outermost function of its entry.
auto saved_as(std::string_view /*name*/, auto&& member) {
  return as_field(member);
}

// Saves only the named fields of a struct, or of each struct in a list.
auto only_fields(std::string_view names, auto&& member) {
  auto field = as_field(member);
  field.format.subset = names;
  return field;
}

}  // namespace lockmark

#define LOCKMARK_FIELDS(...)                                    \
  static constexpr std::string_view field_names = #__VA_ARGS__; \
  void pass_fields(auto&& receive) {                            \
    receive(__VA_ARGS__);                                       \
  }                                                             \
  void pass_fields(auto&& receive) const {                      \
    receive(__VA_ARGS__);                                       \
  }
