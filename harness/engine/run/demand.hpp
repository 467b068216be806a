// Summarizes a job as the load that drivers compare with their servers' limits.
#pragma once

#include <optional>
#include <string_view>

#include "harness/api/driver.hpp"
#include "harness/job/job.hpp"

namespace lockmark::run {

demand demand_of(const config::job& job);
// The same for the database that has the job's rows. If both URLs, which may be redacted, have a
// server in common, this includes the lock's connections.
demand demand_on_resource(const config::job& job, std::string_view lock_url,
                          std::string_view rows_url);

// Each driver checks only its own connections against the limit of open files. This checks those
// of the lock and of the guarded rows together.
std::optional<finding> judge_shared_descriptors(const config::job& job, const driver& lock);

}  // namespace lockmark::run
