// Decides how many participants a job has when it runs on agents.
#pragma once

#include <cstdint>

#include "harness/api/driver.hpp"
#include "harness/job/job.hpp"

namespace lockmark::cli {

struct fleet_size {
  std::uint64_t agents = 1;
  std::uint64_t load_cores = 1;  // that each agent can use for participants
};

// Sets `participants`, so that as many agents as possible have one. If there are too few instances
// and their clients share nothing, it divides them into smaller ones. The number of clients and the
// rate stay the same, and so do the participants of a job whose faults target them.
void place_on_agents(config::job& job, const lock_kind& lock, fleet_size fleet);

}  // namespace lockmark::cli
