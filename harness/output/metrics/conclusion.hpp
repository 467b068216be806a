// Helpers for studies that export their conclusion. They read it from the command's JSON document,
// so that the metrics agree with the report.
#pragma once

#include <algorithm>
#include <limits>
#include <string>
#include <string_view>

#include "harness/analysis/stored/decode.hpp"
#include "harness/output/metrics/family_builder.hpp"

namespace lockmark::metrics {

inline constexpr double infinity = std::numeric_limits<double>::infinity();

// The position of `word` in `words`.
inline std::ptrdiff_t code_of(const std::string& word,
                              std::initializer_list<std::string_view> words) {
  return std::ranges::find(words, word) - words.begin();
}

}  // namespace lockmark::metrics
