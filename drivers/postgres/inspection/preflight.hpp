// Checks before a run. The server may deny any of them.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "drivers/postgres/connection/control_connection.hpp"
#include "drivers/postgres/connection/tables.hpp"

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

// The input and the findings of one preflight.
struct run_check {
  loop& l;
  control_connection& control;  // with the server's default settings
  route& way;
  const concerns& about;
  demand load;
  std::string_view application_name;  // of the run's sessions
  setting_values values{};            // settings and limits that the server has reported
  std::vector<finding> found{};

  std::string text(std::string_view name) const;
  // 0: unknown or unlimited.
  std::uint64_t number(std::string_view name) const;

  // Each adds a finding that starts with the server's address.
  void fail(std::string_view problem);
  void warn(std::string_view problem);
  void skip(std::string_view check, std::string_view remedy);
};

// Connection limits, timeouts, isolation, password expiry and replication. Fills in `values`.
task<void> check_settings(run_check& check, time_point deadline);

// Poolers (proxy_checks.cpp). Call it after check_settings().
task<void> check_proxies(run_check& check, time_point deadline);

// Throws usage_error if a new table would be sent to a logical subscriber. A subscriber stops
// replicating all tables when it receives a change to one that it does not have.
task<void> check_publications(control_connection& c, time_point deadline);

}  // namespace lockmark::postgres
