// Asks the server which settings lockmark's login has changed.
#pragma once

#include "drivers/postgres/connection/control_connection.hpp"

namespace lockmark::postgres {

// See session_fact. REQUIRES: the connection has the settings of the load's sessions.
task<description> describe_session(control_connection& c, time_point deadline);

}  // namespace lockmark::postgres
