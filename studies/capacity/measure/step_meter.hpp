// Collects the attempts of one step of a rate search.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "harness/measure/pacer.hpp"
#include "studies/capacity/search/objective.hpp"
#include "studies/capacity/search/observation.hpp"
#include "studies/capacity/search/probed.hpp"

namespace lockmark::capacity {

// The percentiles of an observation: those of the objectives, followed by p99, p99.9 and p50.
std::vector<double> observed_quantiles(const std::vector<objective>& objectives);

// The start of a step, at most a tenth, is ignored because the queue starts empty.
class step_meter {
 public:
  // `wait_ns`: the wait timeout.
  step_meter(const probe& step, std::int64_t start_ns, std::vector<objective> objectives,
             std::int64_t wait_ns);

  void see(const run::finished_attempt& attempt);
  void see(const run::interval& measured, std::int64_t at_ns);

  // Whether the step is complete, or has so many late attempts that the rest cannot matter.
  bool is_over(std::int64_t now_ns) const;
  void stop(std::int64_t now_ns) { load_end_ns_ = stop_ns_ = now_ns; }
  // Stops the step when it is over, and returns whether its rate must still be offered. The load
  // continues until the step's attempts have their outcomes, unless the step has already failed
  // by a growing queue or by too many late attempts. `decided_ns` is as in run::pacer.
  bool needs_load(std::int64_t now_ns, std::int64_t decided_ns);

  // Whether the intervals that arrived so far leave out the end of a step with late attempts.
  bool awaits_interval() const;

  // `valid` is false if the load generator started too many attempts late.
  observation observed() const;
  // `steal_share`: of the host's CPU time during the step.
  probe_result result(const observation& o, double steal_share = 0) const;
  step_noise noise() const;
  // As in `probed`.
  double service_s() const;
  double release_s() const;
  // For each objective, the latency that this part of its allowed share of attempts exceeded.
  std::vector<double> tail_s(double part) const;
  const std::vector<stall>& stalls() const { return stalls_; }

 private:
  std::size_t complete_parts() const;
  bool is_overloaded() const;
  std::uint64_t dropped() const;
  bool is_disturbed(const probe_result& r, double steal_share) const;
  void see_grant(const run::finished_attempt& attempt);
  double worth_of_tail(double quantile, stretches run) const;

  probe step_;
  std::vector<objective> objectives_;
  std::int64_t wait_ns_;
  std::int64_t from_ns_;
  std::int64_t part_ns_;
  std::int64_t stop_ns_;
  std::optional<std::int64_t> load_end_ns_;  // so far; unset until the step is stopped
  observation seen_;
  std::vector<std::int64_t> late_;  // per objective
  stats::histogram responses_;
  std::vector<stats::histogram> responses_by_part_;
  stats::histogram timer_lag_;
  stats::histogram loop_lag_;
  std::int64_t failed_ = 0;
  std::int64_t failed_writes_ = 0;  // of granted attempts
  std::vector<double> writers_;     // the mean number of holders in the database, for each interval
  stats::failed_times failures_;
  std::uint64_t tries_ = 0;
  std::uint64_t answers_ = 0;                  // in the same intervals as the tries
  std::vector<std::vector<double>> stalls_s_;  // per objective
  std::vector<stall> stalls_;
  std::uint64_t left_in_backlog_ = 0;  // dropped at the end of the step, or by the pause after it
  std::int64_t last_grant_ns_;
  std::optional<std::int64_t> intervals_until_ns_;
  std::int64_t grants_ = 0;  // during the step, whenever they were due
};

}  // namespace lockmark::capacity
