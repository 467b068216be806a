// Fits text into the width of a terminal.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

namespace lockmark::report {

// The columns that a terminal needs for the text. Chinese characters take two.
std::size_t display_width(std::string_view utf8);

// The longest start of the text that fits into `width` columns.
std::string_view leading_columns(std::string_view utf8, std::size_t width);

// Lines of at most `width` columns, broken at spaces or between Chinese characters. Longer words
// stay whole.
std::vector<std::string> wrapped(std::string_view text, std::size_t width);

// The same for untrusted text: replaces control characters, and also breaks longer words.
std::vector<std::string> terminal_lines(std::string_view text, std::size_t width);

// `text` followed by a shell command. A long command is continued with backslashes, so that it can
// still be copied. Only a single word of the command can exceed `width`.
std::vector<std::string> command_lines(std::string_view text, std::string_view command,
                                       std::size_t width);

}  // namespace lockmark::report
