// The session variables that the driver sets on each connection, so that its statements work with
// any server defaults and init_connect. overrides.hpp declares them.
#pragma once

#include "drivers/mysql/connection/connection.hpp"

namespace lockmark::mysql {

struct session_settings {
  // Statements wait for row locks inside a transaction: no autocommit, and no lock wait timeout.
  bool transactional = false;
  // False keeps the server's timeouts, so that they can be read.
  bool override_timeouts = true;
  std::string_view isolation{};  // as in layout; must outlive the connections
};

// Usually takes one statement. Variables that the server rejects are skipped, except autocommit.
// Returns the reply that made the session unusable, or a successful one.
task<answer> configure(connection& c, session_settings wanted, time_point deadline);

}  // namespace lockmark::mysql
