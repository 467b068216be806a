// Keeps a candidate that is far slower than the baseline from holding up the gate.
//
// A block lasts until it has enough attempts for its percentiles, which can take such a candidate a
// hundred times longer. Its blocks are therefore cut short. A percentile that then lacks attempts
// counts as a lower bound, which can show a regression but cannot pass.
//
// In an open loop, such a candidate keeps all clients busy. That makes a single run INVALID, but
// the baseline has delivered the same load with the same clients, so the block counts.
#pragma once

#include <cmath>
#include <optional>

#include "harness/job/job.hpp"
#include "harness/output/rows/read.hpp"

namespace lockmark::gate {

class baseline_pace {
 public:
  void see(const report::recorded_run& of_baseline);

  bool is_known() const { return longest_s_ > 0; }
  // The time after which a block of the candidate, which has this job, may end. Nothing if the
  // job's own limit should apply.
  std::optional<duration> block_limit(const config::job& job) const;
  // Whether the run made less than half as many attempts per second as any run of the baseline.
  bool outpaces(const report::recorded_run& of_candidate) const;
  // The same for any lower rate.
  bool is_faster_than(const report::recorded_run& of_candidate) const;
  // Whether its attempts queued up, and it granted less than half as many per second.
  bool swamps(const report::recorded_run& of_candidate) const;

 private:
  double longest_s_ = 0;
  double lowest_per_s_ = HUGE_VAL;
  double lowest_tps_ = HUGE_VAL;
};

// Whether the run waited for attempts until the job's stop.at_most.
bool ran_out_of_time(const report::recorded_run& run, const config::job& job);

// Replaces each latency percentile that lacks attempts with a lower bound: the highest percentile
// below it that is known, or else the mean.
report::recorded_run with_bounded_percentiles(report::recorded_run run);

// Whether the run had too few clients for its rate, and no other flaw apart from noise.
bool only_lacked_clients(const report::recorded_run& run);

}  // namespace lockmark::gate
