// Summarizes a job as the load that drivers compare with their servers' limits.
#pragma once

#include "harness/config/job.hpp"
#include "harness/driver.hpp"

namespace lockmark::run {

demand demand_of(const config::job& job);

}  // namespace lockmark::run
