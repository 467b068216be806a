// Sends reads to the server that gets the writes.
//
// A proxy such as MaxScale or ProxySQL may send a plain SELECT to a replica. Depending on its
// rules, it sends a read to the primary if the read is inside a transaction, or if it ends in FOR
// UPDATE. Neither changes the result on a direct connection.
#pragma once

#include <string>

#include "drivers/mysql/connection/connection.hpp"

namespace lockmark::mysql {

// With MariaDB's sql_mode=ORACLE, BEGIN starts a block of code instead.
inline constexpr const char* start_transaction = "START TRANSACTION";

// Runs the statement in the open transaction, or in a new one that is then rolled back.
task<answer> query_in_transaction(connection& c, std::string sql, time_point deadline);

// The same with FOR UPDATE, for a SELECT that reads no table or may lock the rows that it reads.
task<answer> select_on_writer(connection& c, std::string select, time_point deadline);

// Makes the connection's reads wait until its server has applied the earlier writes of the other
// members of a Galera cluster or replication group. False if the server has no such setting.
task<bool> wait_for_group_writes(connection& c, time_point deadline);

}  // namespace lockmark::mysql
