// A finished step of a rate search.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "harness/base/fields.hpp"
#include "harness/base/stats/confidence.hpp"
#include "studies/capacity/search/rate_search.hpp"

namespace lockmark::capacity {

// How much the load generator's host disturbed a step.
struct step_noise {
  double timer_lag_s = 0;               // at the percentile of the first objective
  double longest_lag_s = 0;             // of a timer
  std::optional<double> steal_share{};  // of the CPU time; nothing if it is unknown
  LOCKMARK_FIELDS(timer_lag_s, longest_lag_s, steal_share)
};

// A time longer than a latency limit in which attempts waited and none was granted.
struct stall {
  double end_s = 0;  // since the search began
  double length_s = 0;
};

struct probed {
  probe what;
  double started_s = 0;  // since the search began
  outcome verdict = outcome::unclear;
  probe_result found;
  std::vector<stats::quantile_estimate> quantiles;
  bounds mean_wait_s;
  double granted_per_s = 0;
  bool pool_was_used_up = false;  // all clients were busy at some time
  bool harness_to_blame = false;  // it missed an objective, and `noise` is enough to explain that
  step_noise noise;
  // The time of an acquire that did not queue. 0 if the step had too few of them.
  double service_s = 0;
  // The percentile of each objective, even if there were too few attempts to report it.
  std::vector<double> tail_s;
  std::vector<double> far_tail_s;  // with half as many attempts above it
  double release_s = 0;            // like `service_s`
  std::vector<stall> stalls;
  std::vector<std::string> runs;
};

}  // namespace lockmark::capacity
