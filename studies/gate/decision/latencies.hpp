// The acquire times of a run, for the pooled tail.
#pragma once

#include <filesystem>
#include <vector>

#include "harness/report/read.hpp"
#include "studies/gate/decision/samples.hpp"

namespace lockmark::gate {

// From latency.hlog in `folder`. An attempt without a grant counts as long as the job's `wait`.
// Empty if the file is missing or damaged.
std::vector<latency_bucket> read_latencies(const report::recorded_run& run,
                                           const std::filesystem::path& folder);

}  // namespace lockmark::gate
