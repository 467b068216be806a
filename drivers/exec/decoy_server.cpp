#include "drivers/exec/decoy_server.hpp"

#include <fmt/core.h>
#include <sys/socket.h>

#include <array>
#include <asio/ip/tcp.hpp>
#include <cerrno>
#include <string_view>
#include <system_error>
#include <utility>

#include "harness/base/errors.hpp"
#include "harness/job/target/proxied.hpp"

namespace lockmark::exec {

decoy_server::decoy_server(loop& l, connection_string::dialect backend)
    : loop_(l),
      backend_(backend),
      listener_(::socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0)) {
  asio::ip::tcp::endpoint at(asio::ip::address_v4::loopback(), 0);
  auto size = static_cast<socklen_t>(at.size());
  if (!listener_ || ::bind(listener_.get(), at.data(), size) != 0 ||
      ::listen(listener_.get(), SOMAXCONN) != 0 ||
      ::getsockname(listener_.get(), at.data(), &size) != 0) {
    throw no_server(fmt::format("checking the adapter's TLS needs a port on 127.0.0.1: {}",
                                std::generic_category().message(errno)));
  }
  address_ = {.host = "127.0.0.1", .port = at.port()};
}

config::target decoy_server::in_place_of(config::target real) const {
  real.hosts = {address_};
  real.nat.clear();
  real.query.erase(config::proxy_parameter);
  real.query.erase("hostaddr");
  return real;
}

task<void> decoy_server::serve(std::function<void()> on_request) {
  while (!is_stopped_ && !asked_for_tls_) {
    co_await wait_for_input(listener_.get());
    unique_fd client(::accept4(listener_.get(), nullptr, nullptr, SOCK_NONBLOCK | SOCK_CLOEXEC));
    if (client) co_await read_request(std::move(client));
  }
  if (asked_for_tls_) on_request();
}

void decoy_server::stop() {
  is_stopped_ = true;
  if (waiting_ != nullptr) waiting_->interrupt();
}

task<void> decoy_server::wait_for_input(int socket) {
  if (is_stopped_) co_return;
  fd_watch watch(loop_, socket);
  waiting_ = &watch;
  co_await watch.wait(fd_watch::readable, time_point::max());
  waiting_ = nullptr;
}

// A client that only checks the port closes its connection without sending anything.
task<void> decoy_server::read_request(unique_fd client) {
  constexpr std::size_t enough_to_tell = 8;
  ::send(client.get(), backend_.tls_offer.data(), backend_.tls_offer.size(), MSG_NOSIGNAL);
  std::array<char, enough_to_tell> bytes{};
  std::string request;
  while (request.size() < enough_to_tell) {
    co_await wait_for_input(client.get());
    const ssize_t size = ::recv(client.get(), bytes.data(), bytes.size(), 0);
    if (size > 0) {
      request.append(bytes.data(), static_cast<std::size_t>(size));
    } else if (size == 0 || errno != EAGAIN || is_stopped_) {
      break;
    }
  }
  if (!request.empty()) asked_for_tls_ = backend_.asks_for_tls(request);
}

}  // namespace lockmark::exec
