// Makes the server end a wait for a lock, and nothing else.
//
// A SELECT carries a time limit in its text. A statement that writes must not, for two reasons.
// Its text goes into the binary log, where the limit can stop a point-in-time recovery. And with
// autocommit, the limit also ends the commit's wait for a semi-synchronous replica, after which
// MariaDB replies OK.
//
// The wait of a write is therefore limited by the session's innodb_lock_wait_timeout, which is not
// logged and ends only waits for row locks. It counts whole seconds.
#pragma once

#include <chrono>
#include <string>
#include <string_view>

#include "drivers/call_limits.hpp"
#include "drivers/mysql/connection/connection.hpp"

namespace lockmark::mysql {

// Only MariaDB accepts an innodb_lock_wait_timeout of 0.
inline constexpr std::chrono::seconds shortest_mysql_row_wait{1};

// "SELECT <rest>", which MariaDB and MySQL both end after `limit`.
std::string limited_select(duration limit, std::string_view rest);

// The hint with which MySQL ends a SELECT after `limit`. It follows the keyword.
std::string mysql_time_limit(duration limit);

// `wait`, rounded up. A wait that is closer to 0 than to 1 ms is a try, and gives 0.
std::chrono::seconds row_wait_limit(duration wait);

// Applies that limit to the connection. Sends a statement only if the limit changes. The result is
// done unless the connection was lost.
task<answer> limit_row_waits(connection& c, duration wait, time_point reply_by);

// Runs a statement that writes, and that may wait for a row until the deadline.
task<answer> write_with_row_wait(loop& l, connection& c, std::string sql, call_limits limits);

}  // namespace lockmark::mysql
