// The server's description of itself and its counters. Whatever it does not reveal is left out.
#pragma once

#include "drivers/postgres/connection/control_connection.hpp"

namespace lockmark::postgres {

task<description> describe_server(control_connection& c, time_point deadline);
task<server_counters> read_counters(control_connection& c, time_point deadline);

}  // namespace lockmark::postgres
