// Finds out what lockmark's login changes, by reading a session's variables before and after it.
#pragma once

#include "drivers/mysql/connection/settings.hpp"
#include "harness/api/driver.hpp"

namespace lockmark::mysql {

struct session_report {
  description facts;      // see session_fact
  std::string server_id;  // empty if unknown
};

// `wait_timeouts`: the variables that are later set from the job's wait, separated by blanks.
task<session_report> inspect_session(loop& l, const endpoint& where, session_settings wanted,
                                     std::string wait_timeouts, time_point deadline);

}  // namespace lockmark::mysql
