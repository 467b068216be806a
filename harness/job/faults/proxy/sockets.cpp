#include "harness/job/faults/proxy/sockets.hpp"

#include <fmt/format.h>
#include <netdb.h>
#include <netinet/in.h>

#include <cerrno>
#include <cstring>
#include <stdexcept>

#include "harness/base/async/resolver.hpp"
#include "harness/base/async/scope.hpp"
#include "harness/base/async/stream.hpp"

namespace lockmark::faults {
namespace {

constexpr duration lookup_limit = std::chrono::milliseconds{2500};
constexpr duration probe_limit = resolve_limit - lookup_limit;

task<void> find_reachable(loop& l, std::vector<std::string> addresses, std::uint16_t port,
                          std::string& reachable) {
  address_attempts attempts(l, std::move(addresses), port, l.now() + probe_limit);
  while (attempts.next()) {
    stream probe(l);
    const std::error_code error =
        co_await probe.connect(attempts.address(), port, attempts.connect_by());
    if (error == std::errc::timed_out) attempts.was_silent();
    if (error) continue;
    reachable = attempts.address();
    co_return;
  }
}

}  // namespace

address numeric_address(const std::string& text, std::uint16_t port) {
  addrinfo hints{};
  hints.ai_flags = AI_NUMERICHOST;
  hints.ai_socktype = SOCK_STREAM;
  addrinfo* found = nullptr;
  const std::string service = fmt::format("{}", port);
  const int error = getaddrinfo(text.c_str(), service.c_str(), &hints, &found);
  if (error != 0) {
    throw std::runtime_error(
        fmt::format("cannot use the address '{}': {}", text, gai_strerror(error)));
  }
  address first;
  std::memcpy(&first.bytes, found->ai_addr, found->ai_addrlen);
  first.size = found->ai_addrlen;
  freeaddrinfo(found);
  return first;
}

address resolve(const std::string& host, std::uint16_t port) {
  const resolved_host found = resolve_host_and_block(host, lookup_limit);
  if (found.error) throw std::runtime_error(fmt::format("{}: {}", host, found.error.message()));
  std::string chosen = found.addresses.front();
  if (found.addresses.size() > 1) {
    const real_clock clock;
    loop l(clock);
    run_to_end(l, find_reachable(l, found.addresses, port, chosen));
  }
  return numeric_address(chosen, port);
}

void set_option(int socket, int level, int name, int value) {
  setsockopt(socket, level, name, &value, sizeof value);
}

unique_fd bind_loopback(std::uint16_t& port) {
  unique_fd door{socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0)};
  // With SO_REUSEPORT set first, port 0 could yield the port of another proxy.
  const auto share_port = [&door] {
    set_option(door.get(), SOL_SOCKET, SO_REUSEADDR, 1);
    set_option(door.get(), SOL_SOCKET, SO_REUSEPORT, 1);
  };
  if (port != 0) share_port();
  sockaddr_in here{};
  here.sin_family = AF_INET;
  here.sin_port = htons(port);
  here.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  socklen_t size = sizeof here;
  auto* const generic = reinterpret_cast<sockaddr*>(&here);
  if (bind(door.get(), generic, size) != 0 || getsockname(door.get(), generic, &size) != 0) {
    throw std::runtime_error(
        fmt::format("the proxy cannot listen on port {}: {}", port, std::strerror(errno)));
  }
  share_port();
  port = ntohs(here.sin_port);
  return door;
}

void abort_at_close(int socket) {
  const linger at_once{1, 0};
  setsockopt(socket, SOL_SOCKET, SO_LINGER, &at_once, sizeof at_once);
}

bool is_shortage(int error) {
  return error == EMFILE || error == ENFILE || error == ENOBUFS || error == ENOMEM;
}

}  // namespace lockmark::faults
