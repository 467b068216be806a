#include "drivers/mysql/framing/mysql_response.hpp"

#include "drivers/mysql/framing/mysql_values.hpp"

namespace lockmark::framing {
namespace {

constexpr std::uint64_t mysql_more_results = 0x08;  // a status flag

std::uint64_t mysql_status(std::string_view packet, bool is_eof) {
  byte_reader in{packet.substr(1)};
  if (is_eof) {
    in.take(2);  // warnings
  } else {
    mysql_integer(in);  // affected rows
    mysql_integer(in);  // last insert id
  }
  return in.little_endian(2);
}

}  // namespace

parsed mysql_packet(std::string_view input, std::size_t at) {
  if (input.size() < at + mysql_header_size) return incomplete;
  const std::uint64_t size = byte_reader{input.substr(at)}.little_endian(3);
  return sized_message(input, at + mysql_header_size + size);
}

std::optional<std::string_view> mysql_response_scanner::find_error(std::string_view input,
                                                                   bool sends_eof) {
  std::string_view error;
  while (state_ != state::done && error.empty() && offset_ < max_lookahead) {
    const parsed next = mysql_packet(input, offset_);
    if (next.then_opaque) break;
    if (next.size == 0) return std::nullopt;
    const std::string_view packet = input.substr(0, next.size).substr(offset_ + mysql_header_size);
    offset_ = next.size;
    if (packet.empty() || packet.starts_with("\xff\xff\xff")) continue;  // a progress report
    if (packet[0] == '\xff') error = packet;
    state_ = after(packet, sends_eof);
  }
  *this = {};
  return error;
}

mysql_response_scanner::state mysql_response_scanner::after(std::string_view packet,
                                                            bool sends_eof) {
  const state after_definitions = sends_eof ? state::separator : state::rows;
  const auto after_result = [packet](bool is_eof) {
    return (mysql_status(packet, is_eof) & mysql_more_results) != 0 ? state::result : state::done;
  };
  switch (state_) {
    case state::result: {
      if (packet[0] == 0) return after_result(false);
      if (packet[0] == '\xfb') return state::done;  // the server waits for a local file
      byte_reader in{packet};
      definitions_ = mysql_integer(in);
      // If metadata is optional, another byte reports whether it follows.
      return in.empty() || in.byte() != 0 ? state::definitions : after_definitions;
    }
    case state::definitions: return --definitions_ > 0 ? state::definitions : after_definitions;
    case state::separator:
      return (mysql_status(packet, true) & mysql_cursor_exists) != 0 ? state::done : state::rows;
    case state::rows: return packet[0] == '\xfe' ? after_result(sends_eof) : state::rows;
    case state::done: break;
  }
  return state::done;
}

}  // namespace lockmark::framing
