#include "harness/base/utf8.hpp"

#include <utf8proc.h>

#include <algorithm>
#include <iterator>

namespace lockmark {
namespace {

// The length of the sequence that this byte starts, or 0 if it starts none.
std::size_t sequence_length(char byte) {
  return static_cast<std::size_t>(utf8proc_utf8class[static_cast<unsigned char>(byte)]);
}

bool continues_sequence(char byte) {
  return (static_cast<unsigned char>(byte) & 0xc0U) == 0x80U;
}

}  // namespace

std::size_t utf8_character::columns() const {
  if (!code || !is_printable()) return 1;
  return static_cast<std::size_t>(utf8proc_charwidth(static_cast<utf8proc_int32_t>(*code)));
}

utf8_character take_character(std::string_view& text) {
  const std::size_t longest = std::min(sequence_length(text.front()), text.size());
  std::size_t size = 1;
  while (size < longest && continues_sequence(text[size])) ++size;
  utf8_character first{.bytes = text.substr(0, size), .code = std::nullopt};
  text.remove_prefix(size);
  utf8proc_int32_t code = 0;
  const auto* const bytes = reinterpret_cast<const utf8proc_uint8_t*>(first.bytes.data());
  if (utf8proc_iterate(bytes, std::ssize(first.bytes), &code) > 0)
    first.code = static_cast<char32_t>(code);
  return first;
}

std::string_view leading_bytes(std::string_view text, std::size_t max_bytes) {
  if (text.size() <= max_bytes) return text;
  while (max_bytes > 0 && continues_sequence(text[max_bytes])) --max_bytes;
  return text.substr(0, max_bytes);
}

}  // namespace lockmark
