// Fits the number of parallel cases to the limits of a shared server.
#pragma once

#include <cstdint>

#include "harness/engine/housekeeping/limits.hpp"
#include "studies/audit/stage/bench.hpp"

namespace lockmark::audit {

// Returns the number of lanes, up to `wanted`, that the server has room for, and adds the warnings
// to the remarks of the prepared bench. Throws usage_error if even one lane would harm the server.
task<std::uint32_t> admit_lanes(bench& on, housekeeping::stand_in_maker stand_in,
                                std::uint32_t wanted);

}  // namespace lockmark::audit
