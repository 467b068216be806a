// TCP sockets that are handed to the C client as descriptors. All are non-blocking.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string>
#include <system_error>

#include "harness/base/async/loop.hpp"
#include "harness/base/unique_fd.hpp"

namespace lockmark::zookeeper {

// A deadline for waits that the caller can also cancel. Such a wait is made in short steps.
struct wait_limit {
  loop* on;
  time_point deadline;
  const bool* is_cancelled;

  bool is_reached() const { return *is_cancelled || on->now() >= deadline; }
  time_point next_step() const {
    return std::min(deadline, on->now() + std::chrono::milliseconds(100));
  }
};

// `address` is numeric.
task<std::error_code> connect_socket(std::string address, std::uint16_t port, wait_limit limit,
                                     unique_fd& connected);

// Connects two sockets to each other over loopback. A connection from anybody else is closed
// unread, and no port stays open. Unlike socketpair(), TCP supports what session_socket.hpp needs.
task<std::error_code> connect_socket_pair(wait_limit limit, unique_fd& one, unique_fd& other);

// "127.0.0.1:PORT", where this process has reserved a port and refuses every connection. Throws
// no_server.
const std::string& refusing_address();

// The local address of connections to this numeric address, or "". Sends nothing.
std::string source_address_for(const std::string& address, std::uint16_t port);

}  // namespace lockmark::zookeeper
