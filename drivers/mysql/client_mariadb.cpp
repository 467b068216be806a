// MariaDB Connector/C: each call of its API exists in two halves, _start and _cont, which run it on
// a stack of its own.
#include <fcntl.h>
#include <mysql.h>
#include <sys/socket.h>

#include <algorithm>
#include <cerrno>
#include <mutex>

// Oracle's library has a header of the same name. MariaDB's also defines MYSQL_VERSION_ID, so its
// own macro is tested.
#ifndef MARIADB_PACKAGE_VERSION
#error \
    "This mysql.h is not MariaDB's: install libmariadb-dev (or Debian's \
default-libmysqlclient-dev), or configure with -DLOCKMARK_MYSQL_CLIENT=mysql for MySQL's own."
#endif
#include <ma_pvio.h>

#include "drivers/mysql/client.hpp"
#include "drivers/mysql/client_state.hpp"
#include "drivers/mysql/limits.hpp"
#include "harness/async/fd_watch.hpp"
#include "harness/base/process.hpp"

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

// The library makes the socket blocking for the TLS handshake and leaves it so: a later read would
// stop this thread, with all its connections, until the server sends something.
void stop_blocking(int fd) {
  const int flags = fcntl(fd, F_GETFL);
  if (flags >= 0) fcntl(fd, F_SETFL, flags | O_NONBLOCK);
}

// Unless it verifies certificates, the library logs in unencrypted if the server offers no TLS.
// The guard fails that first write on connections that have this user data, so that neither the
// user name nor the password's hash is sent.
constexpr const char* tls_required = "lockmark.tls_required";

bool is_forbidden_login(const MARIADB_PVIO& socket) {
  if (socket.bytes_sent > 0 || (socket.mysql->server_capabilities & CLIENT_SSL) != 0) return false;
  void* required = nullptr;
  mysql_get_optionv(socket.mysql, MARIADB_OPT_USERDATA, const_cast<char*>(tls_required), &required);
  return required != nullptr;
}

// The library's own lookup would block the thread, so it connects to the address in this user data.
// It still checks the certificate against the host name.
constexpr const char* numeric_address = "lockmark.address";

MA_PVIO_CINFO with_numeric_address(MA_PVIO_CINFO server) {
  void* address = nullptr;
  mysql_get_optionv(server.mysql, MARIADB_OPT_USERDATA, const_cast<char*>(numeric_address),
                    &address);
  if (address != nullptr) server.host = static_cast<const char*>(address);
  return server;
}

// MARIADB_PVIO_PLUGIN of mysql/client_plugin.h, which includes a header that is not installed.
struct socket_plugin {
  static constexpr int type = 101;
  st_mysql_client_plugin header;
  PVIO_METHODS* methods;
};

void install_socket_hooks(MYSQL* library) {
  auto* const sockets = reinterpret_cast<socket_plugin*>(
      mysql_client_find_plugin(library, "pvio_socket", socket_plugin::type));
  if (sockets == nullptr) return;  // the library cannot connect either
  static const auto unguarded_write = sockets->methods->async_write;
  static PVIO_METHODS guarded = *sockets->methods;
  guarded.async_write = [](MARIADB_PVIO* to, const uchar* bytes, size_t length) -> ssize_t {
    if (!is_forbidden_login(*to)) return unguarded_write(to, bytes, length);
    errno = EPERM;
    return -1;
  };
  static const auto connect_by_name = sockets->methods->connect;
  guarded.connect = [](MARIADB_PVIO* socket, MA_PVIO_CINFO* server) -> my_bool {
    MA_PVIO_CINFO numeric = with_numeric_address(*server);
    return connect_by_name(socket, &numeric);
  };
  sockets->methods = &guarded;
}

// Before version 3.4, a CA file alone makes the library verify the chain but not the name. In all
// other cases it verifies both or neither, and both is the safe choice.
bool needs_full_verification(const config::tls_access& tls) {
  return tls.on && tls.verify &&
         (tls.verify_name || tls.ca.empty() || library_proves_certificates());
}

void ask_for_tls(MYSQL& library, const config::tls_access& tls) {
  const my_bool enforced = 1;
  const my_bool verified = needs_full_verification(tls) ? 1 : 0;
  mysql_options(&library, MYSQL_OPT_SSL_ENFORCE, &enforced);
  mysql_options(&library, MYSQL_OPT_SSL_VERIFY_SERVER_CERT, &verified);
  if (tls.on) mysql_optionsv(&library, MARIADB_OPT_USERDATA, tls_required, &library);
  if (!tls.ca.empty()) mysql_options(&library, MYSQL_OPT_SSL_CA, tls.ca.c_str());
  if (!tls.cert.empty()) mysql_options(&library, MYSQL_OPT_SSL_CERT, tls.cert.c_str());
  if (!tls.key.empty()) mysql_options(&library, MYSQL_OPT_SSL_KEY, tls.key.c_str());
  // Even an empty passphrase prevents a prompt.
  mysql_options(&library, MARIADB_OPT_TLS_PASSPHRASE, tls.key_password.c_str());
}

struct mariadb_state final : client_state {
  MYSQL* logged_in = nullptr;
  int refused = 0;  // what the query's call returned
  int wanted = 0;   // events that the library waits for; 0: its call has ended
  bool with_tls = false;

  awaited need() {
    awaited a;
    a.over = wanted == 0;
    a.events = events_of(wanted);
    if ((wanted & MYSQL_WAIT_TIMEOUT) != 0) {
      a.at_most = std::chrono::milliseconds{mysql_get_timeout_value_ms(library)};
    }
    if (a.over && now == call::log_in && with_tls && logged_in != nullptr) {
      stop_blocking(mysql_get_socket(library));
    }
    return a;
  }

  void step(int happened) {
    switch (now) {
      case call::log_in: wanted = mysql_real_connect_cont(&logged_in, library, happened); break;
      case call::query: wanted = mysql_real_query_cont(&refused, library, happened); break;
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
  mysql_server_init(0, nullptr, nullptr);
}

// From MariaDB 11.4 on, a server does so for a library from 3.4 on.
bool library_proves_certificates() {
  constexpr unsigned long from = 3'04'00;
  return mysql_get_client_version() >= from;
}

client::client() : state_(std::make_unique<mariadb_state>()) {
  mariadb_state& s = own(*state_);
  s.library = mysql_init(nullptr);
  if (s.library == nullptr) throw std::bad_alloc();
  static std::once_flag guarded;
  std::call_once(guarded, install_socket_hooks, s.library);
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
  if (!where.is_unix_socket()) {
    mysql_optionsv(s.library, MARIADB_OPT_USERDATA, numeric_address, s.address.data());
  }
  s.with_tls = where.tls.on || where.tls.preferred;
  if (s.with_tls) ask_for_tls(*s.library, where.tls);
  set_limits(*s.library, where.tls.on && where.tls.verify);
  s.now = client_state::call::log_in;
  // CLIENT_FOUND_ROWS: an UPDATE counts the rows it finds, even unchanged ones, as in Java's
  // drivers.
  s.wanted = mysql_real_connect_start(&s.logged_in, s.library, s.host, where.user.c_str(),
                                      s.password.c_str(), where.database.c_str(), where.port,
                                      s.socket_path, CLIENT_FOUND_ROWS);
  return s.need();
}

awaited client::query(std::string_view sql) {
  mariadb_state& s = own(*state_);
  s.now = client_state::call::query;
  s.wanted = mysql_real_query_start(&s.refused, s.library, sql.data(), sql.size());
  return s.need();
}

awaited client::fetch() {
  mariadb_state& s = own(*state_);
  s.now = client_state::call::fetch;
  s.row = nullptr;
  s.wanted = mysql_fetch_row_start(&s.row, s.result);
  return s.need();
}

awaited client::go_on(unsigned events) {
  mariadb_state& s = own(*state_);
  s.step(happened_of(events));
  return s.need();
}

bool client::failed() const {
  using call = client_state::call;
  const mariadb_state& s = own(*state_);
  switch (s.now) {
    case call::log_in: return s.logged_in == nullptr;
    case call::query: return s.refused != 0;
    case call::fetch: return s.row == nullptr && error() != 0;
    case call::none: break;
  }
  return false;
}

unsigned client::error() const {
  return mysql_errno(state_->library);
}

std::string client::text() const {
  return mysql_error(state_->library);
}

bool client::too_large() const {
  constexpr unsigned char would_not_grow = 1;
  return state_->library->net.error == would_not_grow;
}

// A result that knows its connection would make the library read on to the end of the rows.
void client::forget_rows() {
  if (state_->result == nullptr) return;
  state_->result->handle = nullptr;
  mysql_free_result(std::exchange(state_->result, nullptr));
}

int client::socket() const {
  return mysql_get_socket(state_->library);
}

// The library counts the bytes of its socket, and forgets them with it.
client::count client::bytes() const {
  const MARIADB_PVIO* const socket = state_->library->net.pvio;
  if (socket == nullptr) return {};
  return {socket->bytes_read, socket->bytes_sent};
}

}  // namespace lockmark::mysql
