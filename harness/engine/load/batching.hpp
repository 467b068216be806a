// Which jobs an external client can run as planned cycles, and how far ahead they are planned.
#pragma once

#include <cstdint>

#include "harness/api/cycle_session.hpp"
#include "harness/job/job.hpp"

namespace lockmark::run {

// The arrivals of an open loop are sent this long before they are due, so a new rate takes effect
// this much later.
inline constexpr duration planning_lead = std::chrono::milliseconds{100};

// Whether the client that gave this description runs the job as planned cycles.
bool runs_in_batches(const config::job& job, const description& client);

cycle_plan cycle_plan_of(const config::job& job, std::uint32_t instance);

}  // namespace lockmark::run
