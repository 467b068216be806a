// Which jobs an external client can run as planned cycles, and how far ahead they are planned.
#pragma once

#include <cstdint>
#include <string_view>

#include "harness/api/cycle_session.hpp"
#include "harness/job/job.hpp"

namespace lockmark::run {

// The arrivals of an open loop are sent this long before they are due, so a new rate takes effect
// this much later.
inline constexpr duration planning_lead = std::chrono::milliseconds{100};

// The job key that needs a request for each call, or nothing if the job can be planned ahead.
std::string_view key_that_needs_calls(const config::job& job);

// Whether the client that gave this description runs the job as planned cycles.
bool runs_in_batches(const config::job& job, const description& client);

cycle_plan cycle_plan_of(const config::job& job, std::uint32_t instance);

}  // namespace lockmark::run
