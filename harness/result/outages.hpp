// Decides whether, when and for how long the whole lock granted nothing.
//
// The longest gap between grants is only a candidate: it counts as far as the lock owed a grant, a
// call failed or a fault blocked it. The progress verdict and the time account both ask here.
#pragma once

#include <optional>

#include "harness/result/wait_analysis.hpp"

namespace lockmark::run {

// Whether the gaps between all grants confirm an interval of the scope `all`. The checks may have
// seen only some keys or one agent's clients.
bool confirms_outage(const result& r, const check::unserved_interval& i);

// The longest outage as a cause, with the time that it cost.
std::optional<cause> find_outage(const result& r, const wait_analysis& waits);

// The injected fault after which some keys stayed blocked for longest, while others were granted.
std::optional<cause> find_blocking_fault(const result& r, const wait_analysis& waits);

}  // namespace lockmark::run
