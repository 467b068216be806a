// The changes to a job that each relieve one thing, and the short form of a job that tries them.
#pragma once

#include <string>
#include <vector>

#include "harness/analysis/result.hpp"
#include "harness/output/effects/effects.hpp"

namespace lockmark::what_if {

// The job at a steady load and without faults. Stages become their highest load.
config::job steady_job(config::job job);

// Those that can make a difference to this run of the job. `steady` is from steady_job().
std::vector<relief> reliefs_for(const config::job& steady, const run::result& r);

// The shortest measurement that has enough cycles of each client.
duration shortest_length(const config::job& steady);

// A burst keeps its own length.
config::job shortened(config::job steady, duration length);

}  // namespace lockmark::what_if
