#include "deploy/local/ports.hpp"

#include <fmt/format.h>

#include <cerrno>
#include <cstring>
#include <fstream>
#include <random>

#include "deploy/local/error.hpp"
#include "harness/base/async/sockets.hpp"

namespace lockmark::local {
namespace {

constexpr int lowest_random_port = 10'000;

int first_outgoing_port() {
  int low = 0;
  std::ifstream in("/proc/sys/net/ipv4/ip_local_port_range");
  return in >> low && low > lowest_random_port + 1000 ? low : 32'768;
}

}  // namespace

int port_source::take(std::string_view server) {
  if (!next_) return take_random(server);
  const int port = *next_;
  ++*next_;
  if (port < 1 || port > 65'535) {
    throw start_error(fmt::format("{} cannot listen on port {}: a port is a number from 1 to 65535",
                                  server, port));
  }
  const int error = try_to_take(port);
  if (error == EADDRINUSE) {
    throw start_error(
        fmt::format("port {} on 127.0.0.1 is already in use, so {} cannot listen on it; choose "
                    "another port, or omit --port to use any free port",
                    port, server));
  }
  if (error != 0) {
    throw start_error(
        fmt::format("{} cannot listen on 127.0.0.1:{}: {}", server, port, std::strerror(error)));
  }
  return port;
}

int port_source::try_to_take(int port) {
  auto number = static_cast<std::uint16_t>(port);
  unique_fd reserved = reserve_name(fmt::format("lockmark/port/{}", port));
  if (!reserved || !listen_on_loopback(number)) return errno;
  taken_.emplace(port, std::move(reserved));
  return 0;
}

int port_source::take_random(std::string_view server) {
  std::random_device random;
  std::uniform_int_distribution<int> any(lowest_random_port, first_outgoing_port() - 1);
  for (int attempt = 0; attempt < 1000; ++attempt) {
    const int port = any(random);
    if (try_to_take(port) == 0) return port;
  }
  throw start_error(fmt::format("no free port on 127.0.0.1 was found for {}", server));
}

}  // namespace lockmark::local
