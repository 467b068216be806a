#include "drivers/mysql/connection/tls_offer.hpp"

#include <poll.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <cstddef>
#include <string_view>

namespace lockmark::mysql {

// A greeting has a header, the protocol's number, a version that ends with NUL, a connection id,
// eight bytes of the scramble, a filler, and the lower two bytes of the capabilities.
tls_offer peek_tls_offer(int fd) {
  constexpr std::size_t header_bytes = 4;
  constexpr std::size_t version_end_to_tls_byte = 15;
  constexpr unsigned tls_bit = 0x08;  // CLIENT_SSL, in the second byte of the capabilities
  constexpr char protocol = 10;
  constexpr std::size_t most_bytes = 1024;

  pollfd state{.fd = fd, .events = POLLIN | POLLRDHUP, .revents = 0};
  if (poll(&state, 1, 0) <= 0) return tls_offer::nothing_yet;
  if ((state.revents & (POLLERR | POLLNVAL)) != 0) return tls_offer::absent;
  std::array<char, most_bytes> bytes{};
  const ssize_t size = recv(fd, bytes.data(), bytes.size(), MSG_PEEK | MSG_DONTWAIT);
  if (size <= 0) return tls_offer::absent;

  const auto byte = [&bytes](std::size_t at) {
    return std::size_t{static_cast<unsigned char>(bytes.at(at))};
  };
  const std::size_t packet_bytes = header_bytes + (byte(0) | (byte(1) << 8U) | (byte(2) << 16U));
  const std::string_view packet(bytes.data(),
                                std::min(packet_bytes, static_cast<std::size_t>(size)));
  if (packet.size() > header_bytes && packet[header_bytes] != protocol) return tls_offer::absent;
  const std::size_t version_end = packet.find('\0', header_bytes);
  if (version_end != std::string_view::npos &&
      version_end + version_end_to_tls_byte < packet.size()) {
    const bool has_tls = (byte(version_end + version_end_to_tls_byte) & tls_bit) != 0;
    return has_tls ? tls_offer::present : tls_offer::absent;
  }
  const bool has_ended = (state.revents & POLLRDHUP) != 0;
  const bool has_more = !has_ended && packet.size() < std::min(packet_bytes, most_bytes);
  return has_more ? tls_offer::incomplete : tls_offer::absent;
}

}  // namespace lockmark::mysql
