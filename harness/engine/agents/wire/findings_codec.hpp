// Converts the findings of an agent's own checks to and from their wire format.
#pragma once

#include <functional>

#include "agents.pb.h"
#include "harness/measure/local_findings.hpp"

namespace lockmark::agents {

void write_findings(const run::local_findings& from, wire::Findings& to);

// `ours` converts a time of the agent's clock. Throws std::runtime_error if the message does not
// fit a run with this many clients and keys.
run::local_findings read_findings(const wire::Findings& from, std::size_t clients,
                                  std::uint64_t keys,
                                  const std::function<std::int64_t(std::int64_t)>& ours);

}  // namespace lockmark::agents
