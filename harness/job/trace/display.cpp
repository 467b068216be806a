#include "harness/job/trace/display.hpp"

#include <fmt/format.h>

#include "harness/base/strings.hpp"

namespace lockmark::trace {
namespace {

// The size of the UTF-8 character at the start of the text, or 0 if it is invalid.
std::size_t character_size(std::string_view text) {
  const auto byte = [&](std::size_t i) {
    return i < text.size() ? static_cast<unsigned char>(text[i]) : 0U;
  };
  const unsigned lead = byte(0);
  if (lead < 0x80) return 1;
  if (lead < 0xc2 || lead > 0xf4) return 0;
  if ((lead == 0xe0 && byte(1) < 0xa0) || (lead == 0xed && byte(1) > 0x9f) ||
      (lead == 0xf0 && byte(1) < 0x90) || (lead == 0xf4 && byte(1) > 0x8f))
    return 0;
  const std::size_t size = 2U + (lead >= 0xe0 ? 1U : 0U) + (lead >= 0xf0 ? 1U : 0U);
  for (std::size_t i = 1; i < size; ++i) {
    if ((byte(i) & 0xc0U) != 0x80U) return 0;
  }
  return size;
}

bool is_control_character(std::string_view character) {
  return character < " " || (character >= "\x7f" && character < "\xc2\xa0");
}

}  // namespace

std::string displayable(std::string_view text, std::size_t max_bytes) {
  std::string shown;
  while (!text.empty()) {
    const std::size_t size = character_size(text);
    const std::string_view character = text.substr(0, size == 0 ? 1 : size);
    if (shown.size() + character.size() > max_bytes) return shown + "...";
    shown += size == 0 || is_control_character(character) ? "?" : character;
    text.remove_prefix(character.size());
  }
  return shown;
}

std::string columns_option(std::string_view mapping) {
  return "--columns " + shell_quoted(displayable(mapping));
}

}  // namespace lockmark::trace
