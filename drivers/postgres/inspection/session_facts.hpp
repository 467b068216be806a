// Asks the server which settings lockmark's login has changed.
#pragma once

#include "drivers/postgres/connection/control_connection.hpp"

namespace lockmark::postgres {

// See session_fact. REQUIRES: the connection has the settings of the load's sessions.
// `wait_timeout`: as in concerns.
task<description> describe_session(control_connection& c, std::string_view wait_timeout,
                                   time_point deadline);

}  // namespace lockmark::postgres
