// Name resolution with a deadline, and the order in which the addresses of a name are tried.
#pragma once

#include <cstdint>
#include <string>
#include <system_error>
#include <vector>

#include "harness/base/async/loop.hpp"

namespace lockmark {

struct resolved_host {
  std::error_code error{};
  std::vector<std::string> addresses{};  // numeric; at least one unless there is an error
};

// A numeric address and the path of a Unix socket resolve to themselves without a lookup.
task<resolved_host> resolve_host(loop& l, std::string host, time_point deadline);

// For code that has no loop. Also ends on SIGINT and SIGTERM.
resolved_host resolve_host_and_block(const std::string& host, duration limit);

// Tries each address briefly, and then those that were silent for the rest of the time. A silent
// address goes to the end of the list for later connections of this process.
//
//   address_attempts attempts(l, found.addresses, port, deadline);
//   while (attempts.next()) {
//     connect to attempts.address() by attempts.connect_by(); stop on success
//     if it timed out: attempts.was_silent();
//   }
class address_attempts {
 public:
  address_attempts(loop& l, std::vector<std::string> addresses, std::uint16_t port,
                   time_point deadline);

  // False if no address or no time is left. The first address is tried even without time.
  bool next();
  const std::string& address() const { return queue_[started_ - 1]; }
  // The limit for the TCP handshake. The login that follows has until the deadline.
  time_point connect_by() const { return connect_by_; }
  void was_silent();

 private:
  loop& loop_;
  std::vector<std::string> queue_;
  std::size_t distinct_;
  std::uint16_t port_;
  time_point deadline_;
  std::size_t started_ = 0;
  time_point connect_by_{};
};

// Whether the TCP handshake of a client library's socket has completed.
bool is_connected(int socket);

}  // namespace lockmark
