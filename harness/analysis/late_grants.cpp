// Grants after the wait timeout, and whether they show that a client ignores its timeout.
//
// A try that has begun runs to its end, so a correct lock can be a few requests late. A release
// waits for no other client, so it shows how long a request took under the same load. A grant is
// overdue if it is later than such requests and the stalls of the run can explain. The client
// ignores its timeout if it had more overdue grants than attempts that gave up in time.
#include <algorithm>

#include "harness/analysis/sections.hpp"
#include "harness/job/operations.hpp"

namespace lockmark::run {
namespace {

constexpr std::int64_t requests_of_last_try = 8;  // for each key, including a new login
constexpr std::int64_t timer_slack_ns = 25'000'000;
// With a shorter timeout, any pause of the client's process makes a few grants overdue.
constexpr double overdue_share_of_pauses = 0.01;

std::int64_t explained_overrun_ns(const result& r) {
  const stats::histogram& releases = r.totals[series::release];
  const auto keys = static_cast<std::int64_t>(config::most_keys_per_attempt(r.job));
  const std::int64_t stall_ns =
      std::max({releases.max_ns(), r.hiccup.max_ns(), r.totals[series::loop_lag].max_ns()});
  return (keys * requests_of_last_try * releases.value_at_quantile(0.5)) + stall_ns +
         timer_slack_ns;
}

std::int64_t count_within(const stats::histogram& times, std::int64_t ns) {
  return ns >= times.max_ns() ? times.count() : times.count_at_or_below(ns);
}

// Built-in locks keep their timeout by contract, and a fault can delay any request.
bool ignores_timeout(const result& r, std::int64_t overdue) {
  if (!r.client || has_harmful_faults(r.job)) return false;
  const auto grants = static_cast<double>(r.totals.counts[counter::granted]);
  const bool is_rare = static_cast<double>(overdue) < overdue_share_of_pauses * grants;
  if (is_rare && r.job.shortest_wait().count() < timer_slack_ns) return false;
  const std::int64_t in_time_ns = r.job.longest_wait().count() + explained_overrun_ns(r);
  return overdue > count_within(r.totals.failed_service.times.both(), in_time_ns);
}

}  // namespace

stored::run_record::late_grants_section late_grants_section(const result& r) {
  const stats::histogram& overruns = r.totals.overruns;
  const std::int64_t overdue = overruns.count() - count_within(overruns, explained_overrun_ns(r));
  const bool is_ignored = ignores_timeout(r, overdue);
  const std::int64_t late =
      std::max(static_cast<std::int64_t>(r.totals.late_grants), is_ignored ? overdue : 0);
  return {.count = late,
          .max_overrun_ns = late > 0 ? stored::time(exact_time(overruns.max_ns())) : std::nullopt,
          .timeout_ignored = is_ignored};
}

}  // namespace lockmark::run
