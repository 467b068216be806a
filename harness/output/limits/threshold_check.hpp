// Judges one --fail or --require limit on one run, and allows for the noise of the host.
//
// Noise adds latency and costs throughput. So a limit that a noisy run meets is proven, and one
// that it misses stays unknown, unless the run would have missed it on a quiet host too.
#pragma once

#include "harness/analysis/verdict/ledger.hpp"
#include "harness/output/limits/threshold.hpp"

namespace lockmark::gate {

// `trusts_timings`: the timings are right, apart from their noise. The obligation's subject is
// threshold::name(). Throws usage_error if such a run is valid but did not report the metric.
verdicts::obligation check_limit(const threshold& given, const report::recorded_run& whole,
                                 bool trusts_timings);

// Whether a single error in this many calls would meet a limit on the error rate.
bool has_enough_calls(const threshold& limit, std::uint64_t calls);

// The attempts among which a single failure would meet a limit on the success rate. 0 for other
// limits.
std::uint64_t attempts_to_meet(const threshold& limit);

}  // namespace lockmark::gate
