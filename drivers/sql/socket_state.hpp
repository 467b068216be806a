// The kernel's view of a socket that a client library owns. Each function is one system call.
#pragma once

#include <cstdint>

namespace lockmark::sql {

// All 0 for a descriptor that is not a TCP connection.
struct socket_bytes {
  std::uint64_t received = 0;
  std::uint64_t sent = 0;  // without retransmissions
  std::uint64_t acknowledged = 0;
};
socket_bytes bytes_through(int fd);

// Whether bytes, or the end of the connection, can be read.
bool has_input(int fd);

}  // namespace lockmark::sql
