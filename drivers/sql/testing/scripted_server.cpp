#include "drivers/sql/testing/scripted_server.hpp"

#include <fmt/core.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/eventfd.h>
#include <sys/socket.h>

#include <algorithm>
#include <cerrno>
#include <stdexcept>

namespace lockmark::sql {

loopback_listener::loopback_listener() : socket(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0)) {
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  socklen_t size = sizeof address;
  auto* const generic = reinterpret_cast<sockaddr*>(&address);
  const int fd = socket.get();
  if (fd < 0 || bind(fd, generic, size) != 0 || listen(fd, 64) != 0 ||
      getsockname(fd, generic, &size) != 0) {
    throw std::runtime_error("no port for a fake server");
  }
  port = ntohs(address.sin_port);
}

bool scripted_server::peer::send_all(std::string_view bytes) const {
  while (!bytes.empty()) {
    if (!server_.wait_for(socket_.get(), POLLOUT)) return false;
    const ssize_t n =
        ::send(socket_.get(), bytes.data(), bytes.size(), MSG_NOSIGNAL | MSG_DONTWAIT);
    if (n < 0 && errno != EAGAIN) return false;
    if (n > 0) bytes.remove_prefix(static_cast<std::size_t>(n));
  }
  return true;
}

bool scripted_server::peer::send(const reply& r) const {
  const std::size_t piece = r.piece == 0 ? r.bytes.size() : r.piece;
  const auto pause_ms = static_cast<int>(r.pause.count());
  do {
    for (std::size_t at = 0; at < r.bytes.size(); at += piece) {
      if (!send_all(std::string_view{r.bytes}.substr(at, piece))) return false;
      if (pause_ms > 0 && !server_.wait_for(-1, 0, pause_ms)) return false;
    }
  } while (r.for_ever);
  return !r.then_hangs_up;
}

bool scripted_server::peer::read(std::string& into, std::size_t bytes) const {
  into.clear();
  while (into.size() < bytes) {
    char some[4096];
    if (!server_.wait_for(socket_.get(), POLLIN)) return false;
    const ssize_t n = recv(socket_.get(), some, std::min(sizeof some, bytes - into.size()), 0);
    if (n <= 0) return false;
    into.append(some, static_cast<std::size_t>(n));
  }
  const std::scoped_lock lock{server_.mutex_};
  server_.received_ += into;
  return true;
}

scripted_server::scripted_server(std::string scheme, std::function<void(const peer&)> serve)
    : scheme_(std::move(scheme)),
      serve_(std::move(serve)),
      stop_(eventfd(0, EFD_CLOEXEC)),
      acceptor_([this] { accept_clients(); }) {}

scripted_server::~scripted_server() {
  eventfd_write(stop_.get(), 1);
  acceptor_.join();
  for (std::thread& client : clients_) client.join();
}

std::string scripted_server::url() const {
  return fmt::format("{}://somebody:hunter2@127.0.0.1:{}/lockmark", scheme_, port());
}

std::string scripted_server::received() const {
  const std::scoped_lock lock{mutex_};
  return received_;
}

bool scripted_server::wait_for(int fd, short events, int limit_ms) const {
  pollfd both[] = {{fd, events, 0}, {stop_.get(), POLLIN, 0}};
  while (poll(both, 2, limit_ms) < 0) {
  }
  return both[1].revents == 0;
}

void scripted_server::accept_clients() {
  while (wait_for(listener_.socket.get(), POLLIN)) {
    unique_fd client{accept4(listener_.socket.get(), nullptr, nullptr, SOCK_CLOEXEC)};
    if (client.get() < 0) continue;
    // Otherwise the second part of a reply would wait for the acknowledgment of the first.
    const int no_delay = 1;
    setsockopt(client.get(), IPPROTO_TCP, TCP_NODELAY, &no_delay, sizeof no_delay);
    clients_.emplace_back([this, p = peer{*this, std::move(client)}] { serve_(p); });
  }
}

}  // namespace lockmark::sql
