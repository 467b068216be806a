// The latency and errors of each server node in words.
#pragma once

#include <string>

#include "harness/analysis/stored/run_record.hpp"

namespace lockmark::report {

// "h:1 p50 25.3 ms, max 26.0 ms; h:2 p50 80 us, max 210 us". Nodes with errors come first, and
// then the slowest. Empty unless the run used several nodes.
std::string node_text(const stored::run_record& run);

}  // namespace lockmark::report
