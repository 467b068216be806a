// MariaDB Connector/C: each call of its API exists in two halves, _start and _cont, which run it on
// a stack of its own.
#include <errmsg.h>
#include <fcntl.h>
#include <mysql.h>
#include <openssl/err.h>
#include <sys/socket.h>

#include <algorithm>
#include <cstdint>
#include <utility>

// Oracle's library has a header of the same name. MariaDB's also defines MYSQL_VERSION_ID, so its
// own macro is tested.
#ifndef MARIADB_PACKAGE_VERSION
#error \
    "This mysql.h is not MariaDB's: install libmariadb-dev (or Debian's \
default-libmysqlclient-dev), or configure with -DLOCKMARK_MYSQL_CLIENT=mysql for MySQL's own."
#endif

#include "drivers/mysql/connection/client.hpp"
#include "drivers/mysql/connection/client_state.hpp"
#include "drivers/mysql/connection/library_version.hpp"
#include "drivers/mysql/connection/limits.hpp"
#include "drivers/mysql/connection/tls_mariadb.hpp"
#include "drivers/mysql/connection/tls_offer.hpp"
#include "harness/base/async/fd_watch.hpp"
#include "harness/base/process/process.hpp"

namespace lockmark::mysql {
namespace {

unsigned events_of(int wanted) {
  return ((wanted & MYSQL_WAIT_READ) != 0 ? fd_watch::readable : 0U) |
         ((wanted & MYSQL_WAIT_WRITE) != 0 ? fd_watch::writable : 0U);
}

int happened_of(unsigned events) {
  if (events == 0) return MYSQL_WAIT_TIMEOUT;
  return ((events & fd_watch::readable) != 0 ? MYSQL_WAIT_READ : 0) |
         ((events & fd_watch::writable) != 0 ? MYSQL_WAIT_WRITE : 0);
}

// Version 3.3 makes the socket blocking for the TLS handshake and leaves it so: a later read would
// stop this thread, with all its connections, until the server sends something.
void stop_blocking(int fd) {
  const int flags = fcntl(fd, F_GETFL);
  if (flags >= 0) fcntl(fd, F_SETFL, flags | O_NONBLOCK);
}

// Makes reads give up at once even while the library has made the socket blocking. The handshake
// then waits in mariadb_tls, which suspends it.
void limit_blocking_reads(int fd) {
  const timeval shortest{.tv_sec = 0, .tv_usec = 1};
  setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &shortest, sizeof shortest);
}

// The host argument of a login. The library reads it twice: it resolves it before it opens the
// socket, and copies it for TLS after the server's greeting. A lookup would block the thread, so
// the argument is a numeric address until the socket exists, and the host name from then on.
class host_argument {
 public:
  const char* start_with(const std::string& address, const std::string& name) {
    name_ = name;
    text_ = address;
    text_.resize(std::max(address.size(), name.size()));
    return text_.c_str();
  }

  void switch_to_name() { std::copy_n(name_.c_str(), name_.size() + 1, text_.data()); }

  // Whether the library took its copy too early, and would check a certificate against the address.
  bool was_copied_early(MYSQL* library) const {
    const char* copy = nullptr;
    mariadb_get_infov(library, MARIADB_CONNECTION_HOST, &copy);
    return copy != nullptr && copy != name_;
  }

 private:
  std::string name_;
  std::string text_;  // never reallocated while the library points to it
};

enum class query_step : std::uint8_t { sending, sent, reading };

struct mariadb_state final : client_state {
  query_step query = query_step::sending;
  MYSQL* logged_in = nullptr;
  int refused = 0;  // what the query's call returned
  int wanted = 0;   // events that the library waits for; 0: its call has ended
  bool with_tls = false;
  bool awaits_tls_offer = false;  // the library does not continue until the greeting has arrived
  host_argument host_text;
  mariadb_tls tls;
  std::string tls_error;  // set if lockmark ended the login

  awaited need() {
    if (now == call::log_in) check_login();
    awaited a;
    a.over = wanted == 0;
    a.events = events_of(wanted);
    if ((wanted & MYSQL_WAIT_TIMEOUT) != 0) {
      a.at_most = std::chrono::milliseconds{mysql_get_timeout_value_ms(library)};
    }
    return a;
  }

  // Called after each step of a login.
  void check_login() {
    tls_error = tls.rejection();
    if (tls.checks_name() && host_text.was_copied_early(library)) {
      tls_error = "this version of MariaDB Connector/C cannot check the certificate's host name";
      cut();
    }
    if (wanted == 0 && with_tls && logged_in != nullptr) stop_blocking(mysql_get_socket(library));
  }

  // OpenSSL has one error queue per thread, which the library does not clear. The error of a broken
  // connection would make the next read of any other connection look like a failure.
  void forget_tls_errors() const {
    if (with_tls) ERR_clear_error();
  }

  // Reading starts only when the socket is readable. mysql_real_query() would try it at once, which
  // costs a system call that nearly always fails.
  void after_sending(int events) {
    query = events == 0 && refused == 0 ? query_step::sent : query_step::sending;
    wanted = query == query_step::sent ? MYSQL_WAIT_READ : events;
  }

  void continue_query(int happened) {
    if (query == query_step::sending)
      return after_sending(mysql_send_query_cont(&refused, library, happened));
    my_bool failed = 0;
    wanted = std::exchange(query, query_step::reading) == query_step::sent
                 ? mysql_read_query_result_start(&failed, library)
                 : mysql_read_query_result_cont(&failed, library, happened);
    refused = failed != 0 ? 1 : 0;
  }

  void step(int happened) {
    forget_tls_errors();
    switch (now) {
      case call::log_in: {
        const auto go_on = [this, happened] {
          return mysql_real_connect_cont(&logged_in, library, happened);
        };
        wanted = tls.step(go_on, happened);
        break;
      }
      case call::query: continue_query(happened); break;
      case call::fetch: wanted = mysql_fetch_row_cont(&row, result, happened); break;
      case call::none: break;
    }
  }

  // The call in progress owns memory on its own stack, so it gets time-outs until it has returned.
  // Its socket can no longer send or receive, so nothing waits.
  void cut() {
    const int fd = mysql_get_socket(library);
    if (fd >= 0) shutdown(fd, SHUT_RDWR);
    while (wanted != 0) step(MYSQL_WAIT_TIMEOUT);
  }
};

mariadb_state& own(client_state& s) {
  return static_cast<mariadb_state&>(s);
}

}  // namespace

void prepare_library() {
  check_mariadb_version(mysql_get_client_version());
  mysql_server_init(0, nullptr, nullptr);
}

client::client() : state_(std::make_unique<mariadb_state>()) {
  mariadb_state& s = own(*state_);
  s.library = mysql_init(nullptr);
  if (s.library == nullptr) throw std::bad_alloc();
  mysql_options(s.library, MYSQL_OPT_NONBLOCK, nullptr);
  // The library knows only where its plugins were when it was built; a package may bring its own.
  static const auto plugins = find_helper("mariadb_plugins");
  if (plugins) mysql_options(s.library, MYSQL_PLUGIN_DIR, plugins->c_str());
}

client::~client() {
  if (state_->library == nullptr) return;
  own(*state_).cut();
  forget_rows();
  mysql_close(state_->library);
}

awaited client::log_in(const endpoint& where, const std::string& address,
                       const std::string& password) {
  mariadb_state& s = own(*state_);
  s.set_login(where, address, password);
  const std::string name = s.host;
  s.host = s.host_text.start_with(where.is_unix_socket() ? name : address, name);
  s.with_tls = where.tls.on || where.tls.preferred;
  s.tls.configure(*s.library, where.tls, name, where.tls.on || !where.is_unix_socket());
  set_limits(*s.library, where.tls.on && where.tls.verify);
  s.now = client_state::call::log_in;
  // CLIENT_FOUND_ROWS: an UPDATE counts the rows it finds, even unchanged ones, as in Java's
  // drivers.
  const auto start = [&s, &where] {
    return mysql_real_connect_start(&s.logged_in, s.library, s.host, where.user.c_str(),
                                    s.password.c_str(), where.database.c_str(), where.port,
                                    s.socket_path, CLIENT_FOUND_ROWS);
  };
  s.wanted = s.tls.step(start, 0);
  if (s.wanted != 0 && socket() >= 0) {
    s.host_text.switch_to_name();
    if (s.with_tls) limit_blocking_reads(socket());
    s.awaits_tls_offer = s.with_tls && !where.tls.on && s.library->server_capabilities == 0;
  }
  return s.need();
}

awaited client::query(std::string_view sql) {
  mariadb_state& s = own(*state_);
  s.now = client_state::call::query;
  s.forget_tls_errors();
  s.after_sending(mysql_send_query_start(&s.refused, s.library, sql.data(), sql.size()));
  return s.need();
}

awaited client::fetch() {
  mariadb_state& s = own(*state_);
  s.now = client_state::call::fetch;
  s.row = nullptr;
  s.forget_tls_errors();
  s.wanted = mysql_fetch_row_start(&s.row, s.result);
  return s.need();
}

awaited client::go_on(unsigned events) {
  mariadb_state& s = own(*state_);
  if (s.awaits_tls_offer) {
    const tls_offer offer = peek_tls_offer(socket());
    if (offer == tls_offer::nothing_yet) return {.over = false, .events = fd_watch::readable};
    if (offer == tls_offer::incomplete)
      return {.over = false, .at_most = std::chrono::milliseconds{1}};
    s.awaits_tls_offer = false;
    s.with_tls = offer == tls_offer::present;
    if (!s.with_tls) s.tls.turn_off();
    events = events_of(s.wanted);
  }
  s.step(happened_of(events));
  return s.need();
}

bool client::failed() const {
  using call = client_state::call;
  const mariadb_state& s = own(*state_);
  switch (s.now) {
    case call::log_in: return s.logged_in == nullptr || !s.tls_error.empty();
    case call::query: return s.refused != 0;
    case call::fetch: return s.row == nullptr && error() != 0;
    case call::none: break;
  }
  return false;
}

unsigned client::error() const {
  return own(*state_).tls_error.empty() ? mysql_errno(state_->library) : CR_SSL_CONNECTION_ERROR;
}

std::string client::text() const {
  const std::string& tls_error = own(*state_).tls_error;
  return tls_error.empty() ? mysql_error(state_->library) : tls_error;
}

bool client::too_large() const {
  constexpr unsigned char would_not_grow = 1;
  return state_->library->net.error == would_not_grow;
}

// The library reads any remaining rows. There are none, or cut() has shut the socket down.
void client::forget_rows() {
  mysql_free_result(std::exchange(state_->result, nullptr));
}

int client::socket() const {
  return mysql_get_socket(state_->library);
}

// The library counts the bytes of its socket, and forgets them with it.
client::count client::bytes() const {
  if (socket() < 0) return {};
  std::size_t in = 0;
  std::size_t out = 0;
  mariadb_get_infov(state_->library, MARIADB_CONNECTION_BYTES_READ, &in);
  mariadb_get_infov(state_->library, MARIADB_CONNECTION_BYTES_SENT, &out);
  return {in, out};
}

}  // namespace lockmark::mysql
