// Small results of each command, which together use every metric of command_results.
#pragma once

#include <nlohmann/json.hpp>

#include "harness/metrics/results.hpp"

namespace lockmark::metrics {

report::row sample_row();
// The fields of capacity.json and gate.json that are exported.
nlohmann::ordered_json sample_capacity();
nlohmann::ordered_json sample_gate();

// Each family appears once, and its series have no `command` and `session` labels.
families sample_result_families();

}  // namespace lockmark::metrics
