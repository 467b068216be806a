// The meaning of every verdict that lockmark prints, for `lockmark help WORD`.
#pragma once

#include <span>
#include <string_view>

namespace lockmark::cli {

struct verdict_word {
  std::string_view question;   // that it answers; words for one question are adjacent
  std::string_view spellings;  // separated by commas, the usual one first
  std::string_view meaning;
};

// A word that answers several questions appears once for each.
std::span<const verdict_word> verdict_words();

}  // namespace lockmark::cli
