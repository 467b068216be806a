// Decides whether, when and for how long the whole lock granted nothing.
//
// The longest gap between grants is only a candidate: it counts as far as the lock owed a grant, a
// call failed or a fault blocked it. An outage can be the cause of a run's waiting from
// shortest_outage_ns on. It counts against the lock only from check::least_unserved_ns on, because
// healthy systems have shorter ones.
#pragma once

#include <optional>
#include <vector>

#include "harness/analysis/diagnosis/interval_judge.hpp"
#include "harness/analysis/diagnosis/wait_analysis.hpp"

namespace lockmark::run {

// Removes the intervals that only look like an outage, and records the others in `r.progress`.
void judge_outages(result& r, const interval_judge& judge,
                   std::vector<check::unserved_interval>& intervals);

// The longest outage as a cause, with the time that it cost.
std::optional<cause> find_outage(const result& r, const wait_analysis& waits);

// The injected fault after which some keys stayed blocked for longest, while others were granted.
std::optional<cause> find_blocking_fault(const result& r, const wait_analysis& waits);

// The waits for the permits of dead holders, and for the places of dead waiters. The longer first.
struct dead_process_cause {
  cause why;
  bool covers_gap = false;  // the longest one between two grants
};
std::vector<dead_process_cause> find_dead_processes(const result& r, const wait_analysis& waits);

}  // namespace lockmark::run
