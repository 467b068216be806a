// What may have caused a run's violations: an injected fault, or a change of the cluster.
#pragma once

#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <vector>

#include "harness/base/messages.hpp"

namespace lockmark::report {

// "The first one, at 2.00 s, came while a fault was on (pause_holder): ...", or the last fault
// before it, or "No faults were injected". A clause without a full stop. Empty for a run without a
// shown violation, for runs of a version that kept no faults, and for a damaged run. `content`:
// run.json.
std::string fault_at_violation(const nlohmann::ordered_json& content);

// How the cluster may explain the violations. Runs before format 1.16 have no cause.
std::optional<message> cluster_cause(const nlohmann::ordered_json& content);

// The failovers and other changes of the cluster that lockmark did not cause, each once, followed
// by the cause.
std::vector<message> cluster_messages(const nlohmann::ordered_json& content);

}  // namespace lockmark::report
