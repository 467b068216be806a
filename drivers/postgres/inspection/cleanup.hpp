// Removes a run's tables and frees its locks without affecting the server's other clients.
#pragma once

#include <string>
#include <vector>

#include "drivers/postgres/connection/control_connection.hpp"

namespace lockmark::postgres {

// Terminates the direct sessions of a run that still hold locks or run a statement, and waits for
// them to end. Returns false if the server does not show its sessions. Throws no_server if any
// remains.
task<bool> terminate_sessions(loop& l, control_connection& c, std::string run, time_point deadline);

// Drops a table, after terminating the run's sessions if they block it. `name` is an SQL
// identifier. Returns false if this server has no such table. Throws no_server.
task<bool> drop_table(loop& l, control_connection& c, std::string name, std::string run,
                      time_point deadline);

// Unlocks session-level advisory locks that have leaked into a pooler's server connections. These
// serve other clients too, so they are never terminated. Throws no_server if any lock remains.
task<void> unlock_leaked(loop& l, control_connection& c, route& way,
                         const std::vector<std::string>& ids, time_point deadline);

}  // namespace lockmark::postgres
