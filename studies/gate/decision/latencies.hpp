// The acquire times of a run, for the pooled tail.
#pragma once

#include <filesystem>
#include <vector>

#include "harness/output/rows/figures.hpp"
#include "harness/output/rows/read.hpp"
#include "studies/gate/decision/samples.hpp"

namespace lockmark::gate {

// Whether a percentile of the run falls among attempts that failed well before their timeout.
bool failed_early(const report::reading& percentile, const report::recorded_run& run);

// The value by which the gate ranks a percentile. Attempts that failed early rank like timeouts, so
// that failing quickly cannot win.
double ranking_value(const report::reading& percentile, const report::recorded_run& run);

// From latency.hlog in `folder`. Attempts without a grant rank behind all grants. Empty if the file
// is missing or damaged.
std::vector<latency_bucket> read_latencies(const report::recorded_run& run,
                                           const std::filesystem::path& folder);

}  // namespace lockmark::gate
