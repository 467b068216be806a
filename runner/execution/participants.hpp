// Runs with instances in processes of their own: lockmark's side, and the participant's.
#pragma once

#include <memory>

#include "harness/engine/participants/process_worker_pool.hpp"
#include "runner/jobs/catalogue.hpp"
#include "runner/servers/resolved_target.hpp"

namespace lockmark::cli {

// Null for a job without participants. Throws usage_error for a target that only one process sees.
std::unique_ptr<run::process_worker_pool> make_participants(const resolved_target& where,
                                                            const run::process_pool_setup& who,
                                                            const real_clock& clock);

// The body of `lockmark participant`, an internal command; returns the exit status.
int be_participant(const catalogue& known);

}  // namespace lockmark::cli
