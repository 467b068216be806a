// What may have caused a run's violations: an injected fault, or a change of the cluster.
#pragma once

#include <string>
#include <vector>

#include "harness/analysis/stored/run_record.hpp"

namespace lockmark::report {

// "The first one, at 2.00 s, came while a fault was on (pause_holder): ...", or the last fault
// before it, or "No faults were injected". A clause without a full stop. Empty for a run without a
// shown violation, and for runs of a version that kept no faults.
std::string fault_at_violation(const stored::run_record& run);

// The failovers and other changes of the cluster that lockmark did not cause, each once, followed
// by the cause.
std::vector<message> cluster_messages(const stored::run_record& run);

}  // namespace lockmark::report
