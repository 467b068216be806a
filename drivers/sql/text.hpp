// Text that a SQL server has sent.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "harness/base/whole_number.hpp"

namespace lockmark::sql {

// The whole text as a number; no value if it is anything else.
inline std::optional<std::uint64_t> whole_number(std::string_view text) {
  return lockmark::whole_number<std::uint64_t>(text);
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
