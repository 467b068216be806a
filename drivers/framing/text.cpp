#include "drivers/framing/text.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace lockmark::framing {
namespace {

bool is_printable_byte(char c) {
  return c >= ' ' && c <= '~';
}

}  // namespace

std::string printable(std::string_view bytes, std::size_t limit) {
  std::string text;
  for (const char c : bytes) {
    if (is_printable_byte(c)) {
      text += c;
    } else {
      text += fmt::format("\\x{:02x}", static_cast<unsigned char>(c));
    }
    if (text.size() > limit) return text.substr(0, limit - 3) + "...";
  }
  return text;
}

bool is_printable(std::string_view bytes) {
  return std::all_of(bytes.begin(), bytes.end(), is_printable_byte);
}

std::string in_quotes(std::string_view bytes) {
  return '"' + printable(bytes) + '"';
}

void append_item(std::string& line, std::string_view item, std::string_view separator) {
  if (item.empty() || line.size() > max_text_size) return;
  if (!line.empty()) line += separator;
  line += printable(item);
}

std::string upper_case(std::string_view text) {
  std::string upper{text};
  for (char& c : upper) {
    if (c >= 'a' && c <= 'z') c = static_cast<char>(c - 'a' + 'A');
  }
  return upper;
}

bool is_word_character(char c) {
  return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '_';
}

std::string short_hash(std::string_view bytes) {
  std::uint32_t hash = 2166136261U;  // FNV-1a
  for (const char c : bytes) hash = (hash ^ static_cast<unsigned char>(c)) * 16777619U;
  return fmt::format("{:06x}", (hash >> 24) ^ (hash & 0xffffffU));
}

}  // namespace lockmark::framing
