// Recognizes the ids that lockmark gives its runs, so that clean-up can tell lockmark's data from
// other data with a similar name.
#pragma once

#include <cstddef>
#include <string_view>

namespace lockmark {

// True for a UTC timestamp of 14 digits followed by four hexadecimal digits.
constexpr bool is_run_id(std::string_view id) {
  constexpr std::string_view digits = "0123456789";
  constexpr std::size_t timestamp_length = 14;
  constexpr std::size_t none = std::string_view::npos;
  return id.size() == timestamp_length + 4 && id.find_first_not_of(digits) >= timestamp_length &&
         id.find_first_not_of("0123456789abcdef") == none;
}

}  // namespace lockmark
