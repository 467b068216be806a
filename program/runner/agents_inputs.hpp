// Finds the files, passwords and local servers that a run's target and options refer to, so that
// agents use the coordinator's and never their own.
#pragma once

#include "harness/agents/run_inputs.hpp"
#include "harness/participants/process_worker_pool.hpp"
#include "program/runner/resolved_target.hpp"

namespace lockmark::cli {

agents::run_inputs inputs_for_agents(const run::process_pool_setup& who,
                                     const resolved_target& where);

}  // namespace lockmark::cli
