#include "harness/analysis/diagnosis/outages.hpp"

#include <algorithm>
#include <ranges>

#include "harness/analysis/diagnosis/excuses.hpp"
#include "harness/analysis/diagnosis/nodes.hpp"
#include "harness/base/messages/catalog_bottleneck.hpp"

namespace lockmark::run {
namespace {

// The part of the longest gap in which the lock owed a grant, or a fault blocked it.
std::int64_t unserved_in_gap_ns(const result& r) {
  const findings& found = r.found;
  if (found.coverage.is_partial() || r.how == ending::server_lost) return found.longest_gap_ns;
  std::vector<excuse> spans;
  spans.reserve(r.faults.size());
  for (const fault_finding& f : r.faults) {
    spans.push_back({time_in(r, f.at_s), time_in(r, f.at_s) + f.blocked_ns});
  }
  for (const check::unserved_interval& i : found.intervals) {
    if (i.scope == check::unserved_scope::all) spans.push_back({i.from_ns, i.until_ns});
  }
  for (const trouble& t : r.troubles) spans.push_back({t.from_ns, t.until_ns});
  return covered_ns(spans, found.gap_began_ns, found.gap_began_ns + found.longest_gap_ns);
}

// A built-in lock times out only after a reply, so a stall would have failed or prolonged a call.
bool server_kept_replying(const result& r) {
  const stats::histogram failed = r.totals.failed_service.times.both();
  const std::int64_t longest_ns = std::max(
      {failed.max_ns(), r.totals[series::service].max_ns(), r.totals[series::release].max_ns()});
  return !r.client && !has_harmful_faults(r.job) && r.totals.errors.total() == 0 &&
         !failed.empty() && !is_most(longest_ns, r.found.longest_gap_ns);
}

bool covers_gap(const result& r, std::int64_t from_ns, std::int64_t until_ns) {
  const findings& found = r.found;
  return is_most(covered_ns({{from_ns, until_ns}}, found.gap_began_ns,
                            found.gap_began_ns + found.longest_gap_ns),
                 found.longest_gap_ns);
}

// If dead waiters are next in the queue, no grant shows when a dead holder's lease ended. The time
// after one lease belongs to them.
void end_with_lease(const result& r, waits::wait_behind_dead& holders,
                    waits::wait_behind_dead& waiters) {
  const std::int64_t expired_ns = holders.from_ns + r.job.lease.count();
  if (!r.lock_has.has(feature::lease) || r.faults.size() > 1 || waiters.until_ns == 0 ||
      holders.until_ns <= expired_ns + check::least_unserved_ns)
    return;
  const double later_ns = holders.ns * static_cast<double>(holders.until_ns - expired_ns) /
                          static_cast<double>(holders.until_ns - holders.from_ns);
  waiters = {waiters.ns + later_ns, expired_ns, std::max(waiters.until_ns, holders.until_ns)};
  holders = {holders.ns - later_ns, holders.from_ns, expired_ns};
}

// `has_failed`: calls failed, or the server was lost.
message describe_outage(const result& r, bool has_failed) {
  const findings& found = r.found;
  const arg::ns length(found.longest_gap_ns);
  const arg::ns start(found.gap_began_ns - r.window_start_ns);
  if (const auto server = find_failing_server(r, 1))
    return msg<"bottleneck_server_outage">(length, start, server->errors, server->address);
  if (const auto node = find_paused_server(r);
      node && is_most(node->longest_ns, found.longest_gap_ns))
    return msg<"bottleneck_paused_server_outage">(length, start, node->address,
                                                  arg::ns(node->longest_ns));
  const bool has_ended =
      found.gap_began_ns + found.longest_gap_ns + check::prompt_ns < r.window_end_ns();
  const bool has_passed = has_ended && has_one_stall(r) && r.success_rate() == 1;
  for (const fault_finding& f : std::views::reverse(r.faults)) {
    const std::int64_t at_ns = time_in(r, f.at_s);
    if (!f.is_harmless &&
        covers_gap(r, at_ns, std::max(at_ns + f.blocked_ns, time_in(r, f.at_s + f.for_s))))
      return (has_passed ? msg<"bottleneck_fault_stall">
                         : msg<"bottleneck_fault_outage">)(arg::seconds(f.at_s), length);
  }
  if (has_failed)
    return (r.client ? msg<"bottleneck_no_return"> : msg<"bottleneck_no_reply">)(length);
  if (server_kept_replying(r)) return msg<"bottleneck_no_grant">(length);
  return has_passed ? msg<"bottleneck_passing_stall">(length, start)
                    : msg<"bottleneck_stall">(length);
}

// The checks may have seen only some keys or one agent's clients. The gaps are between all grants.
bool confirms_outage(const result& r, const check::unserved_interval& i) {
  const std::int64_t from_ns = std::max(i.from_ns, r.window_start_ns);
  const std::int64_t until_ns = std::min(i.until_ns, r.window_end_ns());
  const auto contains_it = [=](const gap& g) {
    return g.began_ns <= from_ns + check::prompt_ns &&
           g.began_ns + g.length_ns >= until_ns - check::prompt_ns;
  };
  const bool is_partial = r.found.coverage.is_partial() || !r.hosts.empty();
  return !is_partial || std::ranges::any_of(r.found.gaps, contains_it);
}

}  // namespace

void judge_outages(result& r, const interval_judge& judge,
                   std::vector<check::unserved_interval>& intervals) {
  std::erase_if(intervals, [&r](const check::unserved_interval& i) {
    return i.scope == check::unserved_scope::all && !confirms_outage(r, i);
  });
  for (const check::unserved_interval& i : intervals) {
    if (i.scope != check::unserved_scope::all || judge.may_follow_command(i)) continue;
    const std::int64_t ns = judge.remainder_ns(i, check::least_unserved_ns, judge.in_window());
    r.progress.longest_outage_ns = std::max(r.progress.longest_outage_ns, ns);
    if (ns > 0 && judge.lasts_to_the_end(i)) r.progress.stopped_ns = r.window_end_ns() - i.from_ns;
  }
}

// Waiting for a server that does not answer looks like waiting for a key.
std::optional<cause> find_outage(const result& r, const wait_analysis& waits) {
  const tally& n = r.totals.counts;
  const auto gap_ns = static_cast<double>(r.found.longest_gap_ns);
  const double busy_ns = waits.busy_ns();
  // If the clients run in step, even a healthy server grants nothing for a release and an acquire.
  const double calls_ns = waits.lone_release_ns().value_or(0) + waits.lone_acquire_ns().value_or(0);
  const double stall_ns = static_cast<double>(unserved_in_gap_ns(r)) - calls_ns;
  if (stall_ns < shortest_outage_ns || r.job.is_standby()) return std::nullopt;
  const auto outage = [&r](bool has_failed, double cost_ns) {
    return cause{cause_kind::outage, describe_outage(r, has_failed), resource::outage, cost_ns};
  };
  if (r.how == ending::server_lost) return outage(true, busy_ns);

  // Failures that are spread over the run are errors, not an outage.
  const double failed_ns =
      static_cast<double>(n.failed_attempts()) * static_cast<double>(r.job.shortest_wait().count());
  const bool is_long = !is_negligible(gap_ns, r.window_ns) || gap_ns >= check::least_unserved_ns;
  if (is_long && failed_ns >= notable_queue_share * busy_ns) return outage(true, failed_ns);

  // The longest gap leaves out the host's stalls, so the other gaps must do so too.
  const double awake_ns = static_cast<double>(r.window_ns) * (1 - r.self.frozen.worst_share);
  const auto grants = static_cast<double>(n[counter::granted]);
  const double usual_gap_ns = grants == 0 ? 0 : (awake_ns - gap_ns) / grants;
  const stats::histogram& holds = r.totals[series::hold];
  const double hold_ns = holds.empty() || stall_ns < check::least_unserved_ns ? 0 : holds.mean_ns();
  const bool was_wanted = n.not_granted() > 0 ||
                          is_most(r.totals[series::service].max_ns(), stall_ns) ||
                          is_most(r.totals[series::release].max_ns(), stall_ns);
  if (!was_wanted || is_most(usual_gap_ns, stall_ns) ||
      stall_ns < gaps_per_outage * (usual_gap_ns - hold_ns))
    return std::nullopt;
  // In an open loop, the attempts in the backlog wait as well, for half of the outage on average.
  const double waiting =
      r.job.arrives_by_rate() ? r.self.offered_per_s * stall_ns / 2e9 : r.job.active_clients();
  const double all_ns = busy_ns + r.sum_ns(series::queue_lag);
  if (waiting * stall_ns < notable_queue_share * all_ns) return std::nullopt;
  return outage(false, busy_ns * waiting * stall_ns / all_ns);
}

// A lock that has no queue keeps nothing for a waiter. A library may have a queue without saying
// so.
std::vector<dead_process_cause> find_dead_processes(const result& r, const wait_analysis& waits) {
  const bool may_have_queue = r.lock_has.has(feature::server_wait) || r.client;
  std::vector<dead_process_cause> all;
  const auto add = [&](const waits::wait_behind_dead& wait,
                       pattern<arg::seconds, arg::seconds> finding) {
    if (wait.ns <= 0) return;
    const message text = finding(arg::ns(wait.from_ns - r.window_start_ns),
                                 arg::ns(wait.until_ns - r.window_start_ns));
    all.push_back({{cause_kind::outage, text, resource::outage, waits.of_all_keys(wait.ns)},
                   covers_gap(r, wait.from_ns, wait.until_ns)});
  };
  waits::wait_behind_dead holders = r.found.waits.dead_holders;
  waits::wait_behind_dead waiters = r.found.waits.dead_waiters;
  if (may_have_queue) end_with_lease(r, holders, waiters);
  add(holders, msg<"bottleneck_dead_holders">);
  if (may_have_queue) add(waiters, msg<"bottleneck_dead_waiters">);
  std::ranges::sort(all, std::greater{}, [](const dead_process_cause& d) { return d.why.ns; });
  return all;
}

std::optional<cause> find_blocking_fault(const result& r, const wait_analysis& waits) {
  const auto length_ns = [](const fault_finding& f) {
    return f.delay_ns > 0 ? static_cast<double>(f.delay_ns)
                          : std::max(static_cast<double>(f.blocked_ns), 1e9 * f.for_s);
  };
  const auto worst = std::ranges::max_element(r.faults, {}, length_ns);
  if (worst == r.faults.end() || length_ns(*worst) < shortest_outage_ns) return std::nullopt;
  const double longest_ns =
      std::min(length_ns(*worst), static_cast<double>(r.job.shortest_wait().count()));
  const waits::split slow = waits.slower_than(negligible_share * longest_ns);
  const double ns = slow.in_calls_ns();
  if (!is_most(r.found.fairness.longest_wait_ns(), longest_ns) || ns < slow[waits::part::held])
    return std::nullopt;
  return cause{cause_kind::outage,
               msg<"bottleneck_fault">(arg::seconds(worst->at_s),
                                       arg::ns(r.found.fairness.longest_wait_ns())),
               resource::outage, ns + slow[waits::part::held]};
}

}  // namespace lockmark::run
