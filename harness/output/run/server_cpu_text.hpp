// The server's CPU time per cycle in words.
#pragma once

#include <string>

#include "harness/analysis/stored/run_record.hpp"

namespace lockmark::report {

// "28.0 us per cycle at 33,092/s, with one connection per client", or "unknown, because ...". Empty
// for a run without a server, or of an earlier format.
std::string server_cpu_text(const stored::run_record& run);

// The total use of cores, the idle cost and the source. Empty if no cost is known.
std::string server_cpu_method(const stored::run_record& run);

}  // namespace lockmark::report
