// Turns the unserved intervals of a run into findings.
//
// The excuses are subtracted from each interval: the warm-up, host stalls, faults, and the expiry
// of what a fault or a call in doubt may have left locked. A remainder that is longer than ordinary
// polling and latency explain is a finding. One cause shows in several scopes, as when all clients
// queue for one dead key. So the intervals are judged in order of the requests that they affected,
// and each finding excuses what it explains of the rest.
#pragma once

#include "harness/analysis/diagnosis/progress_rules.hpp"

namespace lockmark::run {

// Completes `r.progress`, and the recoveries that only the final probe has seen.
void judge_unserved(result& r, const progress_rules& rules);

}  // namespace lockmark::run
