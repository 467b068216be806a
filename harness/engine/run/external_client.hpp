// What the exchange with an external client means for the validity of a run.
#pragma once

#include "harness/analysis/result.hpp"

namespace lockmark::run {

// Fills in the share of the exchange in result::self, and reports grants that cannot have come from
// the server.
void measure_external_client(result& r);

}  // namespace lockmark::run
