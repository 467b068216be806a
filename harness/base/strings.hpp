// Small operations on ASCII text. Returned views point into the argument.
#pragma once

#include <algorithm>
#include <string>
#include <string_view>
#include <vector>

namespace lockmark {

inline constexpr std::string_view white_space = " \t\r\n";

inline std::string lower_case(std::string_view text) {
  std::string lower(text);
  for (char& c : lower) {
    if (c >= 'A' && c <= 'Z') c = static_cast<char>(c - 'A' + 'a');
  }
  return lower;
}

// The text without these characters at either end.
inline std::string_view trimmed(std::string_view text, std::string_view characters = white_space) {
  text.remove_prefix(std::min(text.find_first_not_of(characters), text.size()));
  return text.substr(0, text.find_last_not_of(characters) + 1);
}

// The pieces between separators. Empty pieces are kept, except for the last one.
inline std::vector<std::string_view> split(std::string_view text, char separator) {
  std::vector<std::string_view> pieces;
  while (!text.empty()) {
    pieces.push_back(text.substr(0, text.find(separator)));
    text.remove_prefix(std::min(pieces.back().size() + 1, text.size()));
  }
  return pieces;
}

}  // namespace lockmark
