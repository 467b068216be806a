#include "drivers/mysql/connection/connection.hpp"

#include <fmt/core.h>
#include <sys/socket.h>

#include <algorithm>
#include <cerrno>
#include <chrono>

#include "drivers/mysql/connection/errors.hpp"
#include "drivers/mysql/connection/limits.hpp"
#include "harness/async/credentials.hpp"
#include "harness/async/resolver.hpp"

namespace lockmark::mysql {
namespace {

constexpr unsigned access_denied = 1045;

// 2004: this machine has no sockets of the address's family.
bool is_unreachable(unsigned error) {
  return error == 2002 || error == 2003 || error == 2004;
}

}  // namespace

connection::connection(loop& l, traffic& sent) : loop_(l), sent_(sent) {}

connection::~connection() {
  drop();
}

task<connect_failure> connection::connect(const endpoint& where, time_point deadline) {
  where_ = &where;
  tag_.clear();
  ++logins_;
  std::string host = where.address.empty() ? where.host : where.address;
  const resolved_host found = co_await resolve_host(loop_, std::move(host), deadline);
  if (found.error) co_return connect_failure{connect_failure::unresolved, found.error.message()};
  const password_source& from = where.password_from;
  std::string password = co_await current_password(loop_, from, where.password, deadline);
  connect_failure failure = co_await connect_to_any(found.addresses, password, deadline);
  if (failure.error != access_denied) co_return failure;
  const password_change change = co_await wait_for_new_password(loop_, from, password, deadline);
  failure.awaits_password = change == password_change::pending;
  if (change != password_change::changed) co_return failure;
  password = co_await current_password(loop_, from, where.password, deadline);
  co_return co_await connect_to_any(found.addresses, password, deadline);
}

task<connect_failure> connection::connect_to_any(const std::vector<std::string>& addresses,
                                                 const std::string& password, time_point deadline) {
  connect_failure failure;
  address_attempts attempts(loop_, addresses, where_->port, deadline);
  while (attempts.next()) {
    auto started = std::make_unique<client>();
    const auto time_left = [this, deadline] { return deadline - loop_.now(); };
    wanted_ = started->log_in(*where_, attempts.address(), password, time_left);
    client_ = std::move(started);
    failure = co_await log_in(attempts.connect_by(), deadline);
    if (failure.error == connect_failure::silent_address) {
      attempts.was_silent();
      failure.error = connect_failure::timed_out;
    } else if (!is_unreachable(failure.error)) {
      break;
    }
  }
  co_return failure;
}

task<connect_failure> connection::log_in(time_point connect_by, time_point deadline) {
  counted_ = {};
  phase_ = phase::connecting;
  connect_failure failure;
  bool has_connected = false;
  while (!wanted_.over) {
    // A new watch each time, because the library may close the socket.
    const int fd = client_->socket();
    if (fd >= 0) watch_ = std::make_unique<fd_watch>(loop_, fd);
    has_connected = has_connected || is_connected(fd);
    const time_point limit = has_connected ? deadline : connect_by;
    const std::optional<unsigned> happened = co_await wait(limit);
    watch_.reset();
    if (!happened) {
      failure.error = has_connected ? connect_failure::timed_out : connect_failure::silent_address;
      drop();
      co_return failure;
    }
    wanted_ = client_->go_on(*happened);
  }
  count_bytes();
  phase_ = phase::idle;
  failure = login_failure();
  if (failure.error == connect_failure::no_tls && loop_.now() >= deadline) {
    failure = {connect_failure::timed_out, ""};  // the handshake used up the time
  }
  if (failure.error != 0) {
    drop();
    co_return failure;
  }
  watch_ = std::make_unique<fd_watch>(loop_, client_->socket());
  co_return failure;
}

connect_failure connection::login_failure() const {
  const bool failed = client_->failed();
  if (where_->tls.on && (failed ? client_->server_lacks_tls() : !client_->encrypted())) {
    return {connect_failure::no_tls, "the server does not support TLS"};
  }
  if (!failed) return {};
  const unsigned error = client_->error();
  return {error != 0 ? error : connect_failure::nonsense, quotable(client_->text(), 500)};
}

// The events that the client waited for; none of them: it wants to go on without. Nothing: `until`
// came first.
task<std::optional<unsigned>> connection::wait(time_point until) {
  time_point again = time_point::max();
  if (wanted_.at_most) again = loop_.now() + *wanted_.at_most;
  unsigned events = 0;
  if (watch_ != nullptr) {
    events = co_await watch_->wait(wanted_.events, std::min(until, again));
  } else {
    co_await loop_.sleep_until(std::min(until, again));
  }
  if (events == 0 && again >= until) co_return std::nullopt;
  co_return events;
}

void connection::send(std::string sql) {
  sql_ = std::move(sql);
  answer_ = {};
  answer_.from = where_;
  nonsense_.clear();
  ++sent_.commands;
  ++sent_.round_trips;
  phase_ = phase::querying;
  wanted_ = client_->query(sql_);
  settle();
}

// Starts the next call once the client has finished one.
void connection::settle() {
  if (wanted_.over && phase_ == phase::querying) {
    if (client_->failed()) return fail();
    if (!client_->has_rows()) {
      answer_.affected = client_->affected();
      return end_answer();
    }
    if (!client_->begin_rows()) return fail();
    phase_ = phase::fetching;
    fetch();
  }
  while (wanted_.over && phase_ == phase::fetching) keep_row();
}

void connection::fail() {
  answer_.error = client_->error();
  answer_.text = quotable(client_->text(), 500);
  // The library reports a lost connection then, because it has ended the connection itself.
  if (nonsense_.empty() && client_->too_large()) {
    nonsense_ = fmt::format("a packet of more than {} bytes", packet_limit);
  }
  const bool unsaid = answer_.error == 0;  // e.g. fewer columns than announced
  if (nonsense_.empty() && unsaid) nonsense_ = "an incomplete result";
  if (nonsense_.empty() && is_nonsense(answer_.error)) nonsense_ = answer_.text;
  if (!nonsense_.empty() || ends_connection(answer_.error)) {
    answer_.unknown = doubt::connection_lost;
    drop();
  }
  end_answer();
}

void connection::fetch() {
  wanted_ = client_->fetch();
}

// The client has read a row, or there are no more.
void connection::keep_row() {
  if (client_->failed()) return fail();
  if (client_->row() == nullptr) return end_answer();
  if (answer_.add(client_->row(), client_->lengths(), client_->columns())) return fetch();
  nonsense_ = fmt::format("more than {} bytes of rows", rows_limit);
  fail();
}

void connection::end_answer() {
  if (client_ != nullptr) client_->forget_rows();
  count_bytes();
  phase_ = phase::finished;
}

task<bool> connection::answered(time_point until) {
  while (phase_ != phase::finished) {
    const std::optional<unsigned> happened = co_await wait(until);
    if (!happened) co_return false;
    wanted_ = client_->go_on(*happened);
    settle();
  }
  co_return true;
}

task<answer> connection::take(time_point deadline) {
  const bool in_time = co_await answered(deadline);
  if (!in_time) {
    drop();
    answer_.unknown = doubt::deadline;
  }
  phase_ = phase::idle;
  answer_.asked = std::move(sql_);
  if (!nonsense_.empty()) throw no_server(nonsense(answer_, nonsense_));
  co_return std::move(answer_);
}

task<answer> connection::query(std::string sql, time_point deadline) {
  send(std::move(sql));
  co_return co_await take(deadline);
}

// Between two statements a server sends nothing unless it closes the connection.
bool connection::broken() const {
  if (client_ == nullptr) return true;
  char byte = 0;
  return recv(client_->socket(), &byte, 1, MSG_PEEK | MSG_DONTWAIT) >= 0 ||
         (errno != EAGAIN && errno != EWOULDBLOCK && errno != EINTR);
}

unsigned long connection::id() const {
  return client_->id();
}

void connection::quit() {
  if (client_ == nullptr) return;
  if (phase_ != phase::idle) return drop();
  watch_.reset();
  client_->say_goodbye();
  client_.reset();
}

void connection::drop() {
  watch_.reset();
  client_.reset();
  wanted_ = {};
  phase_ = phase::idle;
}

// The last bytes of a lost connection are not counted.
void connection::count_bytes() {
  if (client_ == nullptr) return;
  const client::count now = client_->bytes();
  if (now.in < counted_.in || now.out < counted_.out) return;
  sent_.bytes_in += now.in - counted_.in;
  sent_.bytes_out += now.out - counted_.out;
  counted_ = now;
}

}  // namespace lockmark::mysql
