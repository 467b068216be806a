// Reads the lock commands in the output of Redis MONITOR.
#pragma once

#include <string>
#include <vector>

#include "harness/job/trace/rows.hpp"

namespace lockmark::trace {

// `head` has the first lines of the file.
bool looks_like_monitor(const std::vector<std::string>& head);

// Throws usage_error. No message quotes a line, because commands can contain secrets.
void read_monitor_rows(reading& file, const row_sink& sink);

}  // namespace lockmark::trace
