// Finds the end of a MySQL response, which can have several results and can end with an error.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

#include "drivers/framing/parser.hpp"

namespace lockmark::framing {

inline constexpr std::size_t mysql_header_size = 4;
inline constexpr std::uint64_t mysql_cursor_exists = 0x40;  // a status flag

// The packet at offset `at`. The size in the result counts from the start of `input`.
parsed mysql_packet(std::string_view input, std::size_t at = 0);

class mysql_response_scanner {
 public:
  // `input` starts with the response to a query or an execution. Returns its error packet without
  // the header, or an empty view if there is none within max_lookahead. Returns nothing if more
  // input is needed, and then resumes in the next call.
  std::optional<std::string_view> find_error(std::string_view input, bool sends_eof);

 private:
  enum class state : std::uint8_t { result, definitions, separator, rows, done };

  state after(std::string_view packet, bool sends_eof);

  state state_ = state::result;
  std::size_t offset_ = 0;
  std::uint64_t definitions_ = 0;  // of columns, still to come
};

}  // namespace lockmark::framing
