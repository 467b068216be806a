// The outcome of a job whose holds outlast the run.
#pragma once

#include <optional>
#include <string>

#include "harness/analysis/result.hpp"

namespace lockmark::run {

// The slowest takeover, or as a lower bound, how long standbys waited in vain for a dead or silent
// holder's key. Nothing if no fault led to either.
std::optional<stats::quantile_ns> slowest_takeover(const result& r);

// Says whether and when a standby took over. REQUIRES: a standby job.
std::string describe_takeover(const result& r);

// If a holder died and nobody took over, the run has either found a stuck lock or ended too soon.
void judge_takeover(result& r);

}  // namespace lockmark::run
