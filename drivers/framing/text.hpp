// Helpers for the one-line descriptions of messages.
#pragma once

#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <string>
#include <string_view>

namespace lockmark::framing {

inline constexpr std::size_t max_text_size = 600;
inline constexpr std::size_t max_name_size = 64;

// Replaces bytes outside printable ASCII with \xNN. A result longer than `limit` is cut to that
// length and ends with "...".
std::string printable(std::string_view bytes, std::size_t limit = max_text_size);
bool is_printable(std::string_view bytes);

// A printable value in double quotes.
std::string in_quotes(std::string_view bytes);

// Appends `item`, after `separator` if `line` is not empty. Does nothing if the line is full.
void append_item(std::string& line, std::string_view item, std::string_view separator = " ");

// Replaces the middle of a text that is longer than `limit` with "...". It cuts between words if
// it can, because part of one key may look like another key. REQUIRES: limit >= 3.
std::string cut_middle(std::string_view text, std::size_t limit);

// The printable form of a value, cut in the middle if it is much longer than a SHA-512 digest.
std::string short_value(std::string_view bytes);

// Appends to a comma-separated list. A list that is too long loses its middle.
void append_value(std::string& list, std::string_view value);

// Removes numbers, hexadecimal digests, and the signs and separators that can vary with them.
std::string without_hashes(std::string_view text);

// The long numbers and hexadecimal digests in a text, separated by spaces.
std::string hashes_in(std::string_view text);

std::string upper_case(std::string_view text);
bool is_word_character(char c);
bool is_among(std::string_view word, std::initializer_list<std::string_view> list);

// Six hexadecimal digits that are the same in every run.
std::string short_hash(std::string_view bytes);

}  // namespace lockmark::framing
