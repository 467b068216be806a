// Decodes, measures and truncates UTF-8. The text may be invalid, and no locale is used.
#pragma once

#include <cstddef>
#include <optional>
#include <string_view>

namespace lockmark {

struct utf8_character {
  std::string_view bytes;        // at least one
  std::optional<char32_t> code;  // unset if the bytes are an invalid or incomplete sequence

  // Whether it is valid, and neither a C0 or C1 control character nor DEL.
  bool is_printable() const { return code && *code >= U' ' && (*code < 0x7f || *code >= 0xa0); }
  // Its width on a terminal. A character that is not printable is shown as one column.
  std::size_t columns() const;
};

// Removes the first character and returns it. REQUIRES: `text` is not empty.
utf8_character take_character(std::string_view& text);

// The longest start of the text that has at most `max_bytes` and does not split a character.
std::string_view leading_bytes(std::string_view text, std::size_t max_bytes);

}  // namespace lockmark
