// The login of a connection, and what a server may not get: a password that others could read.
#include <fmt/core.h>
#include <libpq-fe.h>
#include <netinet/in.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <cctype>
#include <mutex>
#include <new>
#include <optional>

#include "drivers/postgres/connection/connection.hpp"
#include "drivers/sql/socket_state.hpp"
#include "harness/base/async/credentials.hpp"
#include "harness/base/async/fd_watch.hpp"
#include "harness/base/async/resolver.hpp"
#include "harness/base/session_override.hpp"

namespace lockmark::postgres {
namespace {

using reason = connect_failure::reason;

// An honest login has a few hundred bytes, with TLS a few thousand.
constexpr std::uint64_t longest_login = 256 * 1024;

// Replaces the default receiver, which prints. The library also delivers an error as a notice if no
// statement is in progress; such an error explains why the server closes the connection.
void keep_last_error(void* text, const PGresult* notice) {
  const char* const state = PQresultErrorField(notice, PG_DIAG_SQLSTATE);
  const char* const message = PQresultErrorField(notice, PG_DIAG_MESSAGE_PRIMARY);
  if (state == nullptr || message == nullptr) return;
  *static_cast<std::string*>(text) =
      fmt::format("error {}: {}", quotable(state), quotable(message, 500));
}

// From libpq 16 on the library itself refuses logins that it is told to refuse.
bool library_refuses_logins() {
  static const bool known = libpq_supports("require_auth");
  return known;
}

// Whether only the intended server can read the login.
bool is_private(const endpoint& where) {
  return where.sslmode == "verify-full" || where.host.starts_with('/');
}

bool is_numeric_address(std::string_view host) {
  return host.find(':') != host.npos || host.find_first_not_of("0123456789.") == host.npos;
}

// Without a hook, libpq prompts on the terminal for the passphrase of an encrypted key.
void prevent_passphrase_prompts() {
  static std::once_flag once;
  std::call_once(once, PQsetSSLKeyPassHook_OpenSSL, PQdefaultSSLKeyPassHook_OpenSSL);
}

// libpq ends its messages with a newline, and indents hints on a further line.
std::string on_one_line(std::string_view message) {
  std::string text(message.substr(0, message.find_last_not_of('\n') + 1));
  for (auto at = text.find('\n'); at != text.npos; at = text.find('\n', at)) {
    text.replace(at, text.compare(at, 2, "\n\t") == 0 ? 2 : 1, "; ");
  }
  return text;
}

bool is_state(std::string_view text) {
  return text.size() == 5 && std::ranges::all_of(text, [](char c) {
           return std::isdigit(static_cast<unsigned char>(c)) != 0 || (c >= 'A' && c <= 'Z');
         });
}

// In the library's verbose form: "...: FATAL:  28P01: password authentication failed for ...".
bool find_state(std::string_view said, std::string& state, std::string& words) {
  constexpr std::string_view mark = ":  ";
  for (auto at = said.find(mark); at != said.npos; at = said.find(mark, at + 1)) {
    const std::string_view rest = said.substr(at + mark.size());
    if (!is_state(rest.substr(0, 5)) || rest.substr(5, 2) != ": ") continue;
    state = rest.substr(0, 5);
    words = rest.substr(7);
    words.resize(std::min(words.size(), words.find('\n')));
    return true;
  }
  return false;
}

}  // namespace

// PGHOSTADDR may resolve a host name, but must not redirect the load from one address to another.
std::string host_to_resolve(const endpoint& where) {
  if (!where.address.empty()) return where.address;
  const auto given = where.parameters.find("hostaddr");
  const bool is_name = !is_numeric_address(where.host) && !where.host.starts_with('/');
  return is_name && given != where.parameters.end() && !given->second.empty() ? given->second
                                                                              : where.host;
}

// Without a password, libpq reads ~/.pgpass at each login.
void connection::begin_login(const std::string& address, const std::string& password) {
  prevent_passphrase_prompts();
  const endpoint& e = *where_;
  login_parameters all = e.parameters;
  const bool has_other_name = !e.tls.server_name.empty() && !e.host.starts_with('/');
  const std::string& name = has_other_name ? e.tls.server_name : e.host;
  all["host"] = name;
  all["port"] = std::to_string(e.port);
  all["user"] = e.user;
  all["password"] = password;
  all["dbname"] = e.database;
  all["sslmode"] = e.sslmode;
  // libpq's own lookup would block the thread. It still checks the certificate against the host.
  all["hostaddr"] = address == name ? "" : address;
  if (library_refuses_logins() && !is_private(e)) all.emplace("require_auth", "!password");
  handle_ = PQconnectStart(to_conninfo(all).c_str());
  if (handle_ == nullptr) throw std::bad_alloc();
  PQsetNoticeReceiver(handle_, keep_last_error, &last_notice_);
  PQsetErrorVerbosity(handle_, PQERRORS_VERBOSE);  // with the state
  pooled_ = tls_ = unsent_ = stirred_ = false;
  statements_ = 0;
  wait_limit_ms = 0;
  has_set_config = false;
  preamble.clear();
}

task<connect_failure> connection::connect(const endpoint& where, time_point deadline) {
  where_ = &where;
  std::string host = host_to_resolve(where);
  const resolved_host found = co_await resolve_host(loop_, std::move(host), deadline);
  if (found.error) co_return connect_failure{reason::unreachable, "", found.error.message()};
  const password_source& from = where.password_from;
  std::string password = co_await current_password(loop_, from, where.password, deadline);
  connect_failure failure = co_await connect_to_any(found.addresses, password, deadline);
  // PgBouncer reports a wrong password as a protocol violation.
  if (failure.sqlstate == "28P01" || failure.sqlstate == "08P01") {
    const password_change change = co_await wait_for_new_password(loop_, from, password, deadline);
    failure.awaits_password = change == password_change::pending;
    if (change != password_change::changed) co_return failure;
    password = co_await current_password(loop_, from, where.password, deadline);
    failure = co_await connect_to_any(found.addresses, password, deadline);
  }
  if (failure.failed()) co_return failure;
  PQsetErrorVerbosity(handle_, PQERRORS_DEFAULT);
  PQsetnonblocking(handle_, 1);
  tls_ = PQsslInUse(handle_) != 0 || PQgssEncInUse(handle_) != 0;
  socket_watch::listener& self = *this;
  watch_ = std::make_unique<socket_watch>(loop_, PQsocket(handle_), self);
  co_return failure;
}

bool connection::encrypted() const {
  return PQsslInUse(handle_) != 0;
}

std::uint16_t connection::local_port() const {
  sockaddr_in6 here{};  // an IPv4 address has its port at the same offset
  socklen_t size = sizeof here;
  getsockname(PQsocket(handle_), reinterpret_cast<sockaddr*>(&here), &size);
  return ntohs(here.sin6_port);
}

const char* connection::transport() const {
  if (encrypted()) return session_fact::with_tls;
  return PQgssEncInUse(handle_) != 0 ? session_fact::with_gssapi : session_fact::plain_text;
}

task<connect_failure> connection::connect_to_any(const std::vector<std::string>& addresses,
                                                 const std::string& password, time_point deadline) {
  connect_failure failure;
  address_attempts attempts(loop_, addresses, where_->port, deadline);
  for (bool has_connected = false; !has_connected && attempts.next();) {
    begin_login(attempts.address(), password);
    failure = co_await log_in(attempts.connect_by(), deadline, has_connected);
    if (!failure.failed()) break;
    drop();
    if (failure.why == reason::timed_out && !has_connected) attempts.was_silent();
  }
  co_return failure;
}

task<connect_failure> connection::log_in(time_point connect_by, time_point deadline,
                                         bool& has_connected) {
  int last_status = CONNECTION_BAD;
  auto wants = PQstatus(handle_) == CONNECTION_BAD ? PGRES_POLLING_FAILED : PGRES_POLLING_WRITING;
  while (wants != PGRES_POLLING_OK && wants != PGRES_POLLING_FAILED) {
    // A new watch each time: the library opens another socket if the server refuses TLS.
    std::optional<fd_watch> watch{std::in_place, loop_, PQsocket(handle_)};
    const unsigned wanted =
        wants == PGRES_POLLING_READING ? fd_watch::readable : fd_watch::writable;
    const time_point limit = has_connected ? deadline : connect_by;
    const unsigned events = co_await watch->wait(wanted, limit);
    watch.reset();
    has_connected = has_connected || is_connected(PQsocket(handle_));
    if (events == 0) co_return connect_failure{reason::timed_out, "", ""};
    if (is_asked_for_plain_password()) co_return connect_failure{reason::plain_password, "", ""};
    if (sql::bytes_through(PQsocket(handle_)).received > longest_login) {
      co_return connect_failure{reason::nonsense, "", "too much data during login"};
    }
    last_status = PQstatus(handle_);
    wants = PQconnectPoll(handle_);
  }
  if (wants == PGRES_POLLING_OK) co_return connect_failure{};
  co_return failure_of_login(last_status);
}

// What the server is about to ask for, before the library answers. libpq cannot be told until
// version 16 not to send a password as it is. Not seen behind TLS.
bool connection::is_asked_for_plain_password() const {
  if (PQstatus(handle_) != CONNECTION_AWAITING_RESPONSE || is_private(*where_)) return false;
  // A message is a letter, its length in four bytes, and here a number in four bytes.
  constexpr std::array<unsigned char, 9> asks{'R', 0, 0, 0, 8, 0, 0, 0, 3};
  std::array<unsigned char, asks.size()> next{};
  const ssize_t got = recv(PQsocket(handle_), next.data(), next.size(), MSG_PEEK | MSG_DONTWAIT);
  return got == static_cast<ssize_t>(next.size()) && next == asks && PQsslInUse(handle_) == 0;
}

// `last_status`: of the library before its last step.
connect_failure connection::failure_of_login(int last_status) const {
  const std::string_view said = PQerrorMessage(handle_);
  connect_failure failure{reason::nonsense, "", quotable(on_one_line(said), 500)};
  std::string words;
  const auto mentions = [said](std::string_view text) { return said.find(text) != said.npos; };
  const bool by_library = mentions("requirement \"!password\"");
  if (find_state(said, failure.sqlstate, words)) {
    failure.why = reason::refused;
    failure.text = quotable(words, 500);
  } else if (mentions("channel binding") || mentions("GSSAPI") || mentions("requirepeer") ||
             mentions("no password supplied") || said.starts_with("invalid ") ||
             (mentions("method requirement") && !by_library)) {
    failure.why = reason::parameters;
  } else if (last_status == CONNECTION_SSL_STARTUP || last_status == CONNECTION_MADE) {
    const bool requires_tls = where_->sslmode == "require" || where_->sslmode.starts_with("verify");
    failure.why = requires_tls ? reason::tls : reason::nonsense;
  } else if (by_library) {
    failure.why = reason::plain_password;
  } else if (last_status != CONNECTION_AWAITING_RESPONSE && last_status != CONNECTION_AUTH_OK) {
    failure.why = reason::unreachable;
  }
  return failure;
}

}  // namespace lockmark::postgres
