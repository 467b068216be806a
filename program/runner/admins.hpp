// Chooses the housekeeping implementation (server_admin) for a target.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "harness/config/job.hpp"
#include "harness/server_admin.hpp"
#include "program/runner/resolved_target.hpp"

namespace lockmark::cli {

using admin_maker = std::function<std::unique_ptr<server_admin>(loop&)>;

// Null if the target has no servers, or only temporary ones that this process started. For an
// exec: target, the server is the job's options.server.
admin_maker admin_for(const resolved_target& where, const config::job& job,
                      const std::string& run_id);

}  // namespace lockmark::cli
