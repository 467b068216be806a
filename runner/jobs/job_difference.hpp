// Tells whether a stored run measured a given job.
#pragma once

#include <string>

#include "harness/job/job.hpp"
#include "harness/output/rows/read.hpp"

namespace lockmark::cli {

// The first difference between the run's job and this one, "hold is 0s there and 1ms here"; empty
// if they are the same job. Keys that are declared with may_differ are ignored.
std::string other_job(const report::recorded_run& run, const config::job& job);

}  // namespace lockmark::cli
