// Parses an integer strictly.
#pragma once

#include <charconv>
#include <concepts>
#include <optional>
#include <string_view>

namespace lockmark {

// All of `text` as a number. No value if it is anything else, or out of range.
template <std::integral Number, int Base = 10>
std::optional<Number> whole_number(std::string_view text) {
  Number n{};
  const auto [stop, error] = std::from_chars(text.data(), text.data() + text.size(), n, Base);
  if (error != std::errc{} || stop != text.data() + text.size()) return std::nullopt;
  return n;
}

}  // namespace lockmark
