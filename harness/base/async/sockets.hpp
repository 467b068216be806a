// Local sockets that no event loop serves. A function that fails returns no descriptor, and leaves
// the reason in errno.
#pragma once

#include <cstdint>
#include <string>

#include "harness/base/unique_fd.hpp"

namespace lockmark {

// A nonblocking TCP listener on 127.0.0.1. Port 0 is replaced by a free port. As for most servers,
// lingering connections do not keep a port in use.
unique_fd listen_on_loopback(std::uint16_t& port);

// Takes a name in this network namespace, by an abstract Unix socket, until the descriptor is
// closed. Fails with EADDRINUSE if the name is taken.
unique_fd reserve_name(const std::string& name);
bool is_name_reserved(const std::string& name);

}  // namespace lockmark
