#include "studies/table/peak_search.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>

#include "drivers/backends.hpp"
#include "harness/analysis/cause.hpp"
#include "harness/base/invariant.hpp"
#include "harness/base/messages/catalog_comparison.hpp"
#include "harness/base/strings.hpp"
#include "harness/measure/host/validity.hpp"
#include "runner/jobs/catalogue.hpp"
#include "studies/table/rows/findings.hpp"

namespace lockmark::cli {
namespace {

using report::peak_trial;

constexpr std::uint64_t client_factor = 4;
// A smaller gain in TPS means that the curve is level.
constexpr double notable_gain = 1.05;
// More clients cost latency, so the fewest ones win that reach this share of the most TPS.
constexpr double share_of_best = 0.98;
// Clients move in waves, so a window can hold one cycle of each more or less than its share.
constexpr std::uint64_t cycles_per_client_in_trial = 8;
constexpr std::uint64_t cycles_per_client = 16;
constexpr duration longest_trial = std::chrono::milliseconds{600};
constexpr duration least_trial_warmup = std::chrono::milliseconds{40};
// A load thread that is busy for this share of the server's idle time may be why it was idle.
constexpr double busy_thread_share = 0.5;

double usable_tps(const peak_trial& t) {
  return t.is_usable ? t.tps.value.value_or(0) : 0;
}

// The most TPS that twice the clients of trial `i` can give, if each doubling gains less than the
// previous one. The slopes on both sides of the gap then bound it.
double most_tps_after(peak_trials trials, std::size_t i) {
  const auto extended = [&](std::size_t to, std::size_t from, double otherwise) {
    if (from >= trials.size() || usable_tps(trials[from]) * usable_tps(trials[to]) == 0)
      return otherwise;
    return usable_tps(trials[to]) * std::sqrt(usable_tps(trials[to]) / usable_tps(trials[from]));
  };
  const double doubled = 2 * usable_tps(trials[i]);
  return std::min(
      {doubled, i == 0 ? doubled : extended(i, i - 1, doubled), extended(i + 1, i + 2, doubled)});
}

// The middle of the most promising gap, unless a middle has been tried.
std::optional<std::uint64_t> clients_in_gap(peak_trials trials, double best_tps) {
  std::optional<std::uint64_t> middle;
  double promised = notable_gain * best_tps;
  for (std::size_t i = 0; i + 1 < trials.size(); ++i) {
    if (trials[i + 1].clients < client_factor * trials[i].clients) return std::nullopt;
    if (most_tps_after(trials, i) <= promised) continue;
    promised = most_tps_after(trials, i);
    middle = 2 * trials[i].clients;
  }
  return middle;
}

// Whether two trials show that more clients add nothing. A trial in which attempts fail shows too
// little, because a server may limit its clients without being busy.
bool levels_off(peak_trials trials) {
  std::vector<double> tps;
  for (const peak_trial& t : trials) {
    if (t.is_usable) tps.push_back(usable_tps(t));
  }
  return tps.size() > 1 &&
         tps.back() <= notable_gain * *std::max_element(tps.begin(), tps.end() - 1);
}

}  // namespace

peak_trial trial_of(const report::row& run) {
  return {run.clients, run.run, run["tps"], run["p50"],
          (run.valid || run.only_noise) && !run.failed() && !report::often_fails(run)};
}

bool is_searchable(const config::job& job) {
  return !job.arrives_by_rate() && job.faults.empty() &&
         job.clients_in_all() == first_peak_clients && job.instances <= fewest_peak_clients;
}

std::uint64_t most_clients_for(const config::job& job, bool is_local) {
  const connection_mode& mode = job.connections;
  const bool shares = mode.is_shared() || (mode == connection_mode{} &&
                                           backends::of<&backend::shares_connection>(job.lock));
  const bool is_pooled = mode.is_pool() && mode.pool_size <= job.clients;
  const bool has_all_connections = shares || is_pooled;
  // Without a pool, each client has its own connection to the rows.
  const bool has_local_rows =
      job.resource_target.empty() ? is_local : job.resource_target.starts_with("local:");
  if (job.writes() && !has_local_rows && !is_pooled) return first_peak_clients;
  const bool is_built_in = backend_of(job.lock) != "exec";
  return is_local || (is_built_in && has_all_connections && job.work == work_pool::none)
             ? most_peak_clients
             : first_peak_clients;
}

std::optional<std::uint64_t> next_trial(peak_trials trials, std::uint64_t most_clients,
                                        bool fewer_first) {
  if (trials.empty()) return first_peak_clients;
  if (trials.size() == 1 && fewer_first && trials[0].clients == first_peak_clients)
    return first_peak_clients / client_factor;
  invariant(std::ranges::is_sorted(trials, {}, &peak_trial::clients), "trials are in order");
  const auto best = std::ranges::max_element(trials, {}, usable_tps);
  const bool is_first = best == trials.begin();
  const bool is_last = best + 1 == trials.end();
  const double tps = usable_tps(*best);
  const double below = is_first ? 0 : usable_tps(*(best - 1));
  const double above = is_last ? 0 : usable_tps(*(best + 1));
  // The first trial always gets both neighbors, because a flat step may span a hill.
  const double needed = best->clients == first_peak_clients ? 0 : notable_gain;
  if (is_last && tps > needed * below && best->clients * client_factor <= most_clients) {
    return best->clients * client_factor;
  }
  if (is_first && tps >= needed * above && best->clients > fewest_peak_clients) {
    return best->clients / client_factor;
  }
  return clients_in_gap(trials, tps);
}

std::uint64_t best_clients(peak_trials trials) {
  double most_tps = 0;
  for (const peak_trial& t : trials) most_tps = std::max(most_tps, usable_tps(t));
  if (most_tps == 0) {
    std::uint64_t made = first_peak_clients;
    for (const peak_trial& t : trials) made = t.run.empty() ? made : t.clients;
    return made;
  }
  const auto is_near_best = [&](const peak_trial& t) {
    return usable_tps(t) >= share_of_best * most_tps;
  };
  return std::ranges::find_if(trials, is_near_best)->clients;
}

std::vector<std::string> peak_settings(const config::job& usual, std::uint64_t clients,
                                       bool is_trial) {
  const std::uint64_t samples = is_trial
                                    ? cycles_per_client_in_trial * clients
                                    : std::max(usual.stop_samples, cycles_per_client * clients);
  std::vector<std::string> set{fmt::format("load.clients={}", clients / usual.instances),
                               fmt::format("stop.samples={}", samples)};
  if (!is_trial) return set;
  // Trials only have to rank the numbers of clients.
  const duration length = std::min<duration>(usual.stop_duration * 3 / 5, longest_trial);
  const duration warmup = std::max(usual.warmup / 4, std::min(usual.warmup, least_trial_warmup));
  set.insert(set.end(), {"stop.duration=" + config::print_duration(length), "floor=0s",
                         "warmup=" + config::print_duration(warmup)});
  return set;
}

std::optional<message> doubt_about_peak(const report::row& peak,
                                        const report::utilization& beyond) {
  const report::utilization& busy = peak.busy;
  if (!levels_off(peak.trials))
    return msg<"peak_still_rising">(peak.clients,
                                    peak.connections == "shared" ? " --connections shared" : "");
  if (std::max(busy.server_cpu, busy.server_thread) >= run::saturated_cpu_share ||
      busy.server_disk >= run::saturated_fsync_share)
    return std::nullopt;
  if (peak.is_external()) return msg<"peak_external_client">();
  if (busy.load_thread > busy_thread_share * (1 - busy.server_cpu))
    return msg<"peak_load_thread">(arg::share(busy.load_thread));
  if (busy.scarce_cores > 1 - run::saturated_cpu_share)
    return msg<"peak_scarce_cores">(arg::share(busy.scarce_cores));
  if (busy.server_core_wait > 1 - run::saturated_cpu_share)
    return msg<"peak_server_lacked_core">(arg::share(busy.server_core_wait));
  if (busy.machine_cpu >= run::full_machine_share)
    return msg<"peak_machine_cpu">(arg::share(busy.machine_cpu));
  const double queued = std::max(busy.client_queues, beyond.client_queues);
  if (queued > run::notable_queue_share) return msg<"peak_client_queues">(arg::share(queued));
  return std::nullopt;
}

}  // namespace lockmark::cli
