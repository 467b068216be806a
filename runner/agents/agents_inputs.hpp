// Finds the files, passwords and local servers that a run's target and options refer to, so that
// agents use the coordinator's and never their own.
#pragma once

#include "harness/engine/agents/run_inputs.hpp"
#include "harness/engine/participants/process_worker_pool.hpp"
#include "runner/servers/resolved_target.hpp"

namespace lockmark::cli {

// The adapter and its local sources, named relative to the closest folder that contains them all.
agents::file_set adapter_file_set(const std::filesystem::path& adapter);

agents::run_inputs inputs_for_agents(const run::process_pool_setup& who,
                                     const resolved_target& where);

}  // namespace lockmark::cli
