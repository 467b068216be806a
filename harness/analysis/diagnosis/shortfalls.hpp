// Compares the load that a job requested with the load that its run delivered.
#pragma once

#include "harness/analysis/result.hpp"

namespace lockmark::run {

// Adds a shortfall if the clients did not hold the locks that they were granted.
void check_locks_were_held(result& r);

// Makes the run INVALID if it fell short of its job. REQUIRES: it has its validity and its account.
void apply_shortfalls(result& r);

}  // namespace lockmark::run
