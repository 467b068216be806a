// Gives the progress and error verdicts the facts about a target that the harness does not know.
#pragma once

#include "harness/engine/run/run_job.hpp"
#include "runner/servers/resolved_target.hpp"

namespace lockmark::cli {

// Sets setup::external, setup::servers and setup::secrets.
void set_up_verdicts(const resolved_target& where, run::setup& s);

}  // namespace lockmark::cli
