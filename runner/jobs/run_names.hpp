// The names that a run uses for itself and for its keys.
#pragma once

#include <string>

#include "harness/api/driver.hpp"
#include "harness/job/job.hpp"

namespace lockmark::cli {

// A unique id of the form that is_run_id() accepts.
std::string new_run_id();

// The names of the run's keys, the same in every process of the run.
names names_of(const config::job& job, const std::string& run_id);

}  // namespace lockmark::cli
