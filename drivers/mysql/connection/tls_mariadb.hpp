// Applies a target's TLS settings to one login with MariaDB Connector/C.
//
// The library's defaults differ between its versions, and none of them matches a target's settings.
// With every version, this class ensures that:
//   1. If TLS is required and the server does not offer it, nothing is sent.
//   2. If the certificate fails a requested check, neither the user name nor a hash is sent.
//   3. No other check is made.
//   4. The handshake ends at the login's deadline.
#pragma once

#include <mysql.h>
#include <openssl/types.h>

#include <functional>
#include <string>

#include "drivers/mysql/connection/servers.hpp"
#include "harness/driver.hpp"

namespace lockmark::mysql {

class mariadb_tls {
 public:
  // Call this before the login starts. Throws usage_error if the library cannot do what is asked.
  void configure(MYSQL& library, const endpoint& server, std::function<duration()> time_left);

  bool checks_name() const { return checks_name_; }

  // Why the certificate was rejected, if the library has no message for it.
  const std::string& rejection() const { return rejection_; }

  // One must exist during each library call of the login, because the callbacks get no user data.
  class in_use {
   public:
    explicit in_use(mariadb_tls& login) { current_ = &login; }
    ~in_use() { current_ = nullptr; }
    in_use(const in_use&) = delete;
    in_use& operator=(const in_use&) = delete;
  };

 private:
  void set_checks(bool is_required);
  bool wait_for(int socket, bool to_read) const;  // version 3.3
  std::string find_problem() const;               // version 3.4

  static inline thread_local mariadb_tls* current_ = nullptr;

  MYSQL* library_ = nullptr;
  std::string host_;
  std::function<duration()> time_left_;
  bool checks_chain_ = false;
  bool checks_name_ = false;
  SSL* session_ = nullptr;  // owned by the library
  std::string rejection_;
};

}  // namespace lockmark::mysql
