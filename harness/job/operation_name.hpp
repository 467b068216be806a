// The rule for the name of an operation. The name is part of job keys and limits, such as
// "checkout.p99<5ms", so it cannot contain a dot.
#pragma once

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <string_view>

#include "harness/job/values/problem.hpp"

namespace lockmark::config {

// Nothing if the name is valid.
inline std::optional<problem> operation_name_problem(std::string_view name) {
  constexpr std::size_t longest = 32;
  const auto is_letter = [](char c) { return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z'); };
  const auto is_allowed = [&](char c) {
    return is_letter(c) || (c >= '0' && c <= '9') || c == '_' || c == '-';
  };
  if (!name.empty() && name.size() <= longest && is_letter(name.front()) &&
      std::ranges::all_of(name, is_allowed)) {
    return std::nullopt;
  }
  return expected(fmt::format("an operation name of at most {} ASCII letters, digits, '_' and '-' "
                              "that starts with a letter",
                              longest),
                  name);
}

}  // namespace lockmark::config
