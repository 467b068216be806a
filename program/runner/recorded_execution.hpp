// Runs a prepared job and writes its run folder, or one folder per block if a gate started it.
#pragma once

#include "program/runner/execute.hpp"

namespace lockmark::cli {

// Adds the callbacks that write the folder to `s`. Throws as execute() does.
executed run_and_record(const run_request& e, run::setup& s, const real_clock& clock);

}  // namespace lockmark::cli
