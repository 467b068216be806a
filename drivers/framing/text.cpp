#include "drivers/framing/text.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace lockmark::framing {
namespace {

bool is_printable_byte(char c) {
  return c >= ' ' && c <= '~';
}

// The hexadecimal digits at the start of a text.
std::string_view hex_prefix(std::string_view text) {
  return text.substr(0, text.find_first_not_of("0123456789abcdefABCDEF"));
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

std::string cut_middle(std::string_view text, std::size_t limit) {
  if (text.size() <= limit) return std::string{text};
  const auto splits_word = [text](std::size_t at) {
    return is_word_character(text[at - 1]) && is_word_character(text[at]);
  };
  const std::size_t half = (limit - 3) / 2;
  std::size_t head = half;
  std::size_t tail = half;
  while (head > 0 && splits_word(head)) --head;
  while (tail > 0 && splits_word(text.size() - tail)) --tail;
  if (head <= 1) head = half;  // nothing is left, or only a quote
  if (tail <= 1) tail = half;
  return fmt::format("{}...{}", text.substr(0, head), text.substr(text.size() - tail));
}

std::string short_value(std::string_view bytes) {
  constexpr std::size_t max_value_size = 180;
  return cut_middle(printable(cut_middle(bytes, max_value_size), 4 * max_value_size),
                    max_value_size);
}

void append_value(std::string& list, std::string_view value) {
  list = cut_middle(list + (list.empty() ? "" : ", ") + short_value(value), max_text_size);
}

std::string without_hashes(std::string_view text) {
  constexpr std::size_t shortest_digest = 4;  // a group of a UUID
  constexpr std::string_view separators = "-_.";
  std::string rest;
  while (!text.empty()) {
    const std::string_view run = hex_prefix(text);
    if (run.empty() && separators.find(text[0]) == std::string_view::npos) rest += text[0];
    const bool has_digit = run.find_first_of("0123456789") != std::string_view::npos;
    if (!has_digit && run.size() < shortest_digest) rest += run;
    text.remove_prefix(std::max<std::size_t>(run.size(), 1));
  }
  return rest;
}

std::string hashes_in(std::string_view text) {
  constexpr std::size_t shortest_hash = 8;
  std::string hashes;
  while (!text.empty()) {
    const std::size_t sign = text.starts_with('-') ? 1 : 0;
    const std::size_t digits = hex_prefix(text.substr(sign)).size();
    if (digits >= shortest_hash) append_item(hashes, text.substr(0, sign + digits));
    text.remove_prefix(std::max<std::size_t>(sign + digits, 1));
  }
  return hashes;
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

bool is_among(std::string_view word, std::initializer_list<std::string_view> list) {
  return std::find(list.begin(), list.end(), word) != list.end();
}

std::string short_hash(std::string_view bytes) {
  std::uint32_t hash = 2166136261U;  // FNV-1a
  for (const char c : bytes) hash = (hash ^ static_cast<unsigned char>(c)) * 16777619U;
  return fmt::format("{:06x}", (hash >> 24) ^ (hash & 0xffffffU));
}

}  // namespace lockmark::framing
