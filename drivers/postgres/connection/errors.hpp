// The meaning of the server's SQLSTATEs here, and the sentences of failures.
#pragma once

#include <string>
#include <string_view>

#include "drivers/postgres/connection/connection.hpp"

namespace lockmark::postgres {

namespace state {
inline constexpr std::string_view lock_not_available = "55P03";  // NOWAIT, or lock_timeout
inline constexpr std::string_view deadlock = "40P01";
inline constexpr std::string_view query_canceled = "57014";  // also by statement_timeout
inline constexpr std::string_view undefined_table = "42P01";
inline constexpr std::string_view insufficient_privilege = "42501";
inline constexpr std::string_view invalid_schema = "3F000";
inline constexpr std::string_view too_many_connections = "53300";
}  // namespace state

// Whether later attempts will fail too: a missing table or database, a missing right, a refused
// login.
bool is_permanent(std::string_view sqlstate);

// Whether this server cannot execute the statement just now, but another may: it is a standby, or
// its transactions may only read. The statement certainly did not happen.
bool is_for_another_server(std::string_view sqlstate);

// Whether the statement was rolled back because of a conflict.
bool is_conflict(std::string_view sqlstate);

// Whether the server itself does not know what became of the statement.
bool is_doubtful(std::string_view sqlstate);

// Whether the session lacks what it began with, such as its statements: another one is needed.
bool is_of_a_spoilt_session(std::string_view sqlstate);

// The reason for a failed login, as one sentence without a password.
std::string sentence(const endpoint& where, const connect_failure& failure);

// Why a statement failed, without the server's address. REQUIRES: !a.done().
std::string cause_of(const answer& a);

// Whether a login failed because the target requires TLS and the server cannot provide it.
inline bool lacks_required_tls(const endpoint&, const connect_failure& failure) {
  return failure.why == connect_failure::reason::tls;
}

using sql::connect_or_throw;
using sql::must;
using sql::sentence;

}  // namespace lockmark::postgres
