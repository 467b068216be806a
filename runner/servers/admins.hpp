// What each backend needs to look after its servers: their server_admin and their programs.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "harness/api/server_admin.hpp"
#include "harness/engine/housekeeping/limits.hpp"
#include "harness/job/job.hpp"
#include "harness/measure/host/run_processes.hpp"
#include "runner/jobs/catalogue.hpp"
#include "runner/servers/resolved_target.hpp"

namespace lockmark::cli {

using admin_maker = std::function<std::unique_ptr<server_admin>(loop&)>;

// Null if the target has no servers, or only temporary ones that this process started. For an
// exec: target, the server is the job's options.server.
admin_maker admin_for(const resolved_target& where, const config::job& job,
                      const std::string& run_id);

// The programs that may serve a target with this scheme: those of every backend if only an external
// client knows its server.
std::vector<run::server_program> server_programs_for(std::string_view scheme);

// Null unless the job's lock is an external client on a shared server with a connection limit.
housekeeping::stand_in_maker stand_in_for(const catalogue& known, const resolved_target& where,
                                          const config::job& job);

}  // namespace lockmark::cli
