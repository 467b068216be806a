// Describes the load of a run: its stages, operations, trace, connection pool and bottleneck.
#pragma once

#include "harness/output/rows/read.hpp"

namespace lockmark::report {

// Returns an object for the templates, with the members `limited_by`, `replayed`, `stage_lines`,
// `operation_lines`, `burst_text`, `takeover_text`, `deadlock_text` and `pool_wait`. Each is null
// or empty if the run has no such data.
nlohmann::ordered_json load_data(const recorded_run& run);

// What the operation of a job that writes spent besides its lock wait. Each part follows a comma.
std::string operation_parts(const stored::run_record& run);

}  // namespace lockmark::report
