#include "drivers/mysql/connection/connection.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <chrono>
#include <utility>

#include "drivers/mysql/connection/errors.hpp"
#include "drivers/mysql/connection/limits.hpp"
#include "drivers/sql/socket_state.hpp"
#include "harness/base/async/credentials.hpp"
#include "harness/base/async/fd_watch.hpp"
#include "harness/base/async/resolver.hpp"

namespace lockmark::mysql {
namespace {

constexpr unsigned access_denied = 1045;
// A reply this recent shows that the connection is open, as reliably as asking the kernel would.
constexpr duration recent_reply = std::chrono::microseconds{500};

static_assert(fd_watch::readable == socket_watch::readable &&
              fd_watch::writable == socket_watch::writable);

// 2004: this machine has no sockets of the address's family.
bool is_unreachable(unsigned error) {
  return error == 2002 || error == 2003 || error == 2004;
}

}  // namespace

connection::connection(loop& l, traffic& sent) : loop_(l), sent_(sent), has_events_(l) {}

connection::~connection() {
  drop();
}

task<connect_failure> connection::connect(const endpoint& where, time_point deadline) {
  where_ = &where;
  tag_.clear();
  row_wait_limit.reset();
  ++logins_;
  std::string host = host_to_resolve(where);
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
    wanted_ = started->log_in(*where_, attempts.address(), password);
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
    has_connected = has_connected || is_connected(client_->socket());
    const time_point limit = has_connected ? deadline : connect_by;
    const std::optional<unsigned> happened = co_await wait_during_login(limit);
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
  if (failure.error != 0) {
    drop();
    co_return failure;
  }
  watch_.emplace(loop_, client_->socket(), static_cast<socket_watch::listener&>(*this));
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

// When the client wants to be called again, even without an event.
time_point connection::retry_time() const {
  return wanted_.at_most ? loop_.now() + *wanted_.at_most : time_point::max();
}

// Returns the events that happened, 0 at the retry time, or nothing if `until` came first.
task<std::optional<unsigned>> connection::wait_during_login(time_point until) {
  const time_point again = retry_time();
  unsigned events = 0;
  if (const int fd = client_->socket(); fd >= 0) {
    // A new watch each time, because the library may close the socket.
    fd_watch watch(loop_, fd);
    events = co_await watch.wait(wanted_.events, std::min(until, again));
  } else {
    co_await loop_.sleep_until(std::min(until, again));
  }
  if (events == 0 && again >= until) co_return std::nullopt;
  co_return events;
}

void connection::stirred(unsigned events) {
  events_ |= events;
  has_events_.set();
}

// The watch reports each change only once, so input that the client left unread is noted here.
void connection::resume_call(unsigned events) {
  events_ = 0;
  wanted_ = client_->go_on(events);
  settle();
  if (phase_ != phase::finished && sql::has_input(client_->socket())) {
    events_ = socket_watch::readable;
  }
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
  answered_at_ = loop_.now();
  phase_ = phase::finished;
}

task<bool> connection::answered(time_point until) {
  while (phase_ != phase::finished) {
    const time_point again = retry_time();
    bool has_woken = true;
    while (has_woken && (events_ & wanted_.events) == 0) {
      has_events_.clear();
      has_woken = co_await has_events_.wait_until(std::min(until, again));
    }
    if (!has_woken && again >= until) co_return false;
    resume_call(events_ & wanted_.events);
    if (phase_ != phase::finished && loop_.now() >= until) co_return false;
  }
  co_return true;
}

answer connection::take_now() {
  if (phase_ != phase::finished) {
    drop();
    answer_.unknown = doubt::deadline;
  }
  phase_ = phase::idle;
  answer_.statement = std::move(sql_);
  if (!nonsense_.empty()) answer_.refuse_invalid("MySQL", nonsense_);
  return std::move(answer_);
}

task<answer> connection::take(time_point deadline) {
  if (phase_ != phase::finished) co_await answered(deadline);
  co_return take_now();
}

task<answer> connection::query(std::string sql, time_point deadline) {
  send(std::move(sql));
  co_await answered(deadline);
  co_return take_now();
}

// Between two statements a server sends nothing unless it closes the connection.
bool connection::broken() const {
  if (client_ == nullptr) return true;
  const bool is_quiet = (events_ & socket_watch::readable) == 0;
  return !(is_quiet && loop_.now() < answered_at_ + recent_reply) &&
         sql::has_input(client_->socket());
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
  events_ = 0;
  answered_at_ = {};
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
