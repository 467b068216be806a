#include "drivers/zookeeper/connection/frames.hpp"

#include <fmt/format.h>

#include "harness/base/byte_reader.hpp"

namespace lockmark::zookeeper {
namespace {

constexpr std::size_t stat_bytes = 68;

// Reserved request numbers.
constexpr std::int32_t notification = -1;
constexpr std::int32_t ping = -2;
constexpr std::int32_t login = -4;
constexpr std::int32_t watches = -8;
// The server echoes any number. This one is positive and far from those of the C client.
constexpr std::int32_t sasl_exchange = 0x7ffffffe;

// A negative length fails like one that is too large.
std::string_view take_sized(byte_reader& in, std::int32_t length) {
  return in.take(static_cast<std::uint64_t>(length));
}

void skip_text(byte_reader& in) {
  take_sized(in, in.int32());
}

// Nothing stands for null.
std::optional<std::string_view> take_data(byte_reader& in) {
  const std::int32_t length = in.int32();
  if (length == -1) return std::nullopt;
  return take_sized(in, length);
}

bool has_names(byte_reader& in) {
  constexpr std::int32_t none = -1;
  const std::int32_t count = in.int32();
  for (std::int32_t i = 0; i < count && in.ok(); ++i) skip_text(in);
  return count >= none && in.ok();
}

// One result per deletion and then an end marker. Each starts with a type, a flag that is set only
// in the marker, and an error code. A failed result repeats the code.
bool has_deletions(byte_reader& in) {
  constexpr std::int32_t deleted = 2;
  constexpr std::int32_t failed = -1;
  for (std::size_t n = 0; n <= deletions_per_request; ++n) {
    const std::int32_t type = in.int32();
    const bool is_marker = in.byte() != 0;
    if (type != deleted && type != failed) return false;
    if (is_marker != (n == deletions_per_request)) return false;
    in.take(type == failed && !is_marker ? 8 : 4);
  }
  return in.ok();
}

bool has_body(byte_reader& in, body what) {
  if (what == body::names) return has_names(in);
  if (what == body::deletions) return has_deletions(in);
  if (what == body::path || what == body::path_and_stat) skip_text(in);
  if (what == body::data_and_stat) take_data(in);
  if (what != body::nothing && what != body::path) in.take(stat_bytes);
  return in.ok();
}

struct reply_header {
  std::int32_t request = 0;
  std::int32_t error = 0;
};

reply_header take_header(byte_reader& in) {
  in.take(4);  // the length
  const std::int32_t request = in.int32();
  in.take(8);  // the transaction
  return {.request = request, .error = in.int32()};
}

std::string wrong_in_notification(byte_reader in) {
  const std::int32_t type = in.int32();
  in.take(4);  // the session's state
  skip_text(in);
  if (!in.ok()) return "a truncated notification";
  constexpr std::int32_t created = 1;
  constexpr std::int32_t children_changed = 4;
  if (type >= created && type <= children_changed) return "";
  return fmt::format("a notification of unknown type {}", type);
}

}  // namespace

std::optional<std::int64_t> frame_length(std::string_view begin) {
  if (begin.size() < 4) return std::nullopt;
  return std::int64_t{byte_reader(begin).int32()} + 4;
}

std::string wrong_in(std::string_view frame, std::optional<body> awaited) {
  byte_reader in(frame);
  const auto [request, error] = take_header(in);
  if (!in.ok()) return "a truncated message";
  if (request == notification) return wrong_in_notification(in);
  if (request == ping || request == login || request == watches) return "";
  if (!awaited) return fmt::format("a reply to request {}, which was never sent", request);
  if (error != 0 || has_body(in, *awaited)) return "";
  return fmt::format("a truncated reply to request {}", request);
}

bool grants_session(std::string_view frame) {
  constexpr std::size_t length_and_version = 8;
  byte_reader in(frame);
  in.take(length_and_version);
  return in.int32() > 0;  // the timeout
}

std::string sasl_request(std::string_view token) {
  constexpr std::size_t opcode = 102;
  std::string frame;
  for (const std::size_t field :
       {12 + token.size(), std::size_t{sasl_exchange}, opcode, token.size()}) {
    for (const unsigned shift : {24U, 16U, 8U, 0U}) frame += static_cast<char>(field >> shift);
  }
  return frame.append(token);
}

std::optional<sasl_reply> parse_sasl_reply(std::string_view frame) {
  byte_reader in(frame);
  const auto [request, error] = take_header(in);
  sasl_reply reply{.error = error};
  if (error == 0) reply.token = take_data(in);
  if (!in.ok() || request != sasl_exchange) return std::nullopt;
  return reply;
}

}  // namespace lockmark::zookeeper
