#include "drivers/zookeeper/connection/dialer.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "drivers/zookeeper/connection/relay.hpp"
#include "harness/base/async/credentials.hpp"
#include "harness/base/async/resolver.hpp"

namespace lockmark::zookeeper {
namespace {

constexpr duration password_within = std::chrono::seconds(2);
constexpr duration shortest_login_stall = std::chrono::milliseconds(900);

task<bool> wait_for_call(background_call call, wait_limit limit) {
  while (!call.is_done() && !limit.is_reached()) co_await call.wait(*limit.on, limit.next_step());
  co_return call.is_done();
}

}  // namespace

dialer::dialer(loop& l, servers where)
    : loop_(l),
      random_(std::random_device{}()),
      where_(std::move(where)),
      cancelled_(l),
      relays_(l) {
  std::ranges::shuffle(where_.hosts, random_);
}

// The C client allows two thirds of the session timeout. If there are other servers to try, start
// with a second and double it each round.
duration dialer::time_for_attempt(duration session_timeout) const {
  const duration longest = session_timeout * 2 / 3;
  if (where_.hosts.size() == 1) return longest;
  const std::size_t rounds = std::min<std::size_t>(failures_ / where_.hosts.size(), 6);
  return std::min<duration>(longest, std::chrono::seconds(1U << rounds));
}

time_point dialer::handshake_deadline(duration session_timeout) const {
  if (where_.hosts.size() == 1) return time_point::max();
  return loop_.now() + 2 * time_for_attempt(session_timeout);
}

task<unique_fd> dialer::next(duration session_timeout) {
  current_ = attempts_ % where_.hosts.size();
  if (attempts_++ > 0 && current_ == 0 && !is_cancelled_)
    co_await cancelled_.wait_until(loop_.now() + session_timeout / 60);
  unique_fd socket;
  if (refusals_in_a_row_ > 0 && where_.sasl == sasl_mechanism::digest_md5 && !is_cancelled_) {
    // Runs the password command again. The wait is short, because the session may expire.
    co_await wait_for_new_password(loop_, where_.password_from, password_,
                                   loop_.now() + password_within / 4);
  }
  if (is_cancelled_) co_return socket;
  password_ = co_await current_password(loop_, where_.password_from, where_.password,
                                        loop_.now() + password_within);
  const wait_limit limit{&loop_, loop_.now() + time_for_attempt(session_timeout), &is_cancelled_};
  std::vector<std::string> addresses = co_await resolve(limit);
  if (addresses.empty()) co_return socket;
  if (where_.needs_relay()) {
    std::shared_ptr<sasl_client> login;
    if (where_.uses_sasl()) login = co_await start_login(limit);
    if (where_.uses_sasl() && !login) co_return socket;
    relay_ = std::make_shared<relay>(loop_, server(), std::move(login));
  }
  socket = co_await connect(std::move(addresses), limit);
  if (!socket) stop_relay();
  co_return socket;
}

task<std::vector<std::string>> dialer::resolve(wait_limit limit) {
  const std::string earlier_failure = failure_;
  resolved_host found;
  bool is_pending = true;
  while (is_pending) {
    const time_point step = limit.next_step();
    found = co_await resolve_host(loop_, server().host, step);
    is_pending = found.error && loop_.now() >= step && !limit.is_reached();
    // The caller's deadline may come before this attempt ends.
    failure_ = found.error ? found.error.message() : earlier_failure;
  }
  if (found.error) fail({failure_});
  // One name may stand for a whole ensemble.
  std::ranges::shuffle(found.addresses, random_);
  co_return std::move(found.addresses);
}

// Comes before the connection, so that a missing ticket leaves no session on the server.
task<std::shared_ptr<sasl_client>> dialer::start_login(wait_limit limit) {
  auto login = std::make_shared<sasl_client>(where_, server(), password_);
  // A call that was abandoned still occupies a thread.
  bool in_time = true;
  if (login_start_) in_time = co_await wait_for_call(*login_start_, limit);
  if (in_time) {
    const background_call& call = login_start_.emplace([login] { login->start(); });
    login_started_at_ = loop_.now();
    in_time = co_await wait_for_call(call, limit);
  }
  if (!in_time) {
    fail({});
    co_return nullptr;
  }
  login_start_.reset();
  if (login->error().empty()) co_return login;
  fail({login->error(), true});
  co_return nullptr;
}

task<unique_fd> dialer::connect(std::vector<std::string> addresses, wait_limit limit) {
  unique_fd socket;
  std::error_code error = std::make_error_code(std::errc::operation_canceled);
  address_attempts attempts(loop_, std::move(addresses), server().port, limit.deadline);
  while (error && error.category() != tls_category() && !is_cancelled_ && attempts.next()) {
    const wait_limit step{&loop_, attempts.connect_by(), &is_cancelled_};
    if (relay_)
      error = co_await relay_->connect(attempts.address(), step.deadline);
    else
      error = co_await connect_socket(attempts.address(), server().port, step, socket);
    if (error == std::errc::timed_out && !is_cancelled_) attempts.was_silent();
  }
  if (!error) local_address_ = source_address_for(attempts.address(), server().port);
  if (!error && relay_) {
    unique_fd relay_end;
    const wait_limit soon{&loop_, loop_.now() + std::chrono::seconds(2), &is_cancelled_};
    error = co_await connect_socket_pair(soon, socket, relay_end);
    if (!error) relays_.spawn(relay::run(relay_, std::move(relay_end)));
  }
  if (error) {
    socket.reset();
    fail(explain_error(server(), error));
  }
  co_return socket;
}

void dialer::fail(const connection_failure& why) {
  if (is_cancelled_) return;
  ++failures_;
  refusals_in_a_row_ = why.is_refusal ? refusals_in_a_row_ + 1 : 0;
  if (why) failure_ = why.text;
  if (!why.is_refusal) return;
  refusal_ = where_.hosts.size() == 1
                 ? why.text
                 : fmt::format("on {}, {}", lockmark::to_string(server()), why.text);
}

// Every attempt starts a SASL login, which is to blame only if it has stalled.
std::string dialer::failure() const {
  if (!refusal_.empty()) return refusal_;
  const bool has_stalled = login_start_ && !login_start_->is_done() &&
                           loop_.now() - login_started_at_ >= shortest_login_stall;
  if (!has_stalled) return failure_;
  return where_.sasl == sasl_mechanism::gssapi
             ? "the Kerberos KDC did not reply, or no name server did"
             : "the SASL library cannot resolve this machine's name; add it to /etc/hosts";
}

void dialer::note_session() {
  failures_ = 0;
  refusals_in_a_row_ = 0;
  refusal_.clear();
}

void dialer::note_end(std::string cause) {
  if (relay_ && relay_->failure())
    fail(relay_->failure());
  else
    fail({std::move(cause)});
  stop_relay();
}

task<bool> dialer::is_refused() {
  if (refusals_in_a_row_ < where_.hosts.size()) co_return false;
  refusals_in_a_row_ = 0;
  if (where_.sasl != sasl_mechanism::digest_md5) co_return true;
  const password_change change = co_await wait_for_new_password(
      loop_, where_.password_from, password_, loop_.now() + password_within);
  co_return change == password_change::unchanged;
}

std::optional<duration> dialer::last_server_time() const {
  if (!relay_) return std::nullopt;
  return relay_->last_server_time();
}

void dialer::stop_relay() {
  if (relay_) std::exchange(relay_, nullptr)->stop();
}

void dialer::cancel() {
  is_cancelled_ = true;
  cancelled_.set();
  if (relay_) relay_->stop();
}

task<void> dialer::join() {
  stop_relay();
  co_await relays_.join();
}

}  // namespace lockmark::zookeeper
