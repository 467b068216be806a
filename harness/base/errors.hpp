// Exceptions for people to read. Each carries one sentence and no password.
#pragma once

#include <fmt/core.h>

#include <stdexcept>
#include <string>
#include <utility>

namespace lockmark {

// The user asked for something impossible: one sentence, exit status 2.
struct usage_error : std::runtime_error {
  using runtime_error::runtime_error;

  template <class First, class... Others>
  usage_error(fmt::format_string<First, Others...> sentence, First&& first, Others&&... others)
      : runtime_error(
            fmt::format(sentence, std::forward<First>(first), std::forward<Others>(others)...)) {}
};

// The client's code differs between machines or runs, which makes the result invalid.
struct other_code_error : usage_error {
  using usage_error::usage_error;
};

// A job was refused because its clients exceed a limit.
struct too_many_clients : usage_error {
  too_many_clients(const std::string& sentence, bool of_this_machine)
      : usage_error(sentence), is_own_limit(of_this_machine) {}

  bool is_own_limit;  // of the load generator, such as its memory, and not of a server
};

}  // namespace lockmark
