// The address of one server.
#pragma once

#include <fmt/format.h>

#include <cstdint>
#include <string>

namespace lockmark {

struct host_port {
  // A name, an address (IPv6 without brackets), or the absolute path of a Unix socket. For
  // PostgreSQL the path is the socket's directory and the port selects the file, as in libpq.
  std::string host;
  std::uint16_t port = 0;

  bool is_unix_socket() const { return host.starts_with('/'); }

  auto operator<=>(const host_port&) const = default;
};

// "host:port", with brackets around an IPv6 address; only the path of a Unix socket.
inline std::string to_string(const host_port& h) {
  if (h.is_unix_socket()) return h.host;
  const bool is_ipv6 = h.host.contains(':');
  return fmt::format("{}{}{}:{}", is_ipv6 ? "[" : "", h.host, is_ipv6 ? "]" : "", h.port);
}

// Every backend's message about a certificate for another name contains this advice.
inline constexpr const char* other_name_advice =
    "if this is the right server, set server-name=NAME in the URL to a name in its certificate";

}  // namespace lockmark
