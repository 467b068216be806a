// Checks before a run. The server may deny any of them.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "drivers/postgres/connection/control_connection.hpp"

namespace lockmark::postgres {

// What preflight and wipe have to know of a lock.
struct concerns {
  bool session_locks = false;               // advisory locks of sessions
  bool transactions = false;                // a hold is an open transaction
  bool writes = false;                      // a grant or a release is a commit
  bool sweeps = false;                      // a sweeper needs another connection
  std::uint64_t keys = 0;                   // the number of its advisory locks
  std::vector<std::string> functions = {};  // signatures of the advisory lock functions it calls
  std::string_view wait_timeout{};  // the setting that ends its waits, if it waits on the server
  bool sets_isolation = false;
};

// Checks connection limits, timeouts, isolation, password expiry, replication and poolers.
// `application_name` is that of the run's sessions. Throws no_server.
task<std::vector<finding>> check_server(loop& l, route& way, const concerns& about, demand load,
                                        std::string_view application_name, time_point deadline);

// Throws usage_error if a new table would be sent to a logical subscriber. A subscriber stops
// replicating all tables when it receives a change to one that it does not have.
task<void> check_publications(control_connection& c, time_point deadline);

}  // namespace lockmark::postgres
