// The runs that `lockmark gate --against` uses as its baseline.
#pragma once

#include <filesystem>
#include <string>
#include <vector>

#include "harness/job/job.hpp"
#include "harness/output/rows/read.hpp"

namespace lockmark::cli {

struct stored_run {
  report::recorded_run run;
  std::filesystem::path folder;
};

// Each path is a run folder or the folder of a gate session. Throws usage_error.
std::vector<stored_run> read_stored_baseline(const std::vector<std::string>& paths);

// Throws usage_error if a run is unusable or comes from another job.
void check_stored_baseline(const std::vector<stored_run>& runs, const config::job& job);

// Throws usage_error and config_error.
config::job job_of_stored_run(const report::recorded_run& run);

}  // namespace lockmark::cli
