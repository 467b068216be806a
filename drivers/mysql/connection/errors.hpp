// The meaning of the server's and the client library's error numbers here, and their sentences.
#pragma once

#include <string>
#include <string_view>

#include "drivers/mysql/connection/connection.hpp"

namespace lockmark::mysql {

namespace error_number {
inline constexpr unsigned duplicate_key = 1062;
inline constexpr unsigned no_such_thread = 1094;
inline constexpr unsigned no_such_table = 1146;
inline constexpr unsigned error_during_commit = 1180;
inline constexpr unsigned lock_wait_timeout = 1205;
inline constexpr unsigned deadlock = 1213;
inline constexpr unsigned interrupted = 1317;         // by KILL QUERY
inline constexpr unsigned statement_timeout = 1969;   // MariaDB's max_statement_time
inline constexpr unsigned execution_timeout = 3024;   // MySQL's max_execution_time
inline constexpr unsigned user_lock_deadlock = 3058;  // MySQL's, of GET_LOCK
inline constexpr unsigned locked_nowait = 3572;       // MySQL's; MariaDB says 1205
}  // namespace error_number

// Whether the server or the library has ended the connection with this error.
bool ends_connection(unsigned error);

// Whether the library could not, or was told not to, understand the answer.
bool is_nonsense(unsigned error);

// Whether later attempts will fail too: a missing table or database, a missing right, a refused
// login.
bool is_permanent(unsigned error);
// The same for a failed login, where error 1226 may also mean a full connection limit.
bool is_permanent(const connect_failure& failure);

// Whether this server cannot execute the statement just now, but another may: it is read-only, or
// not a member of its Galera cluster. The statement certainly did not happen.
bool is_for_another_server(unsigned error);

// Whether the statement was rolled back because of a conflict with another transaction, which may
// have run on another member of a Galera cluster or a replication group.
bool is_conflict(const answer& a);

// The reason for a failed login, as one sentence without a password.
std::string sentence(const endpoint& where, const connect_failure& failure);

// Why a statement failed, without the server's address. REQUIRES: !a.done().
std::string cause_of(const answer& a);

// Causes of `unavailable` outcomes that are not errors of a statement.
inline constexpr std::string_view read_only_cause = "the server is read-only (read_only is on)";

// Whether a login failed because the target requires TLS and the server cannot provide it.
inline bool lacks_required_tls(const endpoint& where, const connect_failure& failure) {
  return where.tls.on && failure.error == connect_failure::no_tls;
}

using sql::connect_or_throw;
using sql::must;
using sql::sentence;

}  // namespace lockmark::mysql
