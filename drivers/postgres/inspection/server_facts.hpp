// The server's description of itself and its counters. Whatever it does not reveal is left out.
#pragma once

#include "drivers/postgres/connection/control_connection.hpp"
#include "drivers/sql/wait_sampler.hpp"

namespace lockmark::postgres {

task<description> describe_server(control_connection& c, time_point deadline);
// The settings that lockmark's login has changed; see session_fact. `wait_timeout`: as in concerns.
// REQUIRES: the connection has the settings of the load's sessions.
task<description> describe_session(control_connection& c, std::string_view wait_timeout,
                                   time_point deadline);
task<server_counters> read_counters(control_connection& c, time_point deadline);
// Implements driver::sample_waits().
task<server_counters> sample_backends(loop& l, control_connection& c, driver::sample_pause pause);

}  // namespace lockmark::postgres
