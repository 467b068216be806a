#include "studies/audit/stage/message_proxy.hpp"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <deque>
#include <optional>
#include <system_error>
#include <utility>

#include "harness/base/async/socket_watch.hpp"
#include "harness/base/unique_fd.hpp"
#include "harness/job/faults/proxy/sockets.hpp"

namespace lockmark::audit {
namespace {

constexpr int stream_flags = SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC;
constexpr std::size_t max_held_bytes = std::size_t{16} << 20U;
// Longer than the gaps between the segments of a request, and shorter than the 50 ms for which a
// case waits before the call that it records.
constexpr duration burst_pause = std::chrono::milliseconds{30};

// A socket and the function that handles its events.
class watched_socket final : private socket_watch::listener {
 public:
  watched_socket(loop& l, unique_fd socket, std::function<void()> on_event)
      : socket_(std::move(socket)), on_event_(std::move(on_event)), watch_(l, fd(), *this) {}

  int fd() const { return socket_.get(); }

 private:
  // The handler may destroy this object, so it runs from a copy.
  void stirred(unsigned /*events*/) override {
    const std::function<void()> handler = on_event_;
    handler();
  }

  unique_fd socket_;
  std::function<void()> on_event_;
  socket_watch watch_;
};

class pass_through_framer final : public framer {
 public:
  void from_client(std::string_view bytes, std::vector<wire_message>& out) override {
    out.push_back({.bytes = std::string{bytes}});
  }
  void from_server(std::string_view bytes, std::vector<wire_message>& out) override {
    from_client(bytes, out);
  }
};

struct queued_message {
  wire_message message;
  time_point arrival;
};

// Calls a function at the earliest of the times that were requested since its last call.
class wake_up_timer final : private timer {
 public:
  wake_up_timer(loop& l, std::function<void()> on_time) : loop_(l), on_time_(std::move(on_time)) {}
  ~wake_up_timer() { loop_.remove_timer(*this); }
  wake_up_timer(const wake_up_timer&) = delete;
  wake_up_timer& operator=(const wake_up_timer&) = delete;
  wake_up_timer(wake_up_timer&&) = delete;
  wake_up_timer& operator=(wake_up_timer&&) = delete;

  void request(time_point when) {
    if (armed() && due_ <= when) return;
    loop_.remove_timer(*this);
    due_ = when;
    loop_.add_timer(*this, when);
  }

 private:
  // The handler may destroy this object, so it runs from a copy.
  void fire() override {
    const std::function<void()> handler = on_time_;
    handler();
  }

  loop& loop_;
  std::function<void()> on_time_;
  time_point due_{};
};

}  // namespace

struct message_proxy::door {
  faults::address server;
  std::string name;
  std::uint16_t port = 0;
  proxy_mode mode = proxy_mode::pass;
  unique_fd bound;  // keeps the port while connections are refused
  std::optional<watched_socket> listening;
};

struct message_proxy::direction {
  bool is_from_client = false;
  int from = -1;
  int to = -1;
  std::deque<queued_message> waiting{};
  std::size_t waiting_bytes = 0;
  std::string unsent{};
  bool is_stopped = false;
  bool has_ended = false;  // the sender closed its side
  time_point ended_at{};
};

struct message_proxy::connection {
  std::uint64_t number = 0;
  door* through = nullptr;
  std::unique_ptr<framer> messages;
  std::optional<watched_socket> client;
  std::optional<watched_socket> server;
  std::optional<wake_up_timer> delay;
  time_point last_traffic{};
  direction up;
  direction down;
};

message_proxy::message_proxy(loop& l, const std::vector<host_port>& servers, framer_factory framing)
    : loop_(l), framing_(std::move(framing)) {
  for (const host_port& server : servers) {
    door& at = *doors_.emplace_back(std::make_unique<door>());
    at.server = faults::resolve(server.host, server.port);
    at.name = lockmark::to_string(server);
    at.bound = faults::bind_loopback(at.port);
    at.mode = proxy_mode::cut;
    change_mode(at, proxy_mode::pass);
    addresses_[server] = {"127.0.0.1", at.port};
  }
}

message_proxy::~message_proxy() = default;

std::string message_proxy::address(std::size_t server) const {
  return lockmark::to_string(host_port{"127.0.0.1", doors_.at(server)->port});
}

std::string message_proxy::server_of(std::uint64_t connection_number) const {
  return connections_.at(connection_number)->through->name;
}

proxy_mode message_proxy::mode_of(std::size_t server) const {
  return doors_.at(server)->mode;
}

void message_proxy::set(proxy_mode mode) {
  cuts_all_ = true;
  for (const auto& at : doors_) change_mode(*at, mode);
}

void message_proxy::set(std::size_t server, proxy_mode mode) {
  cuts_all_ = false;
  change_mode(*doors_.at(server), mode);
}

void message_proxy::set_latency(duration each_way) {
  latency_ = each_way;
  for (auto next = connections_.begin(); next != connections_.end();) {
    const std::uint64_t number = next->first;
    carry(*next->second);  // may remove connections
    next = connections_.upper_bound(number);
  }
}

std::size_t message_proxy::open_connections() const {
  const auto is_open = [](const auto& entry) { return !entry.second->up.has_ended; };
  return static_cast<std::size_t>(std::count_if(connections_.begin(), connections_.end(), is_open));
}

task<std::map<std::string, duration>> message_proxy::read_expiries(time_point deadline) {
  key_expiries found;
  std::map<std::uint64_t, bool> has_asked;  // by unfinished connection
  for (const auto& entry : connections_) has_asked[entry.first] = false;
  for (;;) {
    for (auto next = has_asked.begin(); next != has_asked.end();) {
      const bool is_finished = collect_expiries(next->first, next->second, found);
      next = is_finished ? has_asked.erase(next) : std::next(next);
    }
    if (has_asked.empty() || loop_.now() >= deadline) co_return found;
    co_await loop_.sleep_for(std::chrono::milliseconds{1});
  }
}

// Takes the next step of read_expiries on one connection. Returns true if that was the last.
bool message_proxy::collect_expiries(std::uint64_t number, bool& has_asked, key_expiries& found) {
  if (!connections_.contains(number)) return true;
  connection& c = *connections_.at(number);
  if (has_asked) {
    const std::optional<key_expiries> expiries = c.messages->expiries();
    if (!expiries) return false;
    for (const auto& [key, left] : *expiries) found[key] = std::max(found[key], left);
    return true;
  }
  if (c.up.has_ended || c.through->mode != proxy_mode::pass) return true;
  const std::optional<std::string> requests = c.messages->request_expiries();
  if (!requests) return false;
  if (requests->empty()) return true;
  has_asked = true;
  c.up.unsent += *requests;
  carry(c);
  return false;
}

void message_proxy::change_mode(door& at, proxy_mode mode) {
  const proxy_mode before = std::exchange(at.mode, mode);
  if (mode == before) return;
  if (mode == proxy_mode::cut) {
    at.bound = faults::bind_loopback(at.port);
    at.listening.reset();
  } else if (before == proxy_mode::cut) {
    if (listen(at.bound.get(), SOMAXCONN) != 0) {
      throw std::system_error(errno, std::generic_category(), "the proxy cannot listen");
    }
    at.listening.emplace(loop_, std::move(at.bound), [this, &at] { accept_all(at); });
  }
  std::vector<std::uint64_t> affected;
  for (const auto& [number, c] : connections_) {
    if (c->through == &at) affected.push_back(number);
  }
  for (const std::uint64_t number : affected) {
    if (mode == proxy_mode::cut || before == proxy_mode::silent) drop(number);
    if (connections_.contains(number)) carry(*connections_.at(number));
  }
}

void message_proxy::accept_all(door& at) {
  while (at.listening) {
    unique_fd client{accept4(at.listening->fd(), nullptr, nullptr, SOCK_NONBLOCK | SOCK_CLOEXEC)};
    if (!client && errno == ECONNABORTED) continue;
    if (!client) return;
    unique_fd server{socket(at.server.bytes.ss_family, stream_flags, 0)};
    if (connect(server.get(), at.server.generic(), at.server.size) != 0 && errno != EINPROGRESS) {
      faults::abort_at_close(client.get());
      continue;
    }
    const std::uint64_t number = ++last_connection_;
    connection& c = *(connections_[number] = std::make_unique<connection>());
    c.number = number;
    c.through = &at;
    c.messages = framing_ ? framing_() : std::make_unique<pass_through_framer>();
    c.up = {.is_from_client = true, .from = client.get(), .to = server.get()};
    c.down = {.is_from_client = false, .from = server.get(), .to = client.get()};
    for (const int fd : {c.up.from, c.up.to}) faults::set_option(fd, IPPROTO_TCP, TCP_NODELAY, 1);
    c.delay.emplace(loop_, [this, &c] { carry(c); });
    c.client.emplace(loop_, std::move(client), [this, &c] { carry(c); });
    c.server.emplace(loop_, std::move(server), [this, &c] { carry(c); });
  }
}

void message_proxy::carry(connection& c) {
  if (!c.server) return drain(c);
  const std::uint64_t number = c.number;
  door& at = *c.through;
  const bool is_open = receive(c, c.up) && forward(c, c.up) && receive(c, c.down);
  if (is_open && at.mode == proxy_mode::drop_replies && !c.down.waiting.empty()) {
    return cuts_all_ ? set(proxy_mode::cut) : change_mode(at, proxy_mode::cut);
  }
  if (!is_open || !forward(c, c.down)) return drop(number);
  if (at.mode == proxy_mode::hold || at.mode == proxy_mode::silent) return;
  const auto is_over = [this, &c](const direction& way) {
    return way.has_ended && way.waiting.empty() && way.unsent.empty() && is_due(c, way.ended_at);
  };
  if (is_over(c.up)) shutdown(c.up.to, SHUT_WR);
  if (is_over(c.down)) connections_.erase(number);
}

// Returns false if too much traffic has piled up.
bool message_proxy::receive(connection& c, direction& way) {
  std::array<char, 16384> buffer{};
  std::vector<wire_message> messages;
  while (!way.has_ended && way.waiting_bytes + way.unsent.size() < max_held_bytes) {
    const ssize_t size = recv(way.from, buffer.data(), buffer.size(), 0);
    if (size < 0 && errno == EINTR) continue;
    if (size < 0 && errno == EAGAIN) return true;
    way.has_ended = size <= 0;
    if (way.has_ended) way.ended_at = loop_.now();
    if (way.has_ended || c.through->mode == proxy_mode::silent) continue;
    const std::string_view bytes(buffer.data(), static_cast<std::size_t>(size));
    const time_point now = loop_.now();
    if (now - std::exchange(c.last_traffic, now) >= burst_pause) c.messages->note_pause();
    if (way.is_from_client) bytes_from_client_ += bytes.size();
    messages.clear();
    if (way.is_from_client) c.messages->from_client(bytes, messages);
    if (!way.is_from_client) c.messages->from_server(bytes, messages);
    for (wire_message& message : messages) {
      if (message.session_timeout) session_timeout_ = message.session_timeout;
      if (annotate && message.role != wire_role::background) annotate(message);
      if (!way.is_from_client && on_message) on_message(c.number, message);
      way.waiting_bytes += message.bytes.size();
      way.waiting.push_back({std::move(message), loop_.now()});
    }
  }
  if (way.has_ended && way.is_from_client && state_.matched && c.number == stopped_connection_) {
    state_.client_gave_up = true;
  }
  return way.has_ended;
}

// Returns false if the receiver is gone.
bool message_proxy::forward(connection& c, direction& way) {
  if (c.through->mode == proxy_mode::hold) return true;
  while (!way.waiting.empty() && !way.is_stopped && is_due(c, way.waiting.front().arrival)) {
    wire_message& next = way.waiting.front().message;
    if (way.is_from_client && on_message) on_message(c.number, next);
    way.is_stopped = stops_at(c, next);
    next.role = wire_role::background;  // it has been reported
    if (way.is_stopped) break;
    way.unsent += next.bytes;
    way.waiting_bytes -= next.bytes.size();
    way.waiting.pop_front();
  }
  while (!way.unsent.empty()) {
    const ssize_t sent = send(way.to, way.unsent.data(), way.unsent.size(), MSG_NOSIGNAL);
    if (sent < 0 && (errno == EAGAIN || errno == EINTR)) return true;
    if (sent < 0) {
      // Delayed messages that the receiver sent before it left must still arrive.
      const direction& back = way.is_from_client ? c.down : c.up;
      way.unsent.clear();
      return latency_ > duration::zero() && !back.waiting.empty() && !back.is_stopped;
    }
    way.unsent.erase(0, static_cast<std::size_t>(sent));
  }
  return true;
}

// If the latency has not passed yet, arranges for the connection to be carried when it has.
bool message_proxy::is_due(connection& c, time_point arrival) {
  if (loop_.now() >= arrival + latency_) return true;
  if (c.delay) c.delay->request(arrival + latency_);
  return false;
}

bool message_proxy::stops_at(connection& c, const wire_message& message) {
  if (!breakpoint_.matches) return false;
  if (message.role == wire_role::request && state_.matched) {
    state_.client_gave_up = state_.client_gave_up || message.name == stopped_request_.name;
    return false;
  }
  if (message.role == wire_role::request && breakpoint_.matches(message)) {
    state_ = {.matched = true, .stopped = !breakpoint_.at_reply};
    stopped_connection_ = c.number;
    stopped_request_ = message;
    return state_.stopped;
  }
  const bool is_its_reply = message.role == wire_role::reply && state_.matched &&
                            c.number == stopped_connection_ &&
                            message.exchange == stopped_request_.exchange;
  state_.stopped = state_.stopped || is_its_reply;
  return is_its_reply;
}

void message_proxy::stop_at(breakpoint where) {
  breakpoint_ = std::move(where);
  state_ = {};
  stopped_connection_ = 0;
}

void message_proxy::resume() {
  const auto stopped = connections_.find(stopped_connection_);
  stop_at({});
  if (stopped == connections_.end()) return;
  connection& c = *stopped->second;
  c.up.is_stopped = c.down.is_stopped = false;
  carry(c);
}

void message_proxy::reset_stopped_connection() {
  drop(stopped_connection_);
  stop_at({});
}

void message_proxy::close_stopped_connection() {
  auto stopped = connections_.extract(stopped_connection_);
  stop_at({});
  if (stopped.empty()) return;
  connection& c = *closing_.insert(std::move(stopped)).position->second;
  c.server.reset();
  shutdown(c.down.to, SHUT_WR);
  drain(c);
}

// The kernel resets a closed socket that has unread bytes or receives more, so the socket stays
// open until the client closes its side.
void message_proxy::drain(connection& c) {
  const std::uint64_t number = c.number;
  std::array<char, 16384> buffer{};
  for (;;) {
    const ssize_t size = recv(c.up.from, buffer.data(), buffer.size(), 0);
    if (size < 0 && errno == EINTR) continue;
    if (size < 0 && errno == EAGAIN) return;
    if (size <= 0) break;
    bytes_from_client_ += static_cast<std::uint64_t>(size);
  }
  closing_.erase(number);
}

bool message_proxy::fail_stopped_request(std::size_t error) {
  return replace_stopped_request([&](framer& f) { return f.fail(stopped_request_, error); });
}

bool message_proxy::miss_cache_for_stopped_request() {
  return replace_stopped_request([&](framer& f) { return f.miss_cache(stopped_request_); });
}

bool message_proxy::replace_stopped_request(
    const std::function<std::optional<std::string>(framer&)>& with) {
  const auto stopped = connections_.find(stopped_connection_);
  if (stopped == connections_.end() || !stopped->second->up.is_stopped) return false;
  connection& c = *stopped->second;
  std::optional<std::string> substitute = with(*c.messages);
  if (!substitute) return false;
  std::string& bytes = c.up.waiting.front().message.bytes;
  c.up.waiting_bytes = c.up.waiting_bytes - bytes.size() + substitute->size();
  bytes = std::move(*substitute);
  resume();
  return true;
}

void message_proxy::drop(std::uint64_t number) {
  const auto found = connections_.find(number);
  if (found == connections_.end()) return;
  faults::abort_at_close(found->second->up.from);
  connections_.erase(found);
}

}  // namespace lockmark::audit
