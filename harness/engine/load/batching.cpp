#include "harness/engine/load/batching.hpp"

#include <utility>

#include "harness/api/external_session.hpp"
#include "harness/base/stats/random.hpp"
#include "harness/job/job_keys.hpp"

namespace lockmark::run {
namespace {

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

bool runs_in_batches(const config::job& job, const description& client) {
  return declared_in(client).runs_cycles && config::key_that_needs_calls(job).empty();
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
