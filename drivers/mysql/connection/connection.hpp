// One connection to a MySQL or MariaDB server, on one thread's loop.
//
// Waits for what the client library's calls need, until a deadline. It does not retry, reconnect,
// or decide the meaning of an error for a lock.
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "drivers/mysql/connection/answer.hpp"
#include "drivers/mysql/connection/client.hpp"
#include "harness/api/driver.hpp"
#include "harness/base/async/signal.hpp"
#include "harness/base/async/socket_watch.hpp"

namespace lockmark::mysql {

// The reason that a login failed: the server's or the library's error number. 0: it succeeded.
struct connect_failure {
  static constexpr unsigned timed_out = 1;       // not a number of the server or the library
  static constexpr unsigned silent_address = 2;  // likewise; connect() never returns it
  static constexpr unsigned unresolved = 2005;
  static constexpr unsigned no_tls = 2026;
  static constexpr unsigned nonsense = 2027;
  unsigned error = 0;
  std::string text;
  bool awaits_password = false;  // refused, but a rotated password may still arrive

  bool failed() const { return error != 0; }
};

// The name or address that connections to this server look up.
inline std::string host_to_resolve(const endpoint& where) {
  return where.address.empty() ? where.host : where.address;
}

class connection final : private socket_watch::listener {
 public:
  // `sent` must outlive the connection.
  connection(loop& l, traffic& sent);
  ~connection();  // as drop()
  connection(const connection&) = delete;
  connection& operator=(const connection&) = delete;

  // `where` must outlive the connection. REQUIRES: not connected.
  task<connect_failure> connect(const endpoint& where, time_point deadline);
  bool connected() const { return client_ != nullptr; }

  // The server it was last connected to. REQUIRES: connect() was called.
  const endpoint& where() const { return *where_; }

  // Sends one statement and waits for its answer. At the deadline the connection is cut, because
  // it is unusable until the answer comes: the server rolls its transaction back. Throws no_server
  // if the answer is not one that a MySQL server gives, or exceeds limits.hpp.
  task<answer> query(std::string sql, time_point deadline);

  // The same in steps. send() starts; answered() waits until `until` at most, and may be called
  // again if the answer has not come; take() ends like query(). REQUIRES: one statement at a time.
  void send(std::string sql);
  task<bool> answered(time_point until);
  task<answer> take(time_point deadline);

  // Whether the server is known to have ended the idle connection. REQUIRES: no statement in
  // progress.
  bool broken() const;

  // The server's number of this connection, for KILL. REQUIRES: connected.
  unsigned long id() const;
  // The literal name of a user lock that only this connection holds (killer.hpp); empty if none.
  const std::string& tag() const { return tag_; }
  void set_tag(std::string name) { tag_ = std::move(name); }
  // How often connect() has been called.
  std::uint64_t logins() const { return logins_; }

  // As of the last reply. REQUIRES: connected.
  bool encrypted() const { return client_->encrypted(); }
  unsigned warnings() const { return client_->warnings(); }
  bool in_transaction() const { return client_->in_transaction(); }

  // End the connection: quit() politely, drop() at once, even during a statement. Neither waits.
  void quit();
  void drop();

  // The session's innodb_lock_wait_timeout, if limit_row_waits() has set it since the login.
  std::optional<std::chrono::seconds> row_wait_limit;

 private:
  enum class phase { idle, connecting, querying, fetching, finished };

  task<connect_failure> connect_to_any(const std::vector<std::string>& addresses,
                                       const std::string& password, time_point deadline);
  task<connect_failure> log_in(time_point connect_by, time_point deadline);
  connect_failure login_failure() const;
  task<std::optional<unsigned>> wait_during_login(time_point until);
  time_point retry_time() const;
  void stirred(unsigned events) override;
  void resume_call(unsigned events);
  answer take_now();
  void settle();
  void fail();
  void fetch();
  void keep_row();
  void end_answer();
  void count_bytes();

  loop& loop_;
  const endpoint* where_ = nullptr;
  traffic& sent_;
  std::unique_ptr<client> client_;     // none: not connected
  std::optional<socket_watch> watch_;  // once logged in
  signal has_events_;
  unsigned events_ = 0;  // not yet passed to the client
  time_point answered_at_;
  std::string sql_;  // the client reads it until the query is sent
  answer answer_;
  phase phase_ = phase::idle;
  awaited wanted_;        // by the client's call in progress
  std::string nonsense_;  // the part of an answer that no server gives
  client::count counted_;
  std::string tag_;
  std::uint64_t logins_ = 0;
};

}  // namespace lockmark::mysql
