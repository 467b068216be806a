// The syntax of RESP2 and RESP3, the Redis serialization protocol. This scanner finds message
// boundaries in any client's traffic. The driver's reply_parser is separate because it is on the
// measured path, builds replies within a memory limit and must reject everything but RESP2.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "drivers/framing/parser.hpp"

namespace lockmark::framing {

// Finds the end of a value or an inline command, and resumes after incomplete input.
class resp_scanner {
 public:
  parsed value(std::string_view input);
  parsed inline_command(std::string_view input);

 private:
  std::size_t element_ = 0;    // offset of the first incomplete element
  std::size_t searched_ = 0;   // its header line does not end before this offset
  std::uint64_t missing_ = 1;  // elements that the value still needs
};

// A scalar, or the header of an aggregate.
struct resp_token {
  char type = 0;
  std::string_view text{};
  std::uint64_t children = 0;
  bool null = false;
};

// The functions below take a complete value.

// Removes the next token from `rest`, skipping attributes.
resp_token next_resp_token(std::string_view& rest);

// The command name and arguments of an array or an inline command.
std::vector<std::string_view> resp_arguments(std::string_view command);

// For example OK, 1, nil or ["a", 2].
std::string resp_text(std::string_view value);

}  // namespace lockmark::framing
