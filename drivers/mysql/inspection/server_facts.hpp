// The server's description of itself and its counters. It may withhold any of them.
#pragma once

#include "drivers/mysql/connection/tables.hpp"
#include "drivers/mysql/inspection/inspector.hpp"

namespace lockmark::mysql {

// Throws no_server if the run's table is not an InnoDB table.
task<description> describe_server(inspector& server, const table& rows, time_point deadline);

// Describes in a few words when commits are synced, from the "server.NAME" settings. Empty if the
// server did not report them.
std::string durability_of(const description& said);

struct session_report {
  description facts;      // see session_fact
  std::string server_id;  // empty if unknown
};

// Finds out what lockmark's login changes, by reading a session's variables before and after it.
// `wait_timeouts`: the variables that are later set from the job's wait, separated by blanks.
task<session_report> inspect_session(loop& l, const endpoint& where, session_settings wanted,
                                     std::string wait_timeouts, time_point deadline);

// Implements driver::counters(). The `own_queries` of sample_threads() do not count.
task<server_counters> read_counters(loop& l, inspector& server, std::uint64_t own_queries,
                                    time_point deadline);

// Implements driver::sample_waits(), and adds the number of its SELECT statements to `queries`.
task<server_counters> sample_threads(loop& l, inspector& server, driver::sample_pause pause,
                                     std::uint64_t& queries);

}  // namespace lockmark::mysql
