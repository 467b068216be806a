// Findings about keys that only one agent can touch. That agent checks them itself and reports
// these totals instead of every event.
#pragma once

#include <cstdint>
#include <vector>

#include "harness/job/values/key_choice.hpp"
#include "harness/measure/history_checker.hpp"

namespace lockmark::run {

struct local_findings {
  findings found;  // only the fields that are meaningful without contention
  std::vector<std::uint32_t> dirty_keys;
  bool complete = false;  // false while the load runs, and if the agent was lost
};

// Adds the findings of all agents to those of a coordinator that has seen no events.
void add_local_findings(findings& to, const std::vector<local_findings>& agents,
                        const config::key_choice& keys, const window& measured);

}  // namespace lockmark::run
