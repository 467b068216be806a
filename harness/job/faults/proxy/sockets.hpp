// Socket helpers for the proxies.
#pragma once

#include <sys/socket.h>

#include <cstdint>
#include <string>

#include "harness/base/time/clock.hpp"
#include "harness/base/unique_fd.hpp"

namespace lockmark::faults {

struct address {
  sockaddr_storage bytes{};
  socklen_t size = 0;
  const sockaddr* generic() const { return reinterpret_cast<const sockaddr*>(&bytes); }
};

// Throws std::runtime_error if `text` is not an IP address.
address numeric_address(const std::string& text, std::uint16_t port);

inline constexpr duration resolve_limit = std::chrono::seconds{4};

// The host's first address that accepts a connection, or else its first. Takes at most
// `resolve_limit`. Throws std::runtime_error with a sentence.
address resolve(const std::string& host, std::uint16_t port);

void set_option(int socket, int level, int name, int value);

// A socket that is bound to this port of 127.0.0.1 and does not listen yet. Port 0 is replaced by a
// free one. Several such sockets can share a port. Throws std::runtime_error.
unique_fd bind_loopback(std::uint16_t& port);

// Makes close() send a reset, even with unread data on the other side.
void abort_at_close(int socket);

// True if a socket could not be made because there are too many.
bool is_shortage(int error);

}  // namespace lockmark::faults
