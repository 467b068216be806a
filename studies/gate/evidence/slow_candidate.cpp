#include "studies/gate/evidence/slow_candidate.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>

#include "harness/report/text/formats.hpp"
#include "harness/verdict/run_ledger.hpp"

namespace lockmark::gate {
namespace {

constexpr const char* bounded_mark = "has_bounded_percentiles";

double window_s(const report::recorded_run& run) {
  return std::max(1e-9, report::real_of(report::look(run.content, {"run", "window_s"})));
}

double attempts_per_s(const report::recorded_run& run) {
  return report::real_of(report::look(run.content, {"samples"})) / window_s(run);
}

double tps_of(const report::recorded_run& run) {
  return report::real_of(report::look(run.content, {"tps"}));
}

void bound_percentiles(report::json& response) {
  const report::json& mean = report::look(response, {"mean_ns"});
  report::json bound = mean;  // text if it is a bound already
  if (mean.is_number()) bound = fmt::format("> {:.0f}", mean.get<double>());
  bool refused = false;
  for (report::json& percentile : response.at("quantiles")) {
    if (percentile.at("supported") == true) {
      const report::json& value = percentile.at("value_ns");
      bound = value.is_number() ? report::json("> " + value.dump()) : value;
      refused = percentile.value("refused", false);
    } else if (!bound.is_null()) {
      percentile["supported"] = true;
      percentile["refused"] = refused;
      percentile["value_ns"] = percentile["low_ns"] = percentile["high_ns"] = bound;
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
  lowest_tps_ = std::min(lowest_tps_, tps_of(of_baseline));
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
  const report::json& content = of_candidate.content;
  const std::uint64_t unfinished =
      report::count_of(report::look(content, {"counts", "in_flight_at_end"}));
  const bool has_queued =
      2 * unfinished > report::count_of(report::look(content, {"samples"})) ||
      std::ranges::any_of(verdicts::saved_reasons(content), lacks_clients, &message::type);
  return is_known() && report::is_true(report::look(content, {"run", "complete"})) && has_queued &&
         2 * tps_of(of_candidate) < lowest_tps_;
}

bool ran_out_of_time(const report::recorded_run& run, const config::job& job) {
  return job.stop_at_most > job.stop_duration && window_s(run) >= to_seconds(job.stop_at_most);
}

report::recorded_run with_bounded_percentiles(report::recorded_run run) {
  bound_percentiles(run.content.at("quantiles").at("response"));
  if (run.content.contains("operations")) {
    for (report::json& operation : run.content.at("operations"))
      bound_percentiles(operation.at("response"));
  }
  if (report::look(run.content, {"writes", "operation"}).is_object())
    bound_percentiles(run.content.at("writes").at("operation"));
  run.content[bounded_mark] = true;
  return run;
}

bool only_lacked_clients(const report::recorded_run& run) {
  const std::vector<message> reasons = verdicts::saved_reasons(run.content);
  const auto is_accepted = [](finding_type t) { return lacks_clients(t) || is_host_noise(t); };
  return report::is_true(report::look(run.content, {"run", "complete"})) &&
         std::ranges::any_of(reasons, lacks_clients, &message::type) &&
         std::ranges::all_of(reasons, is_accepted, &message::type);
}

bool has_bounded_percentiles(const report::recorded_run& run) {
  return run.content.contains(bounded_mark);
}

}  // namespace lockmark::gate
