#include "drivers/zookeeper/connection/sockets.hpp"

#include <fmt/format.h>
#include <sys/socket.h>

#include <asio/ip/tcp.hpp>
#include <cerrno>

#include "drivers/zookeeper/connection/session_socket.hpp"
#include "harness/api/driver.hpp"
#include "harness/base/async/fd_watch.hpp"
#include "harness/base/async/resolver.hpp"

namespace lockmark::zookeeper {
namespace {

using tcp_endpoint = asio::ip::tcp::endpoint;
constexpr int socket_flags = SOCK_NONBLOCK | SOCK_CLOEXEC;

std::error_code last_socket_error() {
  return {errno, std::system_category()};
}

socklen_t length_of(const tcp_endpoint& endpoint) {
  return static_cast<socklen_t>(endpoint.size());
}

tcp_endpoint local_endpoint_of(const unique_fd& socket) {
  tcp_endpoint here;
  auto size = static_cast<socklen_t>(here.capacity());
  ::getsockname(socket.get(), here.data(), &size);
  return here;
}

// On failure, the result is empty and errno is set.
unique_fd bind_to_loopback() {
  unique_fd socket(::socket(AF_INET, SOCK_STREAM | socket_flags, 0));
  const tcp_endpoint any_port(asio::ip::address_v4::loopback(), 0);
  if (socket && ::bind(socket.get(), any_port.data(), length_of(any_port)) != 0) socket.reset();
  return socket;
}

task<void> wait_for_socket(int socket, unsigned event, wait_limit limit) {
  fd_watch watch(*limit.on, socket);
  co_await watch.wait(event, limit.next_step());
}

}  // namespace

task<std::error_code> connect_socket(std::string address, std::uint16_t port, wait_limit limit,
                                     unique_fd& connected) {
  std::error_code error;
  const tcp_endpoint peer(asio::ip::make_address(address, error), port);
  if (error) co_return error;
  unique_fd socket(::socket(peer.protocol().family(), SOCK_STREAM | socket_flags, 0));
  if (!socket) co_return last_socket_error();
  if (::connect(socket.get(), peer.data(), length_of(peer)) != 0 && errno != EINPROGRESS)
    co_return last_socket_error();
  while (!is_connected(socket.get())) {
    int result = 0;
    socklen_t size = sizeof result;
    ::getsockopt(socket.get(), SOL_SOCKET, SO_ERROR, &result, &size);
    if (result != 0) co_return std::error_code(result, std::system_category());
    if (limit.is_reached()) co_return std::make_error_code(std::errc::timed_out);
    co_await wait_for_socket(socket.get(), fd_watch::writable, limit);
  }
  push(socket.get());
  connected = std::move(socket);
  co_return error;
}

task<std::error_code> connect_socket_pair(wait_limit limit, unique_fd& one, unique_fd& other) {
  const unique_fd listener = bind_to_loopback();
  if (!listener || ::listen(listener.get(), 16) != 0) co_return last_socket_error();
  const std::uint16_t port = local_endpoint_of(listener).port();
  const std::error_code error = co_await connect_socket("127.0.0.1", port, limit, one);
  if (error) co_return error;
  // No other socket can have both endpoints of `one`.
  const tcp_endpoint expected = local_endpoint_of(one);
  while (!limit.is_reached()) {
    tcp_endpoint peer;
    auto size = static_cast<socklen_t>(peer.capacity());
    unique_fd accepted(::accept4(listener.get(), peer.data(), &size, socket_flags));
    if (accepted && peer == expected) {
      push(accepted.get());
      other = std::move(accepted);
      co_return error;
    }
    if (!accepted && errno != EAGAIN && errno != ECONNABORTED) co_return last_socket_error();
    co_await wait_for_socket(listener.get(), fd_watch::readable, limit);
  }
  co_return std::make_error_code(std::errc::timed_out);
}

const std::string& refusing_address() {
  static const unique_fd reserved = [] {
    unique_fd socket = bind_to_loopback();
    if (socket) return socket;
    throw no_server("the ZooKeeper client needs a port on 127.0.0.1: " +
                    last_socket_error().message());
  }();
  static const std::string address =
      fmt::format("127.0.0.1:{}", local_endpoint_of(reserved).port());
  return address;
}

std::string source_address_for(const std::string& address, std::uint16_t port) {
  std::error_code error;
  const tcp_endpoint peer(asio::ip::make_address(address, error), port);
  // Connecting a datagram socket only selects the route.
  const unique_fd probe(::socket(peer.protocol().family(), SOCK_DGRAM | socket_flags, 0));
  if (error || ::connect(probe.get(), peer.data(), length_of(peer)) != 0) return "";
  return address_of(probe.get());
}

}  // namespace lockmark::zookeeper
