// Shows which requests make a run's lock slow. `lockmark run` calls this, and it uses the audit's
// proxy.
#pragma once

#include "harness/analysis/result.hpp"
#include "harness/analysis/stored/run_record.hpp"
#include "runner/jobs/catalogue.hpp"
#include "runner/servers/resolved_target.hpp"

namespace lockmark::cli {

// Whether the run's bottleneck is in its requests, and its servers are still as they were.
bool should_record_requests(const run::result& r);

// The value of `waits.requests` in run.json. Its text says so if the traffic cannot be read.
stored::waits_section::requests_section record_requests(const catalogue& known,
                                                        resolved_target& where,
                                                        const run::result& r);

}  // namespace lockmark::cli
