// Helpers for the one-line descriptions of messages.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace lockmark::framing {

inline constexpr std::size_t max_text_size = 300;
inline constexpr std::size_t max_name_size = 64;

// Replaces bytes outside printable ASCII with \xNN. A result longer than `limit` is cut to that
// length and ends with "...".
std::string printable(std::string_view bytes, std::size_t limit = max_text_size);
bool is_printable(std::string_view bytes);

// A printable value in double quotes.
std::string in_quotes(std::string_view bytes);

// Appends `item`, after `separator` if `line` is not empty. Does nothing if the line is full.
void append_item(std::string& line, std::string_view item, std::string_view separator = " ");

std::string upper_case(std::string_view text);
bool is_word_character(char c);

// Six hexadecimal digits that are the same in every run.
std::string short_hash(std::string_view bytes);

}  // namespace lockmark::framing
