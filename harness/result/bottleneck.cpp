#include "harness/result/bottleneck.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "harness/result/result.hpp"

namespace lockmark::run {
namespace {

constexpr double notable_wait_share = 0.25;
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

std::string whole_percent(double share) {
  return fmt::format("{:.0f}", 100 * share);
}

double total_ns(const result& r, series s) {
  return static_cast<double>(r.totals[s].sum_ns());
}

// The time that contended attempts waited longer than they would have on a free key.
double key_wait_ns(const result& r) {
  constexpr std::int64_t enough_attempts = 20;
  const contention& c = r.found.contention;
  const stats::histogram& release = r.totals[series::release];
  double free_ns = release.empty() ? 0 : release.mean_ns();
  if (c.uncontended >= enough_attempts)
    free_ns = c.uncontended_wait_ns / static_cast<double>(c.uncontended);
  return std::max(0.0, c.contended_wait_ns - (free_ns * static_cast<double>(c.contended)));
}

message hot_key_advice(const result& r, double share) {
  const contention& c = r.found.contention;
  if (c.hot_key_lead_ns < c.contended_wait_ns / 10)
    return {"bottleneck_hot_keys", {whole_percent(share)}};
  std::string name = fmt::format("k{}", c.hot_key);
  if (r.trace) {
    const auto traced = std::ranges::find(r.trace->hottest, c.hot_key, &trace::hot_key::number);
    if (traced != r.trace->hottest.end()) name = traced->name;
  }
  return {"bottleneck_hot_key", {whole_percent(share), name}};
}

// Waiting for a server that does not answer looks like waiting for a key, so this comes first.
std::optional<message> find_outage(const result& r, double busy_ns) {
  constexpr double shortest_outage_ns = 2e8;
  constexpr double gaps_per_outage = 20;
  const tally& n = r.totals.counts;
  const std::uint64_t failed =
      n[counter::unavailable] + n[counter::doubt_deadline] + n[counter::doubt_lost];
  const double failed_ns = static_cast<double>(failed) * static_cast<double>(r.job.wait.count());
  const auto gap_ns = static_cast<double>(r.found.longest_gap_ns);
  const std::string gap_s = fmt::format("{:.1f}", gap_ns / 1e9);
  const double stall_ns = gap_ns - static_cast<double>(r.totals[series::hold].max_ns());
  const bool is_long = stall_ns >= shortest_outage_ns;
  const bool was_lost = r.how == ending::server_lost;
  if (is_long && (was_lost || (failed > 0 && failed_ns >= notable_wait_share * busy_ns))) {
    return message{r.client ? "bottleneck_no_return" : "bottleneck_no_reply", {gap_s}};
  }
  const double usual_gap_ns = (static_cast<double>(r.window_ns) - gap_ns) /
                              std::max(1.0, static_cast<double>(n[counter::granted]));
  const bool was_wanted =
      n.not_granted() > 0 || 2 * static_cast<double>(r.totals[series::service].max_ns()) > stall_ns;
  if (!is_long || !was_wanted || stall_ns < gaps_per_outage * usual_gap_ns) return std::nullopt;
  // In an open loop, the attempts in the backlog wait as well.
  const double waiting = r.job.arrives_by_rate() ? r.self.offered_per_s * stall_ns / 2e9
                                                 : static_cast<double>(r.job.clients_in_all());
  const double all_ns = busy_ns + total_ns(r, series::queue_lag);
  if (waiting * stall_ns < notable_wait_share * all_ns) return std::nullopt;
  return message{"bottleneck_stall", {gap_s}};
}

bool lacks_clients(const result& r) {
  return r.verdict.saturated && r.self.least_clients > static_cast<double>(r.job.clients_in_all());
}

bottleneck too_few_clients(const result& r) {
  return {.kind = "clients",
          .advice = {"bottleneck_clients", {fmt::format("{}", r.job.clients_in_all())}}};
}

bool generator_is_busy(const result& r) {
  return std::ranges::any_of(r.verdict.reasons, [](const message& m) {
    return m.id.starts_with("busy_") || m.id == "throttled" || m.id == "near_floor" ||
           m.id == "too_few_begun";
  });
}

// An open loop without a backlog has kept up only if its attempts also got the lock.
message advice_without_backlog(const result& r) {
  constexpr double tolerated_share = 0.01;
  const tally& n = r.totals.counts;
  const double share = static_cast<double>(n.not_granted() - n[counter::in_flight_at_end]) /
                       static_cast<double>(n.attempts());
  if (share < tolerated_share) return {"bottleneck_none", {}};
  return {"bottleneck_not_granted", {whole_percent(share)}};
}

// No resource is known to be saturated. The clients are the limit unless several of them at a time
// spend most of their time waiting for a server whose CPU use is unknown.
bottleneck without_saturation(const result& r) {
  if (r.job.arrives_by_rate() && !r.verdict.saturated)
    return {.kind = "none", .advice = advice_without_backlog(r)};
  const double waiting = (total_ns(r, series::service) + total_ns(r, series::release)) /
                         static_cast<double>(r.window_ns);
  const double share = std::min(1.0, waiting / static_cast<double>(r.job.clients_in_all()));
  if (server_cpu_share(r) || waiting < 2 || share < 0.5) return too_few_clients(r);
  return {.kind = "server", .advice = {"bottleneck_server", {whole_percent(share)}}};
}

bottleneck choose_bottleneck(const result& r, double key_share, double pool_share) {
  if (lacks_clients(r)) return too_few_clients(r);
  if (key_share >= notable_wait_share)
    return {.kind = "hot_key", .advice = hot_key_advice(r, key_share)};
  if (const double cpu = server_cpu_share(r).value_or(0); cpu >= saturated_cpu_share) {
    return {.kind = "server", .advice = {"bottleneck_server_cpu", {whole_percent(cpu)}}};
  }
  if (generator_is_busy(r))
    return {.kind = "load_generator", .advice = {"bottleneck_generator", {}}};
  if (pool_share >= notable_wait_share) {
    return {
        .kind = "pool",
        .advice = {"bottleneck_pool",
                   {whole_percent(pool_share), fmt::format("{}", r.job.connections.pool_size)}}};
  }
  if (const double disk = server_fsync_share(r).value_or(0); disk >= saturated_fsync_share) {
    return {.kind = "server", .advice = {"bottleneck_server_disk", {whole_percent(disk)}}};
  }
  return without_saturation(r);
}

// Threads that wait for a core look like a slow server, and they keep keys and connections longer.
bool starvation_explains(const result& r, const bottleneck& found) {
  if (std::ranges::count(r.verdict.reasons, "starved", &message::id) == 0) return false;
  // The job's own hold time and network delay are the same on any machine.
  const bool mostly_holds = total_ns(r, series::hold) > 2 * total_ns(r, series::release);
  if (found.kind == "hot_key") return !mostly_holds;
  if (found.kind == "clients") return !mostly_holds && !r.job.arrives_by_rate();
  if (found.kind == "pool") return r.job.rtt == duration{};
  if (found.advice.id == "bottleneck_stall") {
    return r.job.faults.empty() && r.totals.counts.not_granted() == 0 &&
           r.totals.errors.total() == 0;
  }
  return found.kind == "server";
}

}  // namespace

std::optional<double> server_cpu_share(const result& r) {
  return busiest_server_share(r, "cpu_us.");
}

std::optional<double> server_fsync_share(const result& r) {
  return busiest_server_share(r, "fsync_us.");
}

std::optional<bottleneck> find_bottleneck(const result& r) {
  if (r.window_ns <= 0) return std::nullopt;
  if (r.totals.counts.answered() == 0) {
    // The clients may have spent the whole window on the backlog of the warm-up.
    if (r.grants_in_all > 0 && lacks_clients(r)) return too_few_clients(r);
    return std::nullopt;
  }
  const contention& c = r.found.contention;
  const double waits_ns =
      std::max(c.contended_wait_ns + c.uncontended_wait_ns, total_ns(r, series::service));
  const double busy_ns =
      std::max(1.0, waits_ns + total_ns(r, series::hold) + total_ns(r, series::release));
  const double key_share = key_wait_ns(r) / busy_ns;
  const double pool_share = std::min(1.0, total_ns(r, series::pool_wait) / busy_ns);
  const std::optional<message> outage = find_outage(r, busy_ns);
  bottleneck found = outage ? bottleneck{.kind = "outage", .advice = *outage}
                            : choose_bottleneck(r, key_share, pool_share);
  if (starvation_explains(r, found)) {
    found = {.kind = "load_generator", .advice = {"bottleneck_starved", {}}};
  }
  found.key_wait_share = key_share;
  found.pool_wait_share = pool_share;
  return found;
}

}  // namespace lockmark::run
