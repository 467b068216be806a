// Small results of each command, which together use every metric of command_results.
#pragma once

#include "harness/output/metrics/results.hpp"

namespace lockmark::metrics {

// Each family appears once, and its series have no `command` and `session` labels.
families sample_result_families();

}  // namespace lockmark::metrics
