// Server facts, counters and checks that come from four-letter words. Every word is optional: a
// server or proxy may deny it, ignore it or close the connection. These functions do not throw.
#pragma once

#include "drivers/zookeeper/connection/servers.hpp"
#include "drivers/zookeeper/inspection/statistics.hpp"
#include "harness/api/driver.hpp"

namespace lockmark::zookeeper {

// `session_timeout` is the timeout that the servers grant to the run's sessions; 0 if unknown.
task<description> describe_servers(loop& l, servers where, duration session_timeout,
                                   time_point deadline);

struct counter_history {
  std::map<std::string, pause_totals> pauses;  // by server
  std::optional<bool> is_balanced;             // an address leads to several members
};

// Sums over all servers, because each counts only the requests that it received itself.
// `history` carries the earlier readings, and must outlive the task.
task<server_counters> read_counters(loop& l, servers where, counter_history& history,
                                    time_point deadline);

// False also if the servers do not list their connections.
task<bool> is_session_connected(loop& l, servers where, std::uint64_t session, time_point deadline);

// Checks that all servers are up and accept this many sessions from `local_address`. REQUIRES: the
// caller has an open session.
task<std::vector<finding>> check_servers(loop& l, servers where, std::uint64_t sessions,
                                         std::string local_address, time_point deadline);

}  // namespace lockmark::zookeeper
