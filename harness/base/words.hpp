// Lists of words that are written as one string.
#pragma once

#include <string_view>

namespace lockmark {

// Whether the word is in a list that is separated by spaces or commas, such as "read, write". For
// lists of patterns, see matches_any() in glob.hpp.
constexpr bool is_one_of(std::string_view word, std::string_view list) {
  constexpr auto none = std::string_view::npos;
  constexpr auto separates = [](char c) { return c == ' ' || c == ','; };
  if (word.empty() || word.find_first_of(" ,") != none) return false;
  for (auto at = list.find(word); at != none; at = list.find(word, at + 1)) {
    const auto end = at + word.size();
    if ((at == 0 || separates(list[at - 1])) && (end == list.size() || separates(list[end]))) {
      return true;
    }
  }
  return false;
}

}  // namespace lockmark
