// Finds out what lockmark's login changes, by reading a session's variables before and after it.
#pragma once

#include "drivers/mysql/connection/settings.hpp"
#include "harness/driver.hpp"

namespace lockmark::mysql {

struct session_report {
  description facts;      // see session_fact
  std::string server_id;  // empty if unknown
};

// `limits_row_waits`: the sessions later set innodb_lock_wait_timeout from the job's wait.
task<session_report> inspect_session(loop& l, const endpoint& where, session_settings wanted,
                                     bool limits_row_waits, time_point deadline);

}  // namespace lockmark::mysql
