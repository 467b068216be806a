#include "drivers/framing/http1.hpp"

#include <algorithm>
#include <optional>

#include "drivers/framing/text.hpp"
#include "harness/base/whole_number.hpp"

namespace lockmark::framing {
namespace {

// `head` is in upper case and ends with an empty line.
std::optional<std::string_view> http_header(std::string_view head, std::string_view name) {
  const std::size_t at = head.find("\r\n" + std::string{name} + ':');
  if (at == std::string_view::npos) return std::nullopt;
  head.remove_prefix(head.find_first_not_of(" \t", at + name.size() + 3));
  head = head.substr(0, head.find('\r'));
  return head.substr(0, head.find_last_not_of(" \t") + 1);
}

}  // namespace

parsed http_splitter::next(std::string_view input, http_part& part) {
  if (state_ == state::head) return head(input, part);
  if (state_ != state::body) return chunk(input, part);
  const parsed result = sized_message(input, content_size_);
  if (result.size == 0) return result;
  part = {.content = input.substr(0, result.size), .is_last = true};
  state_ = state::head;
  return result;
}

// The size of the prefix that ends with `end`, or 0. Resumes an unsuccessful search.
std::size_t http_splitter::size_through(std::string_view input, std::string_view end) {
  const std::size_t at = input.find(end, searched_);
  const bool found = at != std::string_view::npos;
  searched_ = found ? 0 : input.size() - std::min(input.size(), end.size());
  return found ? at + end.size() : 0;
}

parsed http_splitter::head(std::string_view input, http_part& part) {
  if (input[0] < 'A' || input[0] > 'Z') return unparsable;
  const std::size_t from = searched_;
  const std::size_t size = size_through(input, "\r\n\r\n");
  const std::string_view seen = size == 0 ? input : input.substr(0, size);
  // Servers also accept lines that end without a CR. Waiting for one would stall the connection.
  if (seen.find("\n\n", from) != std::string_view::npos) return unparsable;
  if (size == 0) return incomplete;
  const std::string upper = upper_case(input.substr(0, size));
  part.start_line = input.substr(0, input.find("\r\n"));
  if (part.start_line.find("HTTP/1.") == std::string_view::npos) return unparsable;
  if (const auto encoding = http_header(upper, "TRANSFER-ENCODING")) {
    if (!encoding->ends_with("CHUNKED")) return unparsable;
    state_ = state::chunk_size;
  } else if (const auto length = http_header(upper, "CONTENT-LENGTH")) {
    const std::int64_t declared = whole_number<std::int64_t>(*length).value_or(-1);
    if (declared < 0) return unparsable;
    content_size_ = static_cast<std::uint64_t>(declared);
    if (declared > 0) state_ = state::body;
  } else {
    part.has_length = false;
  }
  part.is_last = state_ == state::head;
  return {.size = size};
}

parsed http_splitter::chunk(std::string_view input, http_part& part) {
  if (state_ == state::chunk_size) {
    content_start_ = size_through(input, "\n");
    if (content_start_ == 0) return incomplete;
    const std::string_view digits = input.substr(0, input.find_first_of("; \r\n"));
    const std::int64_t declared = whole_number<std::int64_t, 16>(digits).value_or(-1);
    if (declared < 0) return unparsable;
    content_size_ = static_cast<std::uint64_t>(declared);
    state_ = declared == 0 ? state::trailers : state::chunk_data;
  }
  if (state_ == state::trailers) {
    const std::size_t size = size_through(input, "\n\r\n");
    part.is_last = size > 0;
    if (part.is_last) state_ = state::head;
    return {.size = size};
  }
  const parsed result = sized_message(input, content_start_ + content_size_ + 2);
  if (result.size == 0) return result;
  part.content = input.substr(content_start_, content_size_);
  state_ = state::chunk_size;
  return result;
}

}  // namespace lockmark::framing
