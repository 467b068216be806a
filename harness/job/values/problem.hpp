// The error of every parser of configuration text, which returns std::expected<T, problem>.
//
// Parsers throw nothing and know neither file nor line. The layer that does (option.hpp) puts
// "file:line: key: " in front of the sentence.
#pragma once

#include <expected>
#include <string>
#include <string_view>

namespace lockmark::config {

// Why a text is not a value: one clause without a full stop, "expected a duration ..., not '5'".
struct problem {
  std::string sentence;

  // Lets a parser return a problem as directly as a value.
  template <class T>
  operator std::expected<T, problem>() const {
    return std::unexpected(*this);
  }
};

// A user's text as errors show it: in single quotes, control characters as '?', at most 60
// characters.
std::string in_quotes(std::string_view text);

// "expected <what>, not '<text>'" with an optional reason, ", which <reason>".
problem expected(std::string_view what, std::string_view text, std::string_view reason = {});

}  // namespace lockmark::config
