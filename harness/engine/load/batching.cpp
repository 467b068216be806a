#include "harness/engine/load/batching.hpp"

#include <algorithm>
#include <utility>

#include "harness/api/external_session.hpp"
#include "harness/base/stats/random.hpp"
#include "harness/job/operations.hpp"

namespace lockmark::run {
namespace {

// The backlog is known only with a delay, so a small limit could not be enforced.
constexpr std::uint64_t smallest_planned_backlog = 1000;
constexpr std::size_t pauses_per_row = 251;
constexpr std::uint32_t most_retry_rows = 64;
// Clients and arrivals use the streams below this one.
constexpr std::uint64_t first_retry_stream = std::uint64_t{1} << 63U;

// Stands in for a random source, so that sampling yields one quantile.
struct fixed_quantile {
  double share = 0;
  double uniform01() const { return share; }
  static double normal() { return 0; }
};

// Evenly spaced quantiles, so that a short row has the mean and spread of the policy.
std::vector<duration> sorted_pauses(const config::retry_policy& policy, std::uint32_t failures) {
  std::vector<duration> row;
  for (std::size_t i = 0; i < pauses_per_row; ++i) {
    fixed_quantile at{(static_cast<double>(i) + 0.5) / pauses_per_row};
    if (const auto pause = policy.next_pause(failures, at)) row.push_back(*pause);
  }
  if (!row.empty() && row.front() == row.back()) row.resize(1);
  return row;
}

}  // namespace

std::string_view key_that_needs_calls(const config::job& job) {
  if (job.has_steps()) return job.work == work_pool::none ? "keys_per_attempt" : "work";
  // An adapter runs only the cycle of the mutex workload by itself.
  if (job.workload != "auto" && job.workload != "mutex") return "workload";
  if (!job.faults.empty()) return "faults";
  if (job.writes()) return "resource.write";
  if (job.renew) return "renew";
  if (job.max_retries) return "max_retries";
  if (job.ramps_clients()) return "load.stages";
  if (job.reentrancy > 1) return "reentrancy";
  if (job.guard != config::guard_kind::none) return "guard";
  if (job.holder != config::holder_kind::careless) return "holder";
  if (job.loop == config::loop_kind::partly_open) return "load.cycles";
  if (job.arrives_by_rate() && job.backlog < smallest_planned_backlog) return "load.backlog";
  // The adapter chooses the client for an arrival, so that client's key cannot be planned.
  const auto has_own_keys = [](const config::operation& o) {
    return o.keys.kind == config::key_choice::shape::own;
  };
  if (job.arrives_by_rate() && std::ranges::any_of(config::operations_of(job), has_own_keys)) {
    return "keys";
  }
  return {};
}

bool runs_in_batches(const config::job& job, const description& client) {
  return declared_in(client).runs_cycles && key_that_needs_calls(job).empty();
}

cycle_plan cycle_plan_of(const config::job& job, std::uint32_t instance) {
  cycle_plan plan{
      .is_open = job.arrives_by_rate(), .lease = job.lease, .grace = job.command_timeout};
  auto& rows = plan.retry_pauses;
  for (std::uint32_t failures = 1; failures <= most_retry_rows; ++failures) {
    std::vector<duration> row = sorted_pauses(job.retry, failures);
    if (row.empty() || (!rows.empty() && row == rows.back())) break;
    rows.push_back(std::move(row));
  }
  stats::random_source random(job.seed, first_retry_stream + instance);
  for (std::vector<duration>& row : rows) {
    for (std::size_t left = row.size(); left > 1; --left) {
      std::swap(row[left - 1], row[random.below(left)]);
    }
  }
  return plan;
}

}  // namespace lockmark::run
