// The fault catalogue on every lock that it concerns: a matrix of safe and violated.
#pragma once

#include <filesystem>
#include <string>
#include <vector>

#include "studies/faults/fault_selection.hpp"

namespace lockmark::cli {

// Returns the exit status. Throws usage_error.
int run_faults(const context& c, const fault_request& g);

// The matrix of `lockmark faults`, with the runs that could not be made.
report::output fault_result(const std::vector<report::recorded_run>& runs,
                            std::vector<std::string> skipped,
                            const std::vector<failed_run>& failures);

report::output open_faults(const std::filesystem::path& file);

}  // namespace lockmark::cli
