#include "harness/engine/agents/relay.hpp"

#include <fmt/format.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <sys/un.h>

#include <array>
#include <cerrno>
#include <cstring>
#include <span>
#include <stdexcept>
#include <system_error>

#include "harness/base/async/resolver.hpp"
#include "harness/base/async/sockets.hpp"
#include "harness/engine/agents/locality.hpp"

namespace lockmark::agents {
namespace {

// Connections are tagged with their ids, which count from 1.
constexpr std::uint64_t wakeup_tag = 0;
constexpr std::uint64_t first_listener_tag = std::uint64_t{1} << 63U;
constexpr std::size_t read_size = std::size_t{64} << 10U;
// A connection that is not read must not delay the others, so its data waits here.
constexpr std::size_t max_unsent_bytes = std::size_t{16} << 20U;
constexpr int socket_flags = SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC;

std::string relay_error(std::string_view action) {
  return fmt::format("the relay cannot {}: {}{}", action, std::generic_category().message(errno),
                     errno == EMFILE ? "; raise the limit of open files (ulimit -n)" : "");
}

bool would_block() {
  return errno == EAGAIN || errno == EINTR;
}

// This fails harmlessly on a Unix socket.
void send_without_delay(int socket) {
  faults::set_option(socket, IPPROTO_TCP, TCP_NODELAY, 1);
}

faults::address unix_address(const std::string& path) {
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  if (path.size() >= sizeof address.sun_path) {
    throw std::runtime_error(fmt::format("the socket path {} is too long", path));
  }
  path.copy(&address.sun_path[0], path.size());
  faults::address made{.bytes = {}, .size = sizeof address};
  std::memcpy(&made.bytes, &address, sizeof address);
  return made;
}

}  // namespace

relay::relay()
    : poller_(epoll_create1(EPOLL_CLOEXEC)),
      wakeup_(eventfd(0, EFD_NONBLOCK | EFD_CLOEXEC)),
      buffer_(read_size, '\0') {
  if (!poller_ || !wakeup_) throw std::runtime_error(relay_error("start"));
  watch(EPOLL_CTL_ADD, wakeup_.get(), wakeup_tag, EPOLLIN);
}

host_port relay::listen_for(const endpoint& remote, bool prefers_same_port,
                            const std::filesystem::path& folder) {
  endpoint local = remote;
  unique_fd made;
  if (remote.address.is_unix_socket()) {
    local.address.host = remote.is_socket_folder ? folder : folder / "socket";
    const faults::address address = unix_address(local.socket_path());
    made = unique_fd{socket(AF_UNIX, socket_flags, 0)};
    if (bind(made.get(), address.generic(), address.size) != 0 ||
        listen(made.get(), SOMAXCONN) != 0) {
      made.reset();
    }
  } else {
    local.address.host = "127.0.0.1";
    if (prefers_same_port) made = listen_on_loopback(local.address.port);
    if (!made) {
      local.address.port = 0;
      made = listen_on_loopback(local.address.port);
    }
  }
  if (!made) throw std::runtime_error(relay_error("listen for clients"));
  watch(EPOLL_CTL_ADD, made.get(), first_listener_tag + listeners_.size(), EPOLLIN);
  listeners_.push_back({.socket = std::move(made), .is_tcp = !remote.address.is_unix_socket()});
  return local.address;
}

// A name without addresses gives an empty list, and its connections are reset.
void relay::allow(const endpoint& local) {
  std::vector<faults::address>& addresses = destinations_.emplace_back();
  if (local.address.is_unix_socket()) return addresses.push_back(unix_address(local.socket_path()));
  const resolved_host found = resolve_host_and_block(local.address.host, std::chrono::seconds{5});
  for (const std::string& each : found.addresses) {
    addresses.push_back(faults::numeric_address(each, local.address.port));
  }
}

void relay::serve(const std::function<bool(const wire::Frames&)>& send) {
  std::array<epoll_event, 128> events{};
  wire::Frames batch;
  while (true) {
    const int count = epoll_wait(poller_.get(), events.data(), static_cast<int>(events.size()), -1);
    batch.Clear();
    {
      const std::scoped_lock guard(mutex_);
      if (stopped_) return;
      for (const epoll_event& e :
           std::span(events).first(static_cast<unsigned>(std::max(count, 0))))
        handle(e.data.u64, e.events);
      batch.Swap(&outgoing_);
    }
    if ((batch.frames_size() > 0 || !batch.trouble().empty()) && !send(batch)) return;
  }
}

void relay::handle(std::uint64_t tag, std::uint32_t events) {
  if (tag == wakeup_tag) {
    eventfd_t ignored = 0;
    eventfd_read(wakeup_.get(), &ignored);
  } else if (tag >= first_listener_tag) {
    accept_from(static_cast<std::uint32_t>(tag - first_listener_tag));
  } else if (const auto found = connections_.find(tag); found != connections_.end()) {
    settle(tag, found->second, advance(tag, found->second, events));
  }
}

void relay::accept_from(std::uint32_t index) {
  listener& from = listeners_[index];
  unique_fd client{accept4(from.socket.get(), nullptr, nullptr, SOCK_NONBLOCK | SOCK_CLOEXEC)};
  if (!client && faults::is_shortage(errno)) {
    note_trouble(relay_error("accept a connection"));
    watch(EPOLL_CTL_DEL, from.socket.get(), 0, 0);
    from.socket.reset();
  }
  if (!client) return;
  try {
    if (from.is_tcp && !peer_is_same_user(client.get())) return;
  } catch (const std::runtime_error& e) {
    return note_trouble(e.what());
  }
  send_without_delay(client.get());
  const std::uint64_t id = ++last_id_;
  connection& c = connections_[id];
  c.socket = std::move(client);
  c.watched = EPOLLIN;
  watch(EPOLL_CTL_ADD, c.socket.get(), id, c.watched);
  add_frame(id, wire::Frame::OPEN).set_endpoint(index);
}

void relay::receive(const wire::Frames& frames) {
  const std::scoped_lock guard(mutex_);
  if (trouble_.empty() && !frames.trouble().empty()) {
    trouble_ = "on the coordinator, " + frames.trouble();
  }
  for (const wire::Frame& frame : frames.frames()) {
    const std::uint64_t id = frame.connection();
    if (frame.kind() == wire::Frame::OPEN) {
      open(frame);
      continue;
    }
    const auto found = connections_.find(id);
    if (found == connections_.end()) continue;
    connection& c = found->second;
    if (frame.kind() == wire::Frame::RESET) {
      faults::abort_at_close(c.socket.get());
      drop(id);
      continue;
    }
    c.unsent += frame.data();
    c.peer_ended = c.peer_ended || frame.kind() == wire::Frame::END;
    const bool fits = c.unsent.size() <= max_unsent_bytes;
    if (!fits) note_trouble("the relay dropped a connection that had 16 MiB of unread data");
    settle(id, c, fits && (c.connecting || flush(id, c)));
  }
  if (outgoing_.frames_size() > 0) wake();
}

void relay::open(const wire::Frame& frame) {
  const std::uint64_t id = frame.connection();
  if (id == wakeup_tag || id >= first_listener_tag || connections_.contains(id)) return;
  connection& c = connections_[id];
  if (frame.endpoint() < destinations_.size()) c.untried = destinations_[frame.endpoint()];
  settle(id, c, connect_next(id, c));
}

bool relay::connect_next(std::uint64_t id, connection& c) {
  if (c.socket) watch(EPOLL_CTL_DEL, c.socket.get(), 0, 0);
  c.socket.reset();
  while (!c.untried.empty()) {
    const faults::address address = c.untried.front();
    c.untried.erase(c.untried.begin());
    unique_fd made{socket(address.bytes.ss_family, socket_flags, 0)};
    if (!made && faults::is_shortage(errno)) note_trouble(relay_error("open a connection"));
    if (!made ||
        (connect(made.get(), address.generic(), address.size) != 0 && errno != EINPROGRESS))
      continue;
    send_without_delay(made.get());
    c.socket = std::move(made);
    c.connecting = true;
    c.watched = EPOLLOUT;
    watch(EPOLL_CTL_ADD, c.socket.get(), id, c.watched);
    return true;
  }
  return false;
}

// This and the next two functions return false if the connection has failed.
bool relay::advance(std::uint64_t id, connection& c, std::uint32_t events) {
  if (c.connecting) {
    int error = 0;
    socklen_t size = sizeof error;
    getsockopt(c.socket.get(), SOL_SOCKET, SO_ERROR, &error, &size);
    if (error != 0) return connect_next(id, c);
    c.connecting = false;
    return flush(id, c);
  }
  const bool is_broken = (events & (EPOLLERR | EPOLLHUP)) != 0;
  if (c.read_ended && is_broken) return false;
  if (!c.read_ended && ((events & EPOLLIN) != 0 || is_broken) && !read_from(id, c)) return false;
  return flush(id, c);
}

bool relay::read_from(std::uint64_t id, connection& c) {
  const auto got = recv(c.socket.get(), buffer_.data(), buffer_.size(), 0);
  if (got < 0) return would_block();
  c.read_ended = got == 0;
  add_frame(id, c.read_ended ? wire::Frame::END : wire::Frame::DATA)
      .set_data(buffer_.data(), static_cast<std::size_t>(got));
  return true;
}

bool relay::flush(std::uint64_t id, connection& c) {
  if (!c.unsent.empty()) {
    const auto sent = ::send(c.socket.get(), c.unsent.data(), c.unsent.size(), MSG_NOSIGNAL);
    if (sent < 0 && !would_block()) return false;
    if (sent > 0) c.unsent.erase(0, static_cast<std::size_t>(sent));
  }
  if (c.peer_ended && c.unsent.empty()) shutdown(c.socket.get(), SHUT_WR);
  const std::uint32_t wanted = (c.read_ended ? 0U : std::uint32_t{EPOLLIN}) |
                               (c.unsent.empty() ? 0U : std::uint32_t{EPOLLOUT});
  if (std::exchange(c.watched, wanted) != wanted) watch(EPOLL_CTL_MOD, c.socket.get(), id, wanted);
  return true;
}

// Resets a failed connection on both sides, and forgets one that has ended in both directions.
void relay::settle(std::uint64_t id, const connection& c, bool is_alive) {
  if (!is_alive) {
    add_frame(id, wire::Frame::RESET);
    if (c.socket) faults::abort_at_close(c.socket.get());
  }
  if (!is_alive || (c.read_ended && c.peer_ended && c.unsent.empty())) drop(id);
}

// A forked child may briefly share the socket, so closing it would not end the watch.
void relay::drop(std::uint64_t id) {
  watch(EPOLL_CTL_DEL, connections_.at(id).socket.get(), 0, 0);
  connections_.erase(id);
}

void relay::watch(int operation, int socket, std::uint64_t tag, std::uint32_t events) {
  epoll_event wanted{};
  wanted.events = events;
  wanted.data.u64 = tag;
  epoll_ctl(poller_.get(), operation, socket, &wanted);
}

wire::Frame& relay::add_frame(std::uint64_t id, wire::Frame::Kind kind) {
  wire::Frame& frame = *outgoing_.add_frames();
  frame.set_connection(id);
  frame.set_kind(kind);
  return frame;
}

void relay::note_trouble(const std::string& why) {
  if (!trouble_.empty()) return;
  trouble_ = why;
  outgoing_.set_trouble(why);
}

void relay::wake() {
  eventfd_write(wakeup_.get(), 1);
}

void relay::stop() {
  const std::scoped_lock guard(mutex_);
  stopped_ = true;
  wake();
}

std::string relay::trouble() const {
  const std::scoped_lock guard(mutex_);
  return trouble_;
}

}  // namespace lockmark::agents
