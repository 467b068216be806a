// Recognizes the ids that lockmark gives its runs, so that clean-up can tell lockmark's data from
// other data with a similar name.
#pragma once

#include <cstddef>
#include <string_view>

namespace lockmark {

// True for a UTC timestamp of 14 digits followed by four hexadecimal digits, and for "doctor"
// followed by a process id, which older releases used.
constexpr bool is_run_id(std::string_view id) {
  constexpr std::string_view digits = "0123456789";
  constexpr std::string_view doctor = "doctor";
  constexpr std::size_t timestamp_length = 14;
  constexpr std::size_t none = std::string_view::npos;
  if (id.starts_with(doctor)) {
    return id.size() > doctor.size() && id.find_first_not_of(digits, doctor.size()) == none;
  }
  return id.size() == timestamp_length + 4 && id.find_first_not_of(digits) >= timestamp_length &&
         id.find_first_not_of("0123456789abcdef") == none;
}

}  // namespace lockmark
