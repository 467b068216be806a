#include "studies/gate/evidence/slow_candidate.hpp"

#include <algorithm>
#include <chrono>

namespace lockmark::gate {
namespace {

double window_s(const report::recorded_run& run) {
  return std::max(1e-9, run.run.window_s);
}

double attempts_per_s(const report::recorded_run& run) {
  return static_cast<double>(run.samples) / window_s(run);
}

void bound_percentiles(stored::latencies& of) {
  stored::time bound = of.mean_ns;
  bool refused = false;
  for (stored::quantile& percentile : of.quantiles) {
    if (percentile.supported) {
      bound = percentile.value_ns;
      refused = percentile.refused;
    } else if (bound) {
      bound->censored = percentile.supported = true;
      percentile.refused = refused;
      percentile.value_ns = percentile.low_ns = percentile.high_ns = bound;
    }
  }
}

bool lacks_clients(finding_type reason) {
  return reason == finding_type::too_few_clients || reason == finding_type::dropped;
}

}  // namespace

void baseline_pace::see(const report::recorded_run& of_baseline) {
  longest_s_ = std::max(longest_s_, window_s(of_baseline));
  lowest_per_s_ = std::min(lowest_per_s_, attempts_per_s(of_baseline));
  lowest_tps_ = std::min(lowest_tps_, of_baseline.tps.value_or(0));
}

std::optional<duration> baseline_pace::block_limit(const config::job& job) const {
  constexpr double longest_share = 3;  // of the baseline's longest block
  constexpr double shortest_limit_s = 1;
  // The first pair decides which operations can be compared, so it must have all their attempts.
  const bool needs_whole_blocks =
      job.has_timeline() || !job.faults.empty() || !job.operations.empty();
  if (!is_known() || needs_whole_blocks) return std::nullopt;
  const double limit_s = std::max(shortest_limit_s, longest_share * longest_s_);
  const duration limit = std::max<duration>(
      job.stop_duration, std::chrono::milliseconds{std::llround(std::min(1e9, 1e3 * limit_s))});
  return limit < job.stop_at_most ? std::optional(limit) : std::nullopt;
}

bool baseline_pace::outpaces(const report::recorded_run& of_candidate) const {
  return is_known() && 2 * attempts_per_s(of_candidate) < lowest_per_s_;
}

bool baseline_pace::is_faster_than(const report::recorded_run& of_candidate) const {
  return is_known() && attempts_per_s(of_candidate) < lowest_per_s_;
}

bool baseline_pace::swamps(const report::recorded_run& of_candidate) const {
  const bool has_queued =
      2 * of_candidate.counts.in_flight_at_end > of_candidate.samples ||
      std::ranges::any_of(of_candidate.verdict.messages, lacks_clients, &message::type);
  return is_known() && of_candidate.run.complete && has_queued &&
         2 * of_candidate.tps.value_or(0) < lowest_tps_;
}

bool ran_out_of_time(const report::recorded_run& run, const config::job& job) {
  return job.stop_at_most > job.stop_duration && window_s(run) >= to_seconds(job.stop_at_most);
}

report::recorded_run with_bounded_percentiles(report::recorded_run run) {
  bound_percentiles(run.quantiles.response);
  for (stored::operation& operation : run.operations) bound_percentiles(operation.response);
  bound_percentiles(run.writes.operation);
  run.has_bounded_percentiles = true;
  return run;
}

bool only_lacked_clients(const report::recorded_run& run) {
  const std::vector<message> reasons = run.verdict.messages;
  const auto is_accepted = [](finding_type t) { return lacks_clients(t) || is_host_noise(t); };
  return run.run.complete && std::ranges::any_of(reasons, lacks_clients, &message::type) &&
         std::ranges::all_of(reasons, is_accepted, &message::type);
}

}  // namespace lockmark::gate
