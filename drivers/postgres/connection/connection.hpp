// One connection to a PostgreSQL server, on one thread's loop.
//
// The only code that knows the client library's asynchronous calls (libpq). It does not retry,
// reconnect, or decide the meaning of an error for a lock.
#pragma once

#include <array>
#include <cstdint>
#include <initializer_list>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "drivers/postgres/connection/answer.hpp"
#include "harness/api/driver.hpp"
#include "harness/base/async/signal.hpp"
#include "harness/base/async/socket_watch.hpp"

struct pg_conn;  // the library's PGconn

namespace lockmark::postgres {

// A statement that sessions prepare when they begin, and execute by its name.
struct statement {
  std::string name;  // unique among those of a session; empty: not prepared
  std::string sql;
};

// One execution of a statement. The values are text, and must stay until it is sent.
struct step {
  static constexpr std::size_t most_values = 4;
  const statement* what = nullptr;
  std::array<const char*, most_values> values{};
  int count = 0;
};

template <class... Values>
step execution(const statement& what, const Values&... values) {
  static_assert(sizeof...(values) <= step::most_values);
  return {&what, {values.c_str()...}, static_cast<int>(sizeof...(values))};
}

// Why a login failed.
struct connect_failure {
  enum class reason : std::uint8_t {
    none,  // it succeeded
    timed_out,
    unreachable,     // no connection
    tls,             // the server has none, or not the right certificate
    plain_password,  // the server wants the password as it is
    parameters,      // libpq cannot meet them: channel_binding, gssencmode, a missing password
    refused,         // by the server, with an error
    nonsense,        // no server of this kind
  };
  reason why = reason::none;
  std::string sqlstate;  // if refused
  std::string text;
  bool awaits_password = false;  // refused, but a rotated password may still arrive

  bool failed() const { return why != reason::none; }
};

// The name or address that connections to this server look up.
std::string host_to_resolve(const endpoint& where);

class connection final : private socket_watch::listener {
 public:
  // Awaiting this gives the answer, without a coroutine frame.
  struct pending : signal::waiter {
    connection* from;
    answer await_resume() const { return from->answered(); }
  };

  // `sent` must outlive the connection.
  connection(loop& l, traffic& sent);
  ~connection();  // as drop()
  connection(const connection&) = delete;
  connection& operator=(const connection&) = delete;

  // `where` must outlive the connection. REQUIRES: not connected.
  task<connect_failure> connect(const endpoint& where, time_point deadline);
  bool connected() const { return handle_ != nullptr; }

  // The server it was last connected to. REQUIRES: connect() was called.
  const endpoint& where() const { return *where_; }

  // Whether the session may be another's as well: its process, which is told, is not the one of the
  // login. Statements are then not executed by name, because only their own session knows them.
  void note_process(std::uint64_t serving);
  bool is_pooled() const { return pooled_; }

  // The value of session_fact::transport. REQUIRES: connected.
  const char* transport() const;
  bool encrypted() const;  // with TLS
  std::uint16_t local_port() const;  // 0 without a TCP connection

  // As in PQserverVersion: 150004 is 15.4.
  int server_version() const;

  bool is_in_transaction() const;

  // Runs statements and prepares others, in one round trip and one transaction.
  task<answer> batch(std::span<const std::string> statements,
                     std::span<const statement* const> prepared, time_point deadline);

  // Sends one statement, or several that begin together and fail together from the first that
  // fails. Then reply() waits for the answer: the first error, or that of the last statement
  // other than SET. At the deadline it cuts the connection, which is unusable until the answer
  // comes. It throws no_server if the answer is not one that a PostgreSQL server gives, or is
  // longer than any of those asked for. REQUIRES: one of these at a time.
  void send(const step& only);
  void send(std::initializer_list<step> together);  // skips the steps without a statement
  pending reply(time_point deadline) { return {ended_.wait_until(deadline), this}; }

  // All of it, for a statement that is not prepared.
  task<answer> query(std::string sql, time_point deadline);

  // Whether the server is known to have ended the idle connection. REQUIRES: no statement in
  // progress.
  bool broken();
  // Drops a broken connection, and returns the error with which the server closed it, if any.
  std::string drop_broken();

  // End the connection: quit() politely, drop() at once, even during a statement. Neither waits.
  void quit();
  void drop();

  // Bytes of the connection in progress, which are not in `sent` yet.
  traffic on_wire() const;

  // The state of the session, which each login resets.
  std::int64_t wait_limit_ms = 0;     // the timeout that ends a wait, as last set; 0: not known
  bool has_set_config = false;        // the user is known to be allowed to call set_config()
  std::vector<std::string> preamble;  // sent at the start of each transaction, in its round trip

 private:
  task<connect_failure> connect_to_any(const std::vector<std::string>& addresses,
                                       const std::string& password, time_point deadline);
  void begin_login(const std::string& address, const std::string& password);
  task<connect_failure> log_in(time_point connect_by, time_point deadline, bool& has_connected);
  connect_failure failure_of_login(int last_status) const;
  bool is_asked_for_plain_password() const;
  void begin(bool together);
  void note_sent(bool by_library, std::string_view sql);
  void send_text(const std::string& sql);
  void send_one(const step& s);
  void finish_sending();
  void flush();
  void stirred(unsigned events) override;
  void read();
  answer answered();
  void collect();
  void keep(result_handle r);
  void keep_error(const pg_result& r);
  void finish();
  void end();
  void lose();
  void refuse_nonsense(std::string what);
  void check_allowance();

  loop& loop_;
  const endpoint* where_ = nullptr;
  traffic& sent_;
  pg_conn* handle_ = nullptr;
  std::unique_ptr<socket_watch> watch_;
  signal ended_;
  answer answer_;
  std::string nonsense_;  // the part of an answer that no server gives
  std::string last_notice_;
  bool pooled_ = false;
  bool tls_ = false;
  bool together_ = false;  // statements in the library's pipeline
  bool unsent_ = false;    // bytes that the kernel did not take yet
  bool finished_ = true;
  bool stirred_ = false;          // something has happened since the last answer
  std::uint64_t statements_ = 0;  // since the login
};

}  // namespace lockmark::postgres
