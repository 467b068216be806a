// Properties of the C client that shape this file:
//   * it handles one message per zookeeper_process, and sends each request as it is made, so in
//     an established session zookeeper_interest is only needed for pings and time-outs;
//   * it closes its socket inside zookeeper_process, zookeeper_interest and a request that it
//     cannot send, hence the duplicate; the last of these needs care, see notice_failed_send();
//   * it cannot be given a connected socket, but reports the one that it has just opened, before it
//     has sent anything; so it connects to a port that refuses, and gets the dialer's socket under
//     the same descriptor;
//   * it trusts what it reads, hence the look into the socket beforehand (session_socket.hpp);
//   * every queued request gets exactly one callback, in zookeeper_close at the latest;
//   * requests made without a connection stay in its queue until the next flush;
//   * it sends a request's length and the request by two calls, which would be two packets on the
//     wire and two rounds of the selector in the server, hence the cork;
//   * nothing may be resumed inside a callback: signals resume by posting;
//   * zookeeper_close blocks its thread for up to 3 s while it waits for the server, hence the
//     goodbye before it;
//   * it keeps a server found for read-only mode in one variable of the whole process, so that mode
//     is never requested.
#include "drivers/zookeeper/connection/handle.hpp"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/socket.h>
#include <unistd.h>
#include <zookeeper/zookeeper.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <string_view>
#include <utility>

#include "harness/base/errors.hpp"

namespace lockmark::zookeeper {
namespace {

constexpr duration goodbye_limit = std::chrono::seconds(1);

// Otherwise the library writes to stderr.
void drop_log_line(const char* /*line*/) {}

void add_bytes(int fd, traffic& sum) {
  const tcp_bytes moved = count_tcp_bytes(fd);
  sum.bytes_out += moved.out;
  sum.bytes_in += moved.in;
}

// Most of the properties at the top of this file are undocumented, and so is the real type of the
// callback of zoo_aremove_watches. Before you add a series, run `./check --area zookeeper` with it.
// The library has no function that reports its version.
void check_library_version() {
  constexpr std::string_view version = ZOO_VERSION;
  for (const std::string_view series : {"3.7.", "3.8.", "3.9."}) {
    if (version.starts_with(series)) return;
  }
  throw usage_error(
      "ZooKeeper's C client {} is not supported; build lockmark with a version from 3.7 to 3.9, or "
      "use its tarball or wheel, which includes the library",
      version);
}

// The client library formats its log lines in process-wide buffers, without a lock. Level 0, which
// its header does not name, formats nothing.
void silence_library() {
  static const bool done = [] {
    zoo_set_debug_level(static_cast<ZooLogLevel>(0));
    return true;
  }();
  static_cast<void>(done);
}

}  // namespace

handle::handle(loop& l, const handle_settings& s)
    : loop_(l),
      name_(s.where.name()),
      has_login_(!s.where.user.empty() || s.where.uses_sasl()),
      root_(s.root),
      on_session_lost_(s.on_session_lost),
      dialer_(l, s.where),
      inbox_(s.max_reply_bytes) {
  check_library_version();
  silence_library();
  const auto timeout_ms =
      std::chrono::duration_cast<std::chrono::milliseconds>(s.session_timeout).count();
  const auto on_session_event = [](zhandle_t*, int, int state, const char*, void* self) {
    static_cast<handle*>(self)->session_changed(state);
  };
  // On a host with only IPv6, the library's AI_ADDRCONFIG accepts only the mapped form.
  for (const char* prefix : {"", "::ffff:"}) {
    const std::string address = prefix + refusing_address();
    zk_ = zookeeper_init2(address.c_str(), on_session_event, static_cast<int>(timeout_ms), nullptr,
                          this, ZOO_NO_LOG_CLIENTENV, drop_log_line);
    if (zk_ != nullptr) break;
  }
  if (zk_ == nullptr)
    throw no_server(fmt::format("{}: cannot create a session: {}", name_, std::strerror(errno)));
  // Otherwise every zookeeper_interest calls getaddrinfo.
  zoo_set_servers_resolution_delay(zk_, -1);
  add_digest_login(s.where.password);
}

// In the digest scheme, the password is part of the identity. The first password therefore stays
// in use after a rotation: it owns the nodes that the run has created.
void handle::add_digest_login(const std::string& password) {
  const servers& where = dialer_.where();
  if (where.user.empty() || where.uses_sasl()) return;
  if (std::ranges::count(digest_passwords_, password) > 0) return;
  digest_passwords_.push_back(password);
  const std::string login = where.user + ':' + password;
  zoo_add_auth(zk_, "digest", login.data(), static_cast<int>(login.size()), nullptr, nullptr);
}

handle::~handle() {
  free_session();
}

std::shared_ptr<handle> handle::open(loop& l, scope& tasks, const handle_settings& s) {
  std::shared_ptr<handle> opened(new handle(l, s));
  tasks.spawn(pump(opened));
  return opened;
}

bool handle::connected() const {
  return zk_ != nullptr && !closing_ && zoo_state(zk_) == ZOO_CONNECTED_STATE;
}

bool handle::over() const {
  return zk_ == nullptr || closing_ || is_unrecoverable(zk_) != 0;
}

bool handle::alive() const {
  return was_connected_ && !over() && loop_.now() < heard_at_ + session_timeout();
}

duration handle::session_timeout() const {
  return std::chrono::milliseconds(zk_ == nullptr ? 0 : zoo_recv_timeout(zk_));
}

task<bool> handle::changed_by(time_point deadline) {
  signal changed{loop_};
  waiting_for_change_.push_back(&changed);
  const bool woken = co_await changed.wait_until(deadline);
  std::erase(waiting_for_change_, &changed);
  co_return woken;
}

task<bool> handle::connected_by(time_point deadline) {
  bool in_time = true;
  while (in_time && !connected() && !over()) in_time = co_await changed_by(deadline);
  co_return connected();
}

task<void> handle::pause(duration d) {
  if (!over()) co_await changed_by(loop_.now() + d);
}

void handle::wake_everybody() {
  for (signal* waiter : waiting_for_change_) waiter->set();
  if (!over()) return;
  for (auto& [key, watch] : watches_) watch->fired.set();
}

void handle::session_changed(int state) {
  if (state == ZOO_CONNECTED_STATE) {
    heard_at_ = loop_.now();
    if (std::exchange(was_connected_, true)) ++sent_.reconnects;
    dialer_.note_session();
    cork(duplicate_);
    inbox_.forget();
    if (zoo_recv_timeout(zk_) <= 0) disbelieve("a session timeout of zero or less");
    look_again_at_ = heard_at_;  // sends requests made in the meantime
  }
  const bool ended = state == ZOO_AUTH_FAILED_STATE || state == ZOO_EXPIRED_SESSION_STATE;
  if (ended && end_cause_.empty()) {
    end_cause_ = state == ZOO_AUTH_FAILED_STATE ? "authentication failed" : "session expired";
    if (on_session_lost_) on_session_lost_(end_cause_);
  }
  wake_everybody();
}

std::string handle::last_error() const {
  if (!end_cause_.empty()) return end_cause_;
  if (connected()) return last_error_.empty() ? "connection loss" : last_error_;
  return last_failure().empty() ? "no connection" : "no connection: " + last_failure();
}

// The pump -------------------------------------------------------------------------------------

task<void> handle::pump(std::shared_ptr<handle> self) {
  while (!self->over()) {
    if (self->connected())
      co_await self->converse();
    else if (self->watch_)
      co_await self->connect();
    else
      co_await self->dial();
  }
  co_await self->say_goodbye();
  self->free_session();
  co_await self->dialer_.join();
}

// Gives the library a connection to the next server, or fails its queued requests.
task<void> handle::dial() {
  if (std::exchange(next_must_fail_, false)) fail_attempt();
  // An established session keeps trying, because it may hold locks.
  bool is_refused = false;
  if (!was_connected_) is_refused = co_await dialer_.is_refused();
  if (is_refused) {
    end_cause_ = dialer_.failure();
    close();
    co_return;
  }
  const unique_fd socket = co_await dialer_.next(session_timeout());
  if (closing_) co_return;
  if (!socket) {
    if (!asked_.empty()) fail_attempt();
    co_return;
  }
  duplicate_ = fcntl(socket.get(), F_DUPFD_CLOEXEC, 0);
  const int fd = duplicate_ == -1 ? -1 : begin_attempt();
  if (fd == -1 || dup3(duplicate_, fd, O_CLOEXEC) == -1) {
    dialer_.note_end(std::strerror(errno));
    if (duplicate_ != -1) ::close(std::exchange(duplicate_, -1));
    co_return;
  }
  watch_ = std::make_unique<fd_watch>(loop_, duplicate_);
  add_digest_login(dialer_.password());
  handshake_by_ =
      was_connected_ ? time_point::max() : dialer_.handshake_deadline(session_timeout());
}

// Returns the library's new socket, or -1. After a failure, its first call only suggests a pause.
int handle::begin_attempt() {
  int fd = -1;
  int events = 0;
  timeval wait{};
  for (int tries = 0; tries < 2 && fd == -1; ++tries) {
    if (zookeeper_interest(zk_, &fd, &events, &wait) != ZOK) return -1;
  }
  return fd;
}

// Ends all queued requests as connection_lost.
void handle::fail_attempt() {
  const int fd = begin_attempt();
  if (fd == -1) return;
  cut(fd);
  zookeeper_process(zk_, ZOOKEEPER_WRITE);
}

// One step of the handshake.
task<void> handle::connect() {
  look();
  if (!watch_ || connected() || over()) co_return;
  const unsigned ready = co_await watch_->wait(interest_, std::min(look_again_at_, handshake_by_));
  if (ready == 0 && !closing_ && watch_ && loop_.now() >= handshake_by_) {
    handshake_by_ = time_point::max();
    cut(duplicate_);
  }
  if (ready == 0 || closing_) co_return;
  process(((ready & fd_watch::readable) != 0 ? ZOOKEEPER_READ : 0) |
          ((ready & fd_watch::writable) != 0 ? ZOOKEEPER_WRITE : 0));
}

// One iteration for an established session.
task<void> handle::converse() {
  const unsigned ready = co_await watch_->wait(interest_, look_again_at_);
  if (closing_) co_return;
  // ZOOKEEPER_WRITE also flushes what an earlier send left over; it costs nothing when nothing is
  // left.
  if (ready != 0) process(ZOOKEEPER_READ | ZOOKEEPER_WRITE);
  const bool was_sending = (interest_ & fd_watch::writable) != 0;
  if (connected() && (was_sending || loop_.now() >= look_again_at_)) look();
}

void handle::process(int events) {
  int rc = ZOK;
  bool read = false;
  do {
    read = (events & ZOOKEEPER_READ) != 0 && may_read();
    rc = zookeeper_process(zk_, read ? events : events & ~ZOOKEEPER_READ);
    // Usually exactly one reply was due, and another read would be a wasted system call.
  } while (rc == ZOK && read && !asked_.empty() && connected());
  if (rc != ZOK && rc != ZNOTHING) return lose_connection();
  if (connected() && read) heard_at_ = loop_.now();
}

// The handshake is left to the library, which reads a fixed number of bytes of it.
bool handle::may_read() {
  if (!connected()) return true;
  const inbox::sight seen = inbox_.look(duplicate_, next_awaited());
  if (seen == inbox::sight::wrong) disbelieve(inbox_.wrong());
  return seen == inbox::sight::whole || seen == inbox::sight::wrong;
}

// The library will see the connection end, and so will all waiters.
void handle::disbelieve(const std::string& what) {
  nonsense_ = fmt::format("{}: sent an invalid ZooKeeper message: {}", name_, what);
  cut(duplicate_);
}

// Lets the library do what is due (ping, time out), and asks what to wait for.
void handle::look() {
  int fd = -1;
  int events = 0;
  timeval wait{};
  const int rc = zookeeper_interest(zk_, &fd, &events, &wait);
  look_again_at_ =
      loop_.now() + std::chrono::seconds(wait.tv_sec) + std::chrono::microseconds(wait.tv_usec);
  if (rc != ZOK) {
    // A ping that it cannot send leaves the library connected: the end is still to be read.
    if (!connected()) lose_connection();
    return;
  }
  interest_ = ((events & ZOOKEEPER_READ) != 0 ? fd_watch::readable : 0U) |
              ((events & ZOOKEEPER_WRITE) != 0 ? fd_watch::writable : 0U);
  push(duplicate_);  // a ping
}

// A request that cannot be sent makes the library close its socket and do no more. Unlike any other
// end of a connection, this one leaves its requests in the library, which would send on the next
// connection what had not been sent, and take the first reply there for one to an earlier request.
// What ends them all is an attempt to connect that fails; so one is made to.
void handle::notice_failed_send() {
  if (duplicate_ == -1 || zoo_state(zk_) != ZOO_NOTCONNECTED_STATE) return;
  lose_connection();
  next_must_fail_ = true;
}

void handle::lose_connection() {
  if (!watch_) return;
  // The library reports the end of the stream as EHOSTDOWN.
  const bool closed = errno == EHOSTDOWN || errno == ECONNRESET || errno == EPIPE;
  dialer_.note_end(std::string(closed ? closed_by_server : errno == 0 ? "" : std::strerror(errno)));
  watch_->interrupt();
  watch_.reset();
  add_bytes(duplicate_, sent_);
  ::close(std::exchange(duplicate_, -1));
}

void handle::close(time_point deadline) {
  close_by_ = deadline;
  closing_ = true;
  wake_everybody();
  if (watch_)
    watch_->interrupt();
  else
    dialer_.cancel();
}

// The library's own close blocks while it waits for the server. So the request is sent here, and
// the end of the connection awaited; zookeeper_close then has nothing to wait for.
task<void> handle::say_goodbye() {
  if (!watch_ || zoo_state(zk_) != ZOO_CONNECTED_STATE) co_return;
  const auto deadline = std::min(close_by_, loop_.now() + goodbye_limit);
  look();
  if (!watch_ || (interest_ & fd_watch::writable) != 0) co_return;  // half a request is unsent
  ++sent_.commands;
  bool open = send_close_request(duplicate_);
  push(duplicate_);
  while (open && loop_.now() < deadline) {
    co_await watch_->wait(fd_watch::readable, deadline);
    open = still_open(duplicate_);
  }
}

void handle::free_session() {
  if (zk_ == nullptr) return;
  if (duplicate_ != -1) ::shutdown(duplicate_, SHUT_RDWR);  // the library's sends go nowhere
  closing_ = true;
  zookeeper_close(zk_);  // calls back every open request
  lose_connection();
  wake_everybody();
  watches_.clear();
  zk_ = nullptr;
}

traffic handle::sent() const {
  traffic sum = sent_;
  if (duplicate_ != -1) add_bytes(duplicate_, sum);
  return sum;
}

}  // namespace lockmark::zookeeper
