#include "drivers/postgres/connection/errors.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <array>

#include "harness/job/target/proxied.hpp"

namespace lockmark::postgres {
namespace {

std::string told_by_server(const endpoint& where, const connect_failure& failure,
                           std::string_view what) {
  return fmt::format("{}: {} (error {}: {})", where.shown(), what, failure.sqlstate, failure.text);
}

std::string refused_login(const endpoint& where, const connect_failure& f) {
  const auto told = [&](std::string_view what) { return told_by_server(where, f, what); };
  if (f.sqlstate == state::too_many_connections)
    return told("the server has reached a connection limit");
  if (f.sqlstate == "3D000") return told("the database does not exist");
  if (f.sqlstate == "42501")
    return told(fmt::format("user '{}' is not allowed to connect", where.user));
  if (f.sqlstate == "28P01") {
    return told(fmt::format("the server refused the login of user '{}'", where.user));
  }
  if (f.sqlstate == "28000") {
    return told(
        fmt::format("the server refused the login of user '{}' from this host; check pg_hba.conf "
                    "and the target's sslmode",
                    where.user));
  }
  if (f.sqlstate == "57P03") return told("the server is not accepting connections right now");
  return told("cannot log in");
}

}  // namespace

bool is_permanent(std::string_view sqlstate) {
  constexpr std::array<std::string_view, 11> known{
      "28P01",  // wrong user name or password
      "28000",  // no login from here
      "3D000",  // unknown database
      "3F000",  // unknown schema
      "42501",  // no right
      "42601",  // syntax
      "42703",  // unknown column
      "42P01",  // no such table
      "42883",  // unknown function
      "0A000",  // not supported
      "42704",  // unknown setting or type
  };
  return std::ranges::count(known, sqlstate) > 0;
}

bool is_for_another_server(std::string_view sqlstate) {
  return sqlstate == "25006";  // a transaction that may only read
}

bool is_conflict(std::string_view sqlstate) {
  constexpr std::array<std::string_view, 3> known{
      "40001",  // serialization failure
      state::deadlock,
      state::lock_not_available,
  };
  return std::ranges::count(known, sqlstate) > 0;
}

bool is_doubtful(std::string_view sqlstate) {
  return sqlstate == "40003" || sqlstate.starts_with("08");  // statement or connection in doubt
}

bool is_of_a_spoilt_session(std::string_view sqlstate) {
  constexpr std::array<std::string_view, 3> known{
      "26000",  // no such prepared statement
      "25P01",  // no transaction, where there should be one
      "25P02",  // an aborted one, where there should be none
  };
  return std::ranges::count(known, sqlstate) > 0;
}

std::string sentence(const endpoint& where, const connect_failure& failure) {
  using reason = connect_failure::reason;
  const auto said = [&](std::string_view what) {
    return fmt::format("{}: {} ({})", where.shown(), what, failure.text);
  };
  switch (failure.why) {
    case reason::none: break;
    case reason::timed_out: return fmt::format("{}: the login timed out", where.shown());
    case reason::unreachable: return said("cannot connect to the server");
    case reason::tls:
      if (failure.text.find("does not match host name") != std::string::npos) {
        return said(fmt::format("TLS failed with sslmode={}; {}", where.sslmode,
                                other_name_advice));
      }
      return said(
          fmt::format("TLS failed with sslmode={}; check the target's TLS parameters, "
                      "PGSSLMODE and the other PGSSL* variables",
                      where.sslmode));
    case reason::parameters:
      return said("cannot log in; check the target and libpq's PG* environment variables");
    case reason::plain_password:
      return fmt::format(
          "{}: the server requests a cleartext password, which lockmark sends only over TLS with a "
          "verified certificate; add ?sslmode=verify-full",
          where.shown());
    case reason::refused: return refused_login(where, failure);
    case reason::nonsense:
      return said("the server closed the connection during login, or is not a PostgreSQL server");
  }
  return said("cannot log in");
}

std::string cause_of(const answer& a) {
  if (a.unknown == doubt::deadline) return "timed out waiting for a reply";
  if (a.unknown && a.sqlstate.empty()) return "the connection was lost";
  return fmt::format("error {}: {}", a.sqlstate, a.text);
}

}  // namespace lockmark::postgres
