#include "harness/analysis/diagnosis/load_causes.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>

#include "harness/analysis/diagnosis/server_causes.hpp"
#include "harness/base/lists.hpp"
#include "harness/base/messages/catalog_bottleneck.hpp"
#include "harness/base/messages/catalog_safety.hpp"
#include "harness/job/operations.hpp"

namespace lockmark::run {
namespace {

cause too_few_clients(const result& r) {
  if (r.job.ramps_clients())
    return client_cause(msg<"bottleneck_stage_clients">(config::stages_of(r.job).most_clients()));
  return client_cause(msg<"bottleneck_clients">(r.job.clients_in_all()));
}

// A client that has waited since the warm-up has no attempt in the profile.
std::size_t unserved_clients(const result& r) {
  constexpr std::uint64_t fewest_grants_each = 10;
  if (r.job.arrives_by_rate() || r.job.ramps_clients() ||
      r.found.grants < fewest_grants_each * r.job.clients_in_all())
    return 0;
  return static_cast<std::size_t>(std::ranges::count(r.found.grants_by_client, 0U));
}

// More clients add throughput only if the present ones do not slow each other down.
bool has_room_for_clients(const result& r, const wait_analysis& waits) {
  if (r.job.clients_in_all() == 1 || waits.call_share() < negligible_share) return true;
  if (calls_queue(r, waits)) return false;
  const double calls_in_progress =
      waits.call_share() * waits.busy_ns() / static_cast<double>(r.window_ns);
  if (calls_in_progress < 1) return true;
  if (waits.lone_acquire_ns() && !calls_slow_each_other(waits)) return true;
  // The CPU use of an external client is unknown.
  return !r.client && server_cpu_share(r).value_or(1) < most_share && r.busiest_worker < most_share;
}

double share_not_granted(const result& r) {
  const tally& n = r.totals.counts;
  return quotient(n.not_granted() - n[counter::in_flight_at_end], n.attempts());
}

// An overloaded lock drops attempts, which needs no other explanation.
bool fails_without_overload(const result& r) {
  return share_not_granted(r) >= tail_share && !r.verdict.saturated;
}

double thinking_share(const result& r, const wait_analysis& waits) {
  return 1 - (waits.busy_ns() / static_cast<double>(r.window_ns) / r.job.active_clients());
}

// On shared connections, lockmark and the server take turns, so neither needs a whole core.
std::optional<cause> shared_cpu(const result& r) {
  const double server = server_cpu_share(r).value_or(0);
  if (!r.client && server > 0 && server + r.busiest_worker >= saturated_cpu_share) {
    return cause{server > r.busiest_worker ? cause_kind::server : cause_kind::load_generator,
                 msg<"bottleneck_both_cpus">(arg::share(r.busiest_worker), arg::share(server))};
  }
  // Clients that poll use the CPU because they wait, and not the other way around.
  const bool polls =
      server_commands(r) > many_commands_per_grant * static_cast<double>(r.grants_in_all);
  if (polls || !fills_machine(r.self)) return std::nullopt;
  return cause{
      cause_kind::load_generator,
      msg<"bottleneck_machine_cpu">(arg::number(r.self.sharing.run_cores), r.self.sharing.cores)};
}

}  // namespace

bool calls_queue(const result& r, const wait_analysis& waits) {
  const std::optional<double> lone_ns = waits.lone_acquire_ns();
  const double usual_ns = std::min(waits.loaded_acquire_ns(), r.median_ns(series::service));
  return lone_ns &&
         usual_ns >= std::max(static_cast<double>(slow_call.count()), clear_factor * *lone_ns) &&
         !is_limited_by_cores(r);
}

bool calls_slow_each_other(const wait_analysis& waits) {
  constexpr double tolerated_ratio = 1.5;
  const std::optional<double> lone_ns = waits.lone_acquire_ns();
  return lone_ns && waits.loaded_acquire_ns() > (tolerated_ratio * *lone_ns) + usual_stall_ns;
}

// A lock that ends with its connection keeps that connection while it waits and holds.
std::optional<cause> find_full_pool(const result& r, const wait_analysis& waits) {
  if (!r.job.connections.is_pool()) return std::nullopt;
  const waited_times times = waits.times();
  const bool keeps_connection =
      r.lock_has.has(feature::session_bound) && !r.lock_has.has(feature::session_timeout);
  const double used_ns =
      keeps_connection ? waits.busy_ns() - r.sum_ns(series::pool_wait) : times.in_calls;
  const std::uint64_t size = r.job.connections.pool_size;
  const bool is_full_with_clients =
      keeps_connection && size == r.job.clients && r.self.clients_all_busy;
  if (!is_full_with_clients && used_ns < busy_pool_share * static_cast<double>(r.window_ns) *
                                             static_cast<double>(size * r.job.instances))
    return std::nullopt;
  if (size < r.job.clients && waits.pool_share() >= tail_share) return waits.small_pool();
  return client_cause(msg<"bottleneck_clients_and_pool">(r.job.clients_in_all(), size));
}

// Arrivals that are further apart than one turn at the lock meet only after a stall.
std::optional<message> arrivals_without_contention(const result& r) {
  constexpr double share_due_to_stalls = 0.05;
  const config::job& job = r.job;
  if (job.loop != config::loop_kind::open || job.burst > 0 || !job.trace_file.empty() ||
      job.has_private_keys() || job.clients_in_all() == 1 || r.holders == 0 || r.attempts() == 0 ||
      !job.faults.empty())
    return std::nullopt;
  const double turn_ns = r.median_ns(series::hold) + r.median_ns(series::release);
  const double met = quotient(r.found.chances, r.attempts());
  if (turn_ns * r.self.offered_per_s >= 1e9 || met > share_due_to_stalls || r.tps() == 0)
    return std::nullopt;
  return msg<"even_arrivals">(job.rate
                                  ? fmt::format("--rate {}:random", config::print_rate(*job.rate))
                                  : "--set load.loop=poisson");
}

bool holders_take_turns(const result& r) {
  return r.holders > 0 && r.job.read_share == 0 && !r.lock_has.has(feature::optimistic) &&
         !r.job.has_private_keys();
}

double key_utilization(const result& r) {
  const stats::histogram& holds = r.totals[series::hold];
  if (holds.empty() || !holders_take_turns(r)) return 0;
  const auto keys = static_cast<double>(r.job.key_count());
  return std::min(1.0, r.tps() * config::mean_keys_per_attempt(r.job) * holds.mean_ns() / 1e9 /
                           (keys * r.holders));
}

double key_occupancy(const result& r) {
  const double held = key_utilization(r);
  return held == 0 ? 0 : held * (1 + (r.sum_ns(series::release) / r.sum_ns(series::hold)));
}

// An attempt that a later key turns away loses its earlier ones, so faster retries would not help.
std::optional<cause> refused_further_keys(const result& r) {
  const std::uint64_t refused = r.totals.counts[counter::refused_busy];
  if (r.found.waits.further_keys <= 0 || r.found.waits.contended <= 0 ||
      is_negligible(refused, r.attempts()))
    return std::nullopt;
  const double share = quotient(refused, r.attempts());
  return key_cause(msg<"bottleneck_gave_up">(arg::share(share)));
}

std::optional<cause> unindexed_rows(const result& r) {
  if (found_in(r.job.options, "indexed") != "false" || r.client || r.job.key_count() == 1)
    return std::nullopt;
  if (is_most(r.sum_ns(series::hold) + r.sum_ns(series::release), r.sum_ns(series::service)))
    return std::nullopt;
  return key_cause(msg<"bottleneck_unindexed">());
}

cause without_saturation(const result& r, const wait_analysis& waits) {
  const bool has_kept_up = r.job.arrives_by_rate() && !r.verdict.saturated;
  if (const auto failed = r.totals.writes.endings.unsuccessful();
      reaches_tail(failed, r.attempts()) && failed > 0) {
    return {cause_kind::unknown, msg<"bottleneck_not_committed">(failed)};
  }
  if (fails_without_overload(r)) {
    const arg::share share(share_not_granted(r));
    const bool were_refused =
        is_most(r.totals.counts[counter::refused_busy], r.totals.counts.not_granted());
    if (were_refused && is_most(waits.contended_share(), share_not_granted(r)))
      return key_cause(msg<"bottleneck_gave_up">(share));
    return {has_kept_up && were_refused ? cause_kind::none : cause_kind::unknown,
            msg<"bottleneck_not_granted">(share)};
  }
  // Keys, calls and the pool may each have kept the clients busy.
  if (has_kept_up && r.job.burst == 0 && r.self.queued_share >= notable_queue_share &&
      r.sum_ns(series::queue_lag) >= slow_tail_ns * static_cast<double>(r.attempts()))
    return {cause_kind::unknown, msg<"bottleneck_unknown">()};
  if (has_kept_up && (!calls_queue(r, waits) || waits.call_share() < most_share ||
                      r.job.burst > 0 || r.job.clients_in_all() == 1)) {
    const bool can_be_searched = r.job.work == work_pool::none && r.job.burst == 0;
    return {cause_kind::none,
            can_be_searched ? msg<"bottleneck_none">() : msg<"bottleneck_kept_up">(),
            resource::clients};
  }
  if (const std::size_t unserved = unserved_clients(r); unserved > 0)
    return {cause_kind::unknown, msg<"bottleneck_unserved">(unserved)};
  if (mostly_thinks(r, waits)) {
    const arg::share share(std::floor(100 * thinking_share(r, waits)) / 100);
    return {cause_kind::none, msg<"bottleneck_thinking">(share), resource::clients};
  }
  // Whether further clients would use the idle time of these keys depends on the lock.
  const double held_ns =
      r.sum_ns(series::hold) / static_cast<double>(r.job.key_count()) / std::max(1U, r.holders);
  const bool may_lose_it =
      !r.totals.roles.empty() || (r.holders > 0 && !r.lock_has.has(feature::server_wait));
  // A key is also taken while its grant and its release are on their way.
  const double releases_per_hold =
      r.median_ns(series::release) / std::max(1.0, r.totals[series::hold].mean_ns());
  const double taken = r.holders > 1 ? key_utilization(r) * (1 + releases_per_hold) : 0;
  if (((may_lose_it && is_most(held_ns, r.window_ns)) || taken >= full_key_share) &&
      !r.job.has_private_keys() && !r.job.arrives_by_rate())
    return {cause_kind::unknown, msg<"bottleneck_unknown">()};
  if (has_room_for_clients(r, waits)) return find_full_pool(r, waits).value_or(too_few_clients(r));
  if (auto cpu = shared_cpu(r)) return *cpu;
  if (!r.client && !server_cpu_share(r)) {
    return {cause_kind::server, msg<"bottleneck_server">(arg::share(waits.call_share()))};
  }
  const std::optional<double> lone_ns = waits.lone_acquire_ns();
  if (!lone_ns) return {cause_kind::unknown, msg<"bottleneck_unknown">()};
  return {cause_kind::unknown, msg<"bottleneck_slower_under_load">(
                                   arg::ns(waits.loaded_acquire_ns()), arg::ns(*lone_ns))};
}

bool mostly_thinks(const result& r, const wait_analysis& waits) {
  if (r.job.arrives_by_rate() || r.job.think.always_zero() || r.totals[series::hold].empty())
    return false;
  const double turn_ns = r.totals[series::hold].mean_ns() + waits.loaded_acquire_ns();
  return thinking_share(r, waits) > 1 - negligible_share && !fails_without_overload(r) &&
         busiest_key_share(r, turn_ns) < most_share;
}

// This is arithmetic, so it holds on any machine.
std::optional<cause> oversized_burst(const result& r) {
  if (r.job.burst == 0 || r.totals.counts[counter::refused_deadline] == 0 ||
      key_utilization(r) == 0 || (r.job.connections.is_pool() && r.found.waits.contended == 0) ||
      (r.job.connections.is_pool() && r.sum_ns(series::release) > r.sum_ns(series::hold)))
    return std::nullopt;
  const bool is_constant =
      r.job.hold.kind == config::distribution::shape::constant && r.job.operations.empty();
  const double hold_ns = is_constant ? static_cast<double>(r.job.hold.first.count())
                                     : r.totals[series::hold].mean_ns();
  const std::uint64_t holds = r.job.burst / (r.job.key_count() * r.holders);
  const double arrivals_ns =
      r.job.rate ? 1e9 * static_cast<double>(r.job.burst) / r.job.rate->per_second() : 0;
  const auto wait_ns = static_cast<double>(r.job.longest_wait().count());
  if (static_cast<double>(holds) * hold_ns <= wait_ns + arrivals_ns) return std::nullopt;
  if (auto both = wait_analysis(r).key_and_pool()) return both;
  return key_cause(msg<"bottleneck_burst">(holds, arg::ns(hold_ns), arg::ns(wait_ns)));
}

// While none of the run's threads is running or ready to run, more cores would change nothing.
bool is_limited_by_cores(const result& r) {
  const double runnable = r.self.sharing.run_cores + r.self.run_queue_cores.value_or(1);
  return has_finding(r.verdict.reasons, finding_type::starved) &&
         (is_most(runnable, 1) || fails_without_overload(r));
}

cause starved_machine(const result& r) {
  const message why = fails_without_overload(r)
                          ? msg<"bottleneck_starved_failing">(arg::share(share_not_granted(r)))
                          : msg<"bottleneck_starved">();
  return {cause_kind::load_generator, why, resource::host};
}

}  // namespace lockmark::run
