// Applies a target's TLS settings to one login with MariaDB Connector/C.
//
// The library's defaults differ between its versions, and none of them matches a target's settings.
// With every version, this class ensures that:
//   1. If TLS is required and the server does not offer it, nothing is sent.
//   2. If the certificate fails a requested check, neither the user name nor a hash is sent.
//   3. No other check is made.
//   4. The handshake does not block the event loop.
//   5. The system's CA certificates are parsed at most once per process.
//
// The library must not fall back to plain text by itself: caching_sha2_password would still take
// the connection for an encrypted one, and send the password as it is. If TLS is only preferred,
// the library is told to require it, and the caller uses turn_off() for a server without TLS.
#pragma once

#include <mysql.h>
#include <openssl/types.h>

#include <functional>
#include <memory>
#include <string>

#include "drivers/mysql/connection/lockstep_thread.hpp"
#include "harness/job/target/target.hpp"

namespace lockmark::mysql {

class mariadb_tls {
 public:
  // Call this before the login starts. Throws usage_error if the library cannot do what is asked.
  void configure(MYSQL& library, const config::tls_access& tls, std::string host, bool is_required);
  // Call this before the library reads the server's greeting.
  void turn_off();

  // Makes one step of the login with `call`, which returns the MYSQL_WAIT_* events that the library
  // waits for next, or 0 at the end. If the last step stopped inside the handshake, continues that
  // one instead. `happened`: the events that ended the wait.
  int step(const std::function<int()>& call, int happened);

  bool checks_name() const { return checks_name_; }

  // Why the certificate was rejected, if the library has no message for it.
  const std::string& rejection() const { return rejection_; }

 private:
  static void watch_sessions();
  void adopt(SSL* session);
  void set_checks(bool is_required);
  bool wait_for(bool to_read);       // version 3.3
  std::string find_problem() const;  // version 3.4

  // Set during each library call of the login, because the callbacks get no user data.
  static inline thread_local mariadb_tls* current_ = nullptr;

  MYSQL* library_ = nullptr;
  std::string host_;
  std::unique_ptr<lockstep_thread> thread_;  // version 3.3, until the login ends
  int wanted_ = 0;
  int happened_ = 0;
  bool checks_chain_ = false;
  bool checks_name_ = false;
  bool supplies_trust_ = false;  // the library has no CA certificates of its own
  SSL* session_ = nullptr;       // owned by the library
  std::string rejection_;
};

}  // namespace lockmark::mysql
