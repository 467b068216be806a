// Reads the causes of latency in a MySQL or MariaDB server; see harness/api/server_work.hpp.
#pragma once

#include "drivers/mysql/inspection/inspector.hpp"
#include "harness/api/server_work.hpp"

namespace lockmark::mysql {

// `status`: the rows of SHOW GLOBAL STATUS.
void report_status(const variables& status, server_counters& to);

// Implements driver::sample_waits(), and adds the number of its SELECT statements to `queries`.
task<server_counters> sample_threads(loop& l, inspector& server, driver::sample_pause pause,
                                     std::uint64_t& queries);

}  // namespace lockmark::mysql
