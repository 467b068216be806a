// Reads from a run.json how much noise could have changed each metric
// (harness/measure/host/noise.hpp).
#pragma once

#include <cmath>

#include "harness/base/messages/messages.hpp"
#include "harness/output/rows/figures.hpp"

namespace lockmark::report {

// The metrics that are marked as bounds.
struct affected_metrics {
  bool throughput = true;
  double from_quantile = 0.5;  // above 1: no time is marked
  // The factors by which a quiet host could have improved them; infinite if they are unknown.
  double tps_gain = HUGE_VAL;
  double median_gain = HUGE_VAL;
  double tail_gain = HUGE_VAL;
  bool is_own_limit = true;  // lockmark was the limit, and not a busy machine

  bool includes(const figure& f) const;
  bool includes_quantile(double q) const { return q >= from_quantile; }
  // 1 for a metric that is not marked.
  double gain(const figure& f) const;
};

// REQUIRES: the run's verdict is a bound.
affected_metrics affected_metrics_of(const stored::run_record& run);

// The best value that a quiet host could have given. `value` may be that of one operation of the
// run. Infinite for a percentile among attempts that would have failed there too.
double best_on_quiet_host(const figure& f, const reading& value, const stored::run_record& run);

// Whether a reason in a run's verdict can be why the metric is marked.
bool can_limit(finding_type reason, const figure& f);

}  // namespace lockmark::report
