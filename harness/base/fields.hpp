// Lists the members of a struct that a saved JSON document has under the same names.
// harness/analysis/stored/decode.hpp reads and writes such structs.
#pragma once

#include <string_view>
#include <tuple>

#define LOCKMARK_FIELDS(...)                                    \
  static constexpr std::string_view field_names = #__VA_ARGS__; \
  auto fields() {                                               \
    return std::tie(__VA_ARGS__);                               \
  }                                                             \
  auto fields() const {                                         \
    return std::tie(__VA_ARGS__);                               \
  }
