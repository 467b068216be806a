// Small operations on ASCII text. Returned views point into the argument.
#pragma once

#include <algorithm>
#include <cstdint>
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

// The same for any of several separators, and without empty pieces.
inline std::vector<std::string> words_in(std::string_view text, std::string_view separators) {
  std::vector<std::string> words;
  for (auto at = text.find_first_not_of(separators); at != text.npos;) {
    const auto end = text.find_first_of(separators, at);
    words.emplace_back(text.substr(at, end - at));
    at = text.find_first_not_of(separators, end);
  }
  return words;
}

// Removes the prefix if the text starts with it.
inline bool take_prefix(std::string_view& text, std::string_view prefix) {
  if (!text.starts_with(prefix)) return false;
  text.remove_prefix(prefix.size());
  return true;
}

// The text with a backslash before each special character.
inline std::string backslashed(std::string_view text, std::string_view special) {
  std::string escaped;
  for (const char c : text) {
    if (special.find(c) != special.npos) escaped += '\\';
    escaped += c;
  }
  return escaped;
}

// The text in single quotes, as one word for a POSIX shell.
inline std::string shell_quoted(std::string_view text) {
  std::string quoted = "'";
  for (const char c : text) quoted += c == '\'' ? std::string("'\\''") : std::string(1, c);
  return quoted + "'";
}

// Groups the digits at the end of a whole number: "207328" becomes "207,328".
inline std::string with_separators(std::string number) {
  const std::size_t first_digit = number.find_last_not_of("0123456789") + 1;
  for (std::size_t end = number.size(); end > first_digit + 3; end -= 3) {
    number.insert(end - 3, 1, ',');
  }
  return number;
}

inline std::string with_separators(std::uint64_t count) {
  return with_separators(std::to_string(count));
}

// "1 run" or "2 runs".
inline std::string counted(std::uint64_t count, std::string_view noun) {
  return with_separators(count) + ' ' + std::string(noun) + (count == 1 ? "" : "s");
}

}  // namespace lockmark
