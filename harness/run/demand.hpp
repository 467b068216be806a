// Summarizes a job as the load that drivers compare with their servers' limits.
#pragma once

#include "harness/config/job.hpp"
#include "harness/driver.hpp"

namespace lockmark::run {

demand demand_of(const config::job& job);
// The same for the database that has the job's rows, and perhaps its lock.
demand demand_on_resource(const config::job& job, bool has_lock);

}  // namespace lockmark::run
