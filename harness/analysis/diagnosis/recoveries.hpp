// Extends each fault's recovery from the first grants after it to all that it blocked.
//
// A fault may take a while to act, a waiter that it hit blocks a key only when its turn comes, and
// the load may never ask again for a key that it left locked. So an unserved interval counts toward
// the latest fault that can explain it, and the final probe decides on the remaining keys.
#pragma once

#include "harness/analysis/result.hpp"

namespace lockmark::run {

// `blockages`: the intervals that latency and host stalls do not explain. `expiry`: zero if nothing
// frees an abandoned key.
void complete_recoveries(result& r, const std::vector<check::unserved_interval>& blockages,
                         duration expiry);

}  // namespace lockmark::run
