#include "harness/result/bottleneck.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "harness/base/lists.hpp"
#include "harness/config/operations.hpp"
#include "harness/result/deadlocks.hpp"
#include "harness/result/failure_causes.hpp"
#include "harness/result/phrases.hpp"
#include "harness/result/result.hpp"
#include "harness/result/wait_analysis.hpp"

namespace lockmark::run {
namespace {

constexpr double notable_wait_share = 0.25;
constexpr double full_key_share = 0.9;
constexpr double saturated_fsync_share = 0.7;

std::optional<double> busiest_server_share(const result& r, std::string_view counter) {
  std::optional<double> share;
  for (const auto& [name, busy_us] : r.server) {
    if (!name.starts_with(counter) || r.server_counted_s <= 0) continue;
    share = std::max(share.value_or(0),
                     std::min(1.0, static_cast<double>(busy_us) / 1e6 / r.server_counted_s));
  }
  return share;
}

double total_ns(const result& r, series s) {
  return static_cast<double>(r.totals[s].sum_ns());
}

bool lacks_clients(const result& r) {
  return r.verdict.saturated && r.self.least_clients > static_cast<double>(r.job.clients_in_all());
}

bottleneck too_few_clients(const result& r) {
  return {.kind = "clients",
          .advice = {"bottleneck_clients", {fmt::format("{}", r.job.clients_in_all())}}};
}

bool calls_slow_each_other(const wait_analysis& waits) {
  constexpr double tolerated_ratio = 1.5;
  constexpr double tolerated_ns = 2e5;
  const std::optional<double> lone_ns = waits.lone_acquire_ns();
  return lone_ns && waits.loaded_acquire_ns() > (tolerated_ratio * *lone_ns) + tolerated_ns;
}

// The clients cannot deliver the rate. More of them may still find that the lock cannot take it.
bottleneck too_few_for_rate(const result& r, const wait_analysis& waits) {
  const double lone_ns = waits.lone_acquire_ns().value_or(0);
  if (!calls_slow_each_other(waits) || lone_ns < static_cast<double>(slow_call.count())) {
    return too_few_clients(r);
  }
  return {"clients",
          {"bottleneck_clients_slow_down",
           {rough_time(waits.loaded_acquire_ns()), rough_time(lone_ns)}}};
}

bool generator_is_busy(const result& r) {
  return std::ranges::any_of(r.verdict.reasons, [](const message& m) {
    return m.id.starts_with("busy_") || m.id == "throttled" || m.id == "near_floor" ||
           m.id == "too_few_begun";
  });
}

std::optional<bottleneck> saturated_resource(const result& r, const wait_analysis& waits) {
  if (const double cpu = server_cpu_share(r).value_or(0); cpu >= saturated_cpu_share) {
    return bottleneck{"server", {"bottleneck_server_cpu", {whole_percent(cpu)}}};
  }
  if (generator_is_busy(r)) return bottleneck{"load_generator", {"bottleneck_generator", {}}};
  if (waits.pool_share() >= notable_wait_share) {
    const std::string size = fmt::to_string(r.job.connections.pool_size);
    return bottleneck{"pool", {"bottleneck_pool", {whole_percent(waits.pool_share()), size}}};
  }
  if (const double disk = server_fsync_share(r).value_or(0); disk >= saturated_fsync_share) {
    return bottleneck{"server", {"bottleneck_server_disk", {whole_percent(disk)}}};
  }
  return std::nullopt;
}

// A client that has waited since the warm-up has no attempt in the profile.
std::size_t unserved_clients(const result& r) {
  constexpr std::uint64_t fewest_grants_each = 10;
  if (r.job.arrives_by_rate() || r.found.grants < fewest_grants_each * r.job.clients_in_all())
    return 0;
  return static_cast<std::size_t>(std::ranges::count(r.found.grants_by_client, 0U));
}

// More clients add throughput only if the present ones do not slow each other down.
bool has_room_for_clients(const result& r, const wait_analysis& waits) {
  constexpr double negligible_share = 0.1;
  constexpr double idle_cpu_share = 0.5;
  if (r.job.clients_in_all() == 1 || waits.call_share() < negligible_share) return true;
  const double calls_in_progress =
      waits.call_share() * waits.busy_ns() / static_cast<double>(r.window_ns);
  if (calls_in_progress < 1) return true;
  if (waits.lone_acquire_ns() && !calls_slow_each_other(waits)) return true;
  // The CPU use of an external client is unknown.
  return !r.client && server_cpu_share(r).value_or(1) < idle_cpu_share;
}

double share_not_granted(const result& r) {
  const tally& n = r.totals.counts;
  return static_cast<double>(n.not_granted() - n[counter::in_flight_at_end]) /
         static_cast<double>(n.attempts());
}

// An overloaded lock drops attempts, which needs no other explanation.
bool fails_without_overload(const result& r) {
  constexpr double tolerated_share = 0.01;
  return share_not_granted(r) >= tolerated_share && !r.verdict.saturated;
}

bottleneck without_saturation(const result& r, const wait_analysis& waits) {
  const bool has_kept_up = r.job.arrives_by_rate() && !r.verdict.saturated;
  if (fails_without_overload(r)) {
    return {.kind = has_kept_up ? "none" : "unknown",
            .advice = {"bottleneck_not_granted", {whole_percent(share_not_granted(r))}}};
  }
  if (has_kept_up) {
    const bool can_be_searched = !r.job.has_steps() && r.job.operations.empty() && r.job.burst == 0;
    return {.kind = "none",
            .advice = {can_be_searched ? "bottleneck_none" : "bottleneck_kept_up", {}}};
  }
  if (const std::size_t unserved = unserved_clients(r); unserved > 0) {
    return {"unknown", {"bottleneck_unserved", {fmt::to_string(unserved)}}};
  }
  if (has_room_for_clients(r, waits)) return too_few_clients(r);
  if (!r.client && !server_cpu_share(r)) {
    return {.kind = "server", .advice = {"bottleneck_server", {whole_percent(waits.call_share())}}};
  }
  const std::optional<double> lone_ns = waits.lone_acquire_ns();
  if (!lone_ns) return {.kind = "unknown", .advice = {"bottleneck_unknown", {}}};
  return {.kind = "unknown",
          .advice = {"bottleneck_slower_under_load",
                     {rough_time(waits.loaded_acquire_ns()), rough_time(*lone_ns)}}};
}

// The share of the time in which all permits of all keys were in use. 0 if more clients bring more
// keys, or if holders need not wait for each other.
double key_utilization(const result& r) {
  const stats::histogram& holds = r.totals[series::hold];
  const bool excludes =
      r.holders > 0 && r.job.read_share == 0 && !r.lock_has.has(feature::optimistic);
  if (holds.empty() || !excludes || r.job.has_private_keys()) return 0;
  const auto keys = static_cast<double>(r.job.key_count());
  return std::min(1.0, r.tps() * config::mean_keys_per_attempt(r.job) * holds.mean_ns() / 1e9 /
                           (keys * r.holders));
}

// Slow calls on a contended key delay all its waiters.
bottleneck contended_keys(const wait_analysis& waits) {
  std::optional<bottleneck> slow = waits.slow_call();
  if (!slow) return waits.hot_key();
  slow->advice = {
      "bottleneck_slow_on_hot_key",
      {whole_percent(waits.key_share()), rough_time(waits.lone_acquire_ns().value_or(0)),
       rough_time(waits.lone_release_ns().value_or(0))}};
  return *slow;
}

// An attempt that a later key turns away loses its earlier ones, so faster retries would not help.
std::optional<bottleneck> refused_further_keys(const result& r) {
  const std::uint64_t refused = r.totals.counts[counter::refused_busy];
  if (r.found.waits.further_keys <= 0 || r.found.waits.contended <= 0 ||
      10 * refused < r.attempts())
    return std::nullopt;
  const double share = static_cast<double>(refused) / static_cast<double>(r.attempts());
  return bottleneck{"hot_key", {"bottleneck_gave_up", {whole_percent(share)}}};
}

std::optional<bottleneck> unindexed_rows(const result& r) {
  if (found_in(r.job.options, "indexed") != "false" || r.client || r.job.key_count() == 1)
    return std::nullopt;
  if (total_ns(r, series::service) < 2 * (total_ns(r, series::hold) + total_ns(r, series::release)))
    return std::nullopt;
  return bottleneck{"hot_key", {"bottleneck_unindexed", {}}};
}

// Failures and hidden resources come first, because they look like contention for keys.
bottleneck choose_bottleneck(const result& r, const wait_analysis& waits) {
  if (auto found = find_starved_holders(r)) return *found;
  if (auto found = find_deadlocks(r, waits.busy_ns())) return *found;
  // A burst has no steady state from which a fault's effect could be told apart.
  if (r.job.burst > 0 && !r.faults.empty()) return {"unknown", {"bottleneck_burst_with_fault", {}}};
  if (auto found = find_leak(r)) return *found;
  if (auto found = find_outage(r, waits.busy_ns())) return *found;
  if (auto found = find_logged_errors(r)) return *found;
  if (auto found = refused_further_keys(r)) return *found;
  if (auto found = unindexed_rows(r)) return *found;
  if (auto found = waits.hidden_pool()) return *found;
  const bool keys_are_full = key_utilization(r) >= full_key_share;
  if (lacks_clients(r) && !keys_are_full) return too_few_for_rate(r, waits);
  if (auto found = waits.late_wake_up()) return *found;
  if (waits.key_share() >= notable_wait_share) return contended_keys(waits);
  if (keys_are_full)
    return {"hot_key", {"bottleneck_full_keys", {whole_percent(key_utilization(r))}}};
  if (auto found = saturated_resource(r, waits)) return *found;
  if (auto found = waits.slow_call()) return *found;
  return without_saturation(r, waits);
}

// Threads that wait for a core look like a slow server, and they keep keys and connections longer.
bool starvation_explains(const result& r, const bottleneck& found) {
  constexpr double longest_wait_for_core_ns = 2e7;
  if (std::ranges::count(r.verdict.reasons, "starved", &message::id) == 0) return false;
  // The job's own hold time and network delay are the same on any machine.
  const bool mostly_holds = total_ns(r, series::hold) > 2 * total_ns(r, series::release);
  if (found.kind == "hot_key") return !mostly_holds;
  if (found.kind == "clients") return !mostly_holds && !r.job.arrives_by_rate();
  if (found.advice.id == "bottleneck_pool") return r.job.rtt == duration{} && !mostly_holds;
  if (found.advice.id == "bottleneck_late_wake") {
    return r.found.waits.handoff_ns < longest_wait_for_core_ns * r.found.waits.handoffs;
  }
  if (found.advice.id == "bottleneck_stall") {
    return !has_harmful_faults(r.job) && r.totals.counts.not_granted() == 0 &&
           r.totals.errors.total() == 0;
  }
  return found.kind == "server" || found.advice.id == "bottleneck_unknown" ||
         found.advice.id == "bottleneck_slower_under_load";
}

bottleneck starved_machine(const result& r) {
  if (!fails_without_overload(r)) return {"load_generator", {"bottleneck_starved", {}}};
  return {"load_generator", {"bottleneck_starved_failing", {whole_percent(share_not_granted(r))}}};
}

}  // namespace

std::string_view bottleneck::resource() const {
  if (kind == "hang") return "outage";
  constexpr std::array others{"slow_acquire", "slow_release", "late_wake", "hidden_pool",
                              "deadlock",     "errors",       "unknown"};
  if (std::ranges::count(others, kind) == 0) return kind;
  if (key_wait_share >= notable_wait_share) return "hot_key";
  return kind.starts_with("slow_") ? "clients" : "server";
}

std::optional<double> server_cpu_share(const result& r) {
  return busiest_server_share(r, "cpu_us.");
}

std::optional<double> server_fsync_share(const result& r) {
  return busiest_server_share(r, "fsync_us.");
}

std::optional<bottleneck> find_bottleneck(const result& r) {
  if (r.window_ns <= 0) return std::nullopt;
  if (auto hang = find_hang(r)) return hang;
  if (r.job.is_standby()) return std::nullopt;
  if (r.totals.counts.answered() == 0) {
    // The clients may have spent the whole window on the backlog of the warm-up.
    if (r.grants_in_all > 0 && lacks_clients(r)) return too_few_clients(r);
    return find_deadlocks(r, 0);
  }
  const wait_analysis waits(r);
  bottleneck found = choose_bottleneck(r, waits);
  if (starvation_explains(r, found)) found = starved_machine(r);
  found.key_wait_share = waits.key_share();
  found.pool_wait_share = waits.pool_share();
  return found;
}

}  // namespace lockmark::run
