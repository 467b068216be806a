#include "harness/analysis/diagnosis/client_queue.hpp"

#include <algorithm>

#include "harness/analysis/diagnosis/load_causes.hpp"
#include "harness/base/messages/catalog_bottleneck.hpp"
#include "harness/base/messages/catalog_validity.hpp"
#include "harness/job/key_load.hpp"

namespace lockmark::run {
namespace {

// The mean number of clients in an attempt, by Little's law. It exceeds their number if they worked
// off a backlog after the window.
double mean_busy_clients(const result& r) {
  double busy_ns = 0;
  for (const series s : {series::service, series::hold, series::release, series::pipe})
    busy_ns += r.sum_ns(s);
  return busy_ns / static_cast<double>(r.window_ns);
}

std::uint64_t enough_clients(const result& r) {
  const double served_share = std::max(tail_share, 1 - r.self.unserved_share);
  const double busy = std::max({r.self.least_clients, mean_busy_clients(r) / served_share,
                                static_cast<double>(r.job.clients_in_all())});
  const std::uint64_t all = config::clients_with_headroom(busy) + r.self.clients_for_waiters;
  return (all + r.job.instances - 1) / r.job.instances * r.job.instances;
}

struct key_overload {
  arg::rate needed;
  arg::rate allowed;
};

// This is arithmetic, so it holds on any machine.
std::optional<key_overload> overload_of_hottest_key(const result& r) {
  const bool has_known_load = r.job.arrives_by_rate() && !r.job.has_timeline() && !r.paced;
  const bool saw_queue = key_utilization(r) > 0 && r.found.waits.contended > 0;
  if (!has_known_load || !holders_take_turns(r) || !(saw_queue || served_only_warmup(r)))
    return std::nullopt;
  const std::vector<config::key_load> keys = config::key_loads_of(r.job);
  if (keys.empty() || keys[0].share < tail_share) return std::nullopt;
  const double needed = r.self.offered_per_s * keys[0].share;
  const double allowed = r.holders * keys[0].share / keys[0].held_s;
  if (needed < (1 + negligible_share) * allowed) return std::nullopt;
  return key_overload{arg::rate(needed), arg::rate(allowed)};
}

std::optional<message> client_shortfall(const result& r) {
  const auto clients = static_cast<double>(r.job.clients_in_all());
  // A backlog behind an injected fault is part of the experiment.
  const bool fell_behind = !has_harmful_faults(r.job) &&
                           (mean_busy_clients(r) >= clients || r.self.unserved_share > tail_share);
  if (r.self.least_clients <= clients && !fell_behind) return std::nullopt;
  if (const std::optional<key_overload> key = overload_of_hottest_key(r))
    return msg<"too_few_clients_for_key">(key->needed, key->allowed, enough_clients(r));
  return msg<"too_few_clients">(r.job.clients_in_all(), arg::rate(r.self.offered_per_s),
                                enough_clients(r));
}

}  // namespace

bool has_backlog_passed(const result& r) {
  // Outside of one stall, the lock was faster than the arrivals, however long it took to catch up.
  const auto gap_ns = static_cast<double>(r.found.longest_gap_ns);
  const double served_share =
      quotient(r.found.grants, std::max<std::uint64_t>(1, r.totals.counts.due()));
  if (has_one_stall(r) && r.self.unserved_share <= tail_share && r.job.burst == 0 &&
      served_share > 1 - ((1 - negligible_share) * gap_ns / static_cast<double>(r.window_ns)) &&
      r.job.stages.empty() && is_negligible(r.totals[series::hold].max_ns(), gap_ns))
    return true;
  double lasted_s = 0;
  for (const timeline_point& p : r.timeline) {
    lasted_s = p.had_no_idle_client ? lasted_s + p.length_s : 0;
    if (lasted_s >= lasting_backlog_s * (1 - negligible_share)) return false;
  }
  // A burst or a short window has too few intervals.
  const bool is_short = r.job.burst > 0 || r.window_s() < clear_factor * lasting_backlog_s;
  return r.self.unserved_share <= tail_share && (!is_short || r.self.queued_share < most_share);
}

bool served_only_warmup(const result& r) {
  return r.totals.counts.answered() == 0 && r.grants_in_all > 0;
}

bool lacks_clients(const result& r) {
  return r.verdict.saturated && r.self.least_clients > static_cast<double>(r.job.clients_in_all());
}

std::optional<cause> find_client_limit(const result& r, const wait_analysis& waits) {
  const double queued_ns = r.sum_ns(series::queue_lag);
  const std::uint64_t clients = r.job.clients_in_all();
  // The only key could not serve the rate with any number of clients.
  if (r.job.key_count() == 1 && waits.key_share() >= notable_queue_share &&
      key_occupancy(r) * r.self.offered_per_s > r.tps())
    return std::nullopt;
  if (lacks_clients(r)) {
    // A dropped arrival would have waited for at least one attempt.
    const double ns = queued_ns + r.sum_ns(series::timer_lag) + waits.busy_ns() + 1;
    if (find_full_pool(r, waits))
      return client_cause(msg<"bottleneck_clients_and_pool">(clients, r.job.connections.pool_size),
                          ns);
    const double lone_ns = waits.lone_acquire_ns().value_or(0);
    if (!calls_slow_each_other(waits) || lone_ns < static_cast<double>(slow_call.count()))
      return client_cause(msg<"bottleneck_clients_rate">(clients, enough_clients(r)), ns);
    return client_cause(
        msg<"bottleneck_clients_slow_down">(arg::ns(waits.loaded_acquire_ns()), arg::ns(lone_ns)),
        ns);
  }
  // More clients would only join the queue for a pool, a server or the only key.
  const waited_times times = waits.times();
  const double in_lock_ns = times.in_pool + (calls_slow_each_other(waits) ? times.in_calls : 0);
  const bool are_keys_free =
      r.job.key_count() > 1
          ? key_utilization(r) <
                (waits.contended_share() < most_share ? notable_queue_share : negligible_share)
          : waits.key_share() < negligible_share && key_utilization(r) < notable_queue_share;
  if (r.job.burst > 0 || find_full_pool(r, waits) ||
      (r.job.connections.is_pool() && find_overloaded_key(r)) ||
      queued_ns < most_share * r.totals.waited_ns() || !are_keys_free ||
      r.self.queued_share < tail_share || in_lock_ns > negligible_share * waits.busy_ns())
    return std::nullopt;
  if (!r.job.sizes_clients)
    return client_cause(msg<"bottleneck_clients_rate">(clients, enough_clients(r)), queued_ns);
  return client_cause(
      msg<"bottleneck_chosen_clients">(clients, arg::share(r.self.queued_share), enough_clients(r)),
      queued_ns);
}

std::optional<cause> find_overloaded_key(const result& r) {
  const std::optional<key_overload> key = overload_of_hottest_key(r);
  if (!key) return std::nullopt;
  return key_cause(msg<"bottleneck_overloaded_key">(key->needed, key->allowed));
}

std::optional<message> explain_backlog(result& r) {
  if (r.paced) return std::nullopt;
  validity& v = r.verdict;
  const resource limit = lacks_clients(r) && find_overloaded_key(r) && r.job.key_count() > 1
                             ? resource::clients
                             : r.account.limit();
  const bool was_served = r.self.unserved_share <= tail_share;
  // A starved run is a bound, with or without a backlog.
  const bool is_stopped = r.account.begins_with_stop();
  const bool has_stalled =
      limit == resource::host && (is_stopped || !has_finding(v.reasons, finding_type::starved));
  const bool is_own = limit == resource::load_generator || has_stalled;
  const bool has_passed = limit == resource::outage
                              ? !r.account.named.empty()
                              : was_served && (limit == resource::stalls || has_stalled);
  if (v.saturated && (limit == resource::clients || is_own || has_passed)) {
    v.saturated = false;
    erase_findings(v.reasons, finding_type::dropped);
    if (is_own && !was_served)
      return msg<"generator_fell_behind">(arg::share(r.self.unserved_share));
    if (auto found = limit == resource::clients ? client_shortfall(r) : std::nullopt) return found;
  }
  const arg::share share(r.self.queued_share);
  if (r.job.sizes_clients && !is_stopped && r.self.queued_share >= tail_share &&
      r.sum_ns(series::queue_lag) >=
          (has_passed ? most_share : negligible_share) * r.totals.waited_ns()) {
    // The reason for an INVALID run stays first.
    v.reasons.insert(v.valid ? v.reasons.begin() : v.reasons.end(),
                     r.account.begins_with_interruption()
                         ? msg<"backlog_of_interruption">(share)
                         : msg<"chosen_clients">(r.job.clients_in_all(), share));
  } else if (!v.saturated && r.self.queued_share > 0) {
    v.reasons.push_back(msg<"waited_for_client">(share));
  }
  // With enough clients, the queue of such a key grows without a backlog.
  v.saturated = v.saturated || find_overloaded_key(r).has_value();
  return std::nullopt;
}

}  // namespace lockmark::run
