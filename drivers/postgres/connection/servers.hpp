// The addresses and the login of PostgreSQL servers, read from a target; see config::target.
//
//   postgres://user:password@h1:p1,h2:p2/database    one of them is writable
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "drivers/postgres/connection/login_parameters.hpp"
#include "harness/job/target/target.hpp"

namespace lockmark::postgres {

// One server.
struct endpoint {
  std::string host;
  std::string address{};  // if set, the only address of `host` that connections use
  std::uint16_t port = 5432;
  std::string user;
  std::string password;  // never to be printed
  std::string database;
  std::string sslmode = "disable";  // as in libpq
  config::tls_access tls{};
  login_parameters parameters{};  // for libpq; the members above take precedence
  bool has_user = true;           // false: `user` is the default
  password_source password_from{};

  // The value that libpq's `options` gives a server setting with "-c NAME=VALUE" or "--NAME=VALUE".
  std::optional<std::string> startup_setting(std::string_view name) const;

  // "postgres://host:port/database", for people.
  std::string shown() const;
};

// At least one. The default user is "postgres", the default database the user's name. Throws
// usage_error with a sentence that does not quote the URL.
std::vector<endpoint> read_servers(std::string_view url);

}  // namespace lockmark::postgres
