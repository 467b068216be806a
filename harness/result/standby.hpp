// The outcome of a job whose holds outlast the run.
#pragma once

#include <string>

#include "harness/result/result.hpp"

namespace lockmark::run {

// Says whether and when a standby took over after the first fault. REQUIRES: a standby job.
std::string describe_takeover(const result& r);

// If a holder died and nobody took over, the run has either found a stuck lock or ended too soon.
void judge_takeover(result& r);

}  // namespace lockmark::run
