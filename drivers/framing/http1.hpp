// Splits one direction of an HTTP/1.1 connection into heads, bodies and chunks.
#pragma once

#include <cstdint>
#include <string_view>

#include "drivers/framing/parser.hpp"

namespace lockmark::framing {

struct http_part {
  std::string_view start_line{};  // only for a head
  std::string_view content{};     // of a body or a chunk
  bool is_last = false;           // of its request or response
  bool has_length = true;         // false for a head with neither Content-Length nor chunks
};

class http_splitter {
 public:
  // Follows the contract of `parser`.
  parsed next(std::string_view input, http_part& part);

  // For a response that has no body although its head declares one.
  void skip_body() { state_ = state::head; }

 private:
  enum class state : std::uint8_t { head, body, chunk_size, chunk_data, trailers };

  parsed head(std::string_view input, http_part& part);
  parsed chunk(std::string_view input, http_part& part);
  std::size_t size_through(std::string_view input, std::string_view end);

  state state_ = state::head;
  std::size_t searched_ = 0;
  std::size_t content_start_ = 0;
  std::uint64_t content_size_ = 0;
};

}  // namespace lockmark::framing
