// Tells whether an address, an agent or a connection belongs to this machine.
#pragma once

#include <string>

#include "harness/base/unique_fd.hpp"

namespace lockmark::agents {

// Whether `host` means "this machine" wherever it is used: localhost, or a loopback or unspecified
// address. Does not query DNS.
bool is_loopback(const std::string& host);

// Whether `host` is a loopback address here. Unlike is_loopback(), it resolves names. This
// machine's own name does not count, because other machines resolve it to this one too.
bool resolves_to_loopback(const std::string& host);

// A randomly named socket that only processes on this network stack can find. Host names and
// namespace ids would not do, because cloned machines share them.
class network_mark {
 public:
  network_mark();
  const std::string& name() const { return name_; }

  static bool exists_here(const std::string& name);

 private:
  std::string name_;
  unique_fd socket_;
};

// Two processes of one machine see the same files with the same rights if this text is equal.
std::string file_view();

// Whether the other end of a loopback TCP connection belongs to this process's user. Throws
// std::runtime_error if the kernel cannot tell.
bool peer_is_same_user(int socket);

}  // namespace lockmark::agents
