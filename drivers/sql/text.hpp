// Text that a SQL server has sent.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "harness/base/lists.hpp"
#include "harness/base/whole_number.hpp"

namespace lockmark::sql {

// The whole text as a number; no value if it is anything else.
inline std::optional<std::uint64_t> whole_number(std::string_view text) {
  return lockmark::whole_number<std::uint64_t>(text);
}

// A server's settings or counters, by name.
using variables = std::map<std::string, std::string, std::less<>>;

// 0 if the variable is missing or not a whole number.
inline std::uint64_t number_of(const variables& all, std::string_view name) {
  return whole_number(found_in(all, name)).value_or(0);
}

// Text for error sentences: one line, no control characters, shortened.
inline std::string quotable(std::string_view text, std::size_t longest = 80) {
  std::string shown{text.substr(0, longest)};
  for (char& c : shown) {
    const auto byte = static_cast<unsigned char>(c);
    if (byte < 0x20 || byte >= 0x7f) c = '.';
  }
  return text.size() > longest ? shown + "..." : shown;
}

}  // namespace lockmark::sql
