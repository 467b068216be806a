#include "studies/what_if/reliefs.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>

#include "harness/engine/run/demand.hpp"
#include "harness/job/key_load.hpp"
#include "harness/job/operations.hpp"

namespace lockmark::what_if {
namespace {

using namespace std::chrono_literals;

// Each relief is large enough to show in a short run, and small enough to be a real option.
constexpr std::uint64_t growth = 2;  // of the clients and the pool
constexpr double key_growth = 8;     // the hottest key keeps this part of its attempts
constexpr std::int64_t retry_speedup = 10;
constexpr duration shortest_retry = 1ms;
// An open loop gets the clients that its rate needs, within these limits.
constexpr std::uint64_t most_client_growth = 16;
constexpr std::uint64_t most_clients = 10'000;
// Some locks need a row for each key, which takes time to create.
constexpr std::uint64_t most_new_keys = 100'000;

std::string key_of(const config::operation& o, std::string_view key) {
  return o.name.empty() ? std::string(key) : fmt::format("operations.{}.{}", o.name, key);
}

std::optional<relief> more_clients(const config::job& job, const run::result& r) {
  std::uint64_t all = growth * job.clients_in_all();
  if (job.arrives_by_rate()) {
    if (!r.self.clients_all_busy) return std::nullopt;
    const std::uint64_t needed =
        run::clients_with_headroom(r.self.least_clients) + r.self.clients_for_waiters;
    all = std::clamp(needed, all, most_client_growth * job.clients_in_all());
  }
  const std::uint64_t each = (std::min(all, most_clients) + job.instances - 1) / job.instances;
  if (each <= job.clients) return std::nullopt;
  return relief{"clients",
                fmt::format("more clients ({})", each * job.instances),
                {fmt::format("load.clients={}", each)}};
}

std::optional<relief> larger_pool(const config::job& job, const run::result&) {
  const std::uint64_t users = (job.work == work_pool::same ? 2 : 1) * job.clients;
  if (!job.connections.is_pool() || job.connections.pool_size >= users) return std::nullopt;
  const std::uint64_t size = growth * job.connections.pool_size;
  return relief{
      "pool", fmt::format("a pool of {}", size), {fmt::format("connections=pool({})", size)}};
}

// A skewed choice stays hot however many keys it gets, so the keys are also used evenly.
std::optional<relief> more_keys(const config::job& job, const run::result& r) {
  const bool has_met = r.found.waits.contended > 0 || r.lock_has.has(feature::optimistic);
  if (!has_met || !job.trace_file.empty()) return std::nullopt;
  relief found{"keys", "", {}};
  std::uint64_t most = 0;
  bool was_skewed = false;
  for (const config::operation& o : config::operations_of(job)) {
    if (o.keys.is_private()) continue;
    const double hottest = config::share_of_key(o.keys, 0);
    const auto spread = static_cast<std::uint64_t>(std::min<double>(
        most_new_keys, std::round(key_growth / std::max(hottest, 1.0 / most_new_keys))));
    const std::uint64_t keys = std::max(spread, o.keys.keys);
    const bool is_skewed = hottest * static_cast<double>(o.keys.keys) > 1 + run::negligible_share;
    if (keys == o.keys.keys && !is_skewed) continue;
    found.settings.push_back(fmt::format("{}=uniform({})", key_of(o, "keys"), keys));
    most = std::max(most, keys);
    was_skewed = was_skewed || is_skewed;
  }
  if (found.settings.empty()) return std::nullopt;
  found.name = fmt::format("{} keys ({})", was_skewed ? "evenly used" : "more", most);
  return found;
}

std::optional<relief> half_the_hold(const config::job& job, const run::result& r) {
  if (r.trace && r.trace->mean_hold) return std::nullopt;
  relief found{"hold", "half the hold", {}};
  for (config::operation o : config::operations_of(job)) {
    if (o.hold.always_zero()) continue;
    o.hold.first /= 2;
    o.hold.second /= 2;
    found.settings.push_back(key_of(o, "hold") + "=" + config::print_distribution(o.hold));
  }
  return found.settings.empty() ? std::nullopt : std::optional(found);
}

std::optional<relief> faster_retry(const config::job& job, const run::result& r) {
  const auto faster = [](duration pause) {
    return std::min(pause, std::max(shortest_retry, pause / retry_speedup));
  };
  const config::retry_policy retry{job.retry.kind, faster(job.retry.least),
                                   faster(job.retry.greatest)};
  const double first_tries = static_cast<double>(r.attempts()) * config::mean_keys_per_attempt(job);
  const bool has_retried = static_cast<double>(r.totals.counts[run::counter::tries]) >
                           (1 + run::tail_share) * first_tries;
  if (retry == job.retry || !has_retried) return std::nullopt;
  return relief{"retry", "a faster retry", {"retry=" + config::print_retry_policy(retry)}};
}

std::optional<relief> no_round_trip(const config::job& job, const run::result&) {
  if (job.rtt == duration{}) return std::nullopt;
  return relief{"rtt", "no added round trip", {"rtt_jitter=0s", "rtt=0s"}};
}

}  // namespace

config::job steady_job(config::job job) {
  job.faults.clear();
  job.sizes_clients = false;
  job.floor = {};
  if (job.stages.empty()) return job;
  if (job.ramps_clients()) {
    job.clients = (config::stages_of(job).most_clients() + job.instances - 1) / job.instances;
  } else {
    const double sessions_per_s = run::arrival_load_of(job, 1).attempts_per_s /
                                  static_cast<double>(std::max<std::uint64_t>(1, job.cycles));
    config::apply_set(job, fmt::format("load.rate={:.0f}/m", std::ceil(60 * sessions_per_s)));
  }
  job.stages.clear();
  return job;
}

std::vector<relief> reliefs_for(const config::job& steady, const run::result& r) {
  std::vector<relief> all;
  for (const auto& find :
       {more_clients, larger_pool, more_keys, half_the_hold, faster_retry, no_round_trip}) {
    if (std::optional<relief> found = find(steady, r)) all.push_back(std::move(*found));
  }
  return all;
}

duration shortest_length(const config::job& steady) {
  constexpr double fewest_cycles = 10;
  const double cycle_s = run::arrival_load_of(steady, 1).hold_s + (2 * to_seconds(steady.rtt));
  return std::max<duration>(1s, duration{std::llround(1e9 * fewest_cycles * cycle_s)});
}

config::job shortened(config::job steady, duration length) {
  constexpr int warmups_per_length = 5;
  if (steady.burst > 0) return steady;
  steady.warmup = length / warmups_per_length;
  if (!steady.trace_file.empty()) {
    const auto replayed = std::chrono::duration_cast<duration>(length * steady.trace_speed);
    const duration end = steady.trace_from + replayed;
    steady.trace_to = steady.trace_to == duration{} ? end : std::min(steady.trace_to, end);
    steady.warmup = {};
    return steady;
  }
  steady.stop_samples = steady.stop_owner_changes = 0;
  steady.stop_duration = steady.stop_at_most = length;
  return steady;
}

}  // namespace lockmark::what_if
