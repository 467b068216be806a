// Adds what the housekeeper saw of the cluster to a run's result.
#pragma once

#include <vector>

#include "harness/analysis/result.hpp"
#include "harness/engine/housekeeping/housekeeper.hpp"
#include "harness/job/faults/schedule.hpp"

namespace lockmark::run {

// Records the changes that the job's own faults do not explain, as events and as marks, and names
// the probable cause of the violations. REQUIRES: the findings and `r.cluster.unproven` are set.
void add_cluster_changes(result& r, const std::vector<housekeeping::cluster_change>& changes,
                         const std::vector<faults::infliction>& injected, bool is_still_split);

// The same for a resource.target on other servers, whose changes can explain only lost updates.
// Call it after add_cluster_changes().
void add_resource_changes(result& r, const std::vector<housekeeping::cluster_change>& changes,
                          const std::vector<faults::infliction>& injected, bool is_still_split);

// Makes the run invalid, and drops the violations that may have followed the removal of its locks.
// Does nothing, and returns false, if one of the job's own faults explains the missing data.
bool add_removal(result& r, const housekeeping::removed_data& removed,
                 const std::vector<faults::infliction>& injected, time_point now);

// Removes lockmark's own requests from the command counts: housekeeping rounds and readings of
// the counters.
void subtract_overhead(server_counters& counted, const housekeeping::counter_overhead& overhead,
                       std::uint64_t rounds, std::uint64_t readings);

}  // namespace lockmark::run
