// Recognizes numbers with thousands separators.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace lockmark::trace {

// What points and commas mean in the numbers of one column.
struct number_marks {
  char group = 0;             // the one that separates thousands, if any
  std::string_view doubtful;  // those that could be either that or a decimal mark
};

struct grouped_number {
  char mark = 0;            // '.', ',' or, for any kind of space or apostrophe, ' '
  bool is_certain = false;  // unlike in "1,250", the mark cannot be a decimal mark
  std::string plain;        // without the separators
};

// Returns nothing unless the text can be a number with at least one thousands separator.
std::optional<grouped_number> parse_grouped(std::string_view text);

}  // namespace lockmark::trace
