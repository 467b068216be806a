#include "runner/execution/client_sizing.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <bit>
#include <cmath>
#include <cstdlib>

#include "harness/engine/run/demand.hpp"
#include "harness/output/text/text.hpp"
#include "runner/execution/traces.hpp"

namespace lockmark::cli {
namespace {

// If the clients suffice for a lock this slow, its latency is not measured.
constexpr std::chrono::milliseconds slow_lock_latency{50};
constexpr std::uint64_t fewest_raised_clients = 16;
constexpr std::uint64_t most_raised_clients = 10'000;
// Clients that only wait for busy keys are not worth more connections or threads than this.
constexpr std::uint64_t most_connected_waiters = 256;

config::job latency_job(const config::job& of) {
  config::job job = of;
  job.loop = config::loop_kind::closed;
  job.instances = job.clients = 1;
  job.threads = job.participants = job.cycles = job.stop_owner_changes = 0;
  job.rate.reset();
  job.stages.clear();
  job.trace_file.clear();
  job.operations.clear();
  job.burst = job.stock = 0;
  job.keys_per_attempt = 1;
  job.faults.clear();
  job.keys = {.kind = config::key_choice::shape::own};
  job.hold = job.think = {};
  job.guard = config::guard_kind::none;
  job.warmup = job.floor = job.stop_duration = {};
  job.stop_samples = 30;
  job.stop_at_most = std::chrono::seconds{2};
  return job;
}

// The median time of an acquire and a release, or zero if the run failed. The main run then reports
// the failure.
duration measure_idle_latency(const catalogue& known, resolved_target& where,
                              const run_request& of) {
  run_request request;
  request.job = latency_job(of.job);
  request.from = of.from;
  request.host = of.host;
  request.probes = of.probes;
  request.resource = of.resource;
  const std::optional<run::result> r = execute_unsaved(known, where, std::move(request));
  if (!r) return {};
  const auto median = [&](run::series s) { return duration{r->totals[s].value_at_quantile(0.5)}; };
  if (const auto& whole = r->totals.writes.operation)
    return duration{whole->value_at_quantile(0.5)};
  return median(run::series::service) + median(run::series::release) + median(run::series::pipe);
}

// Latency grows under load. Rounding gives repeated runs the same number of clients.
duration latency_under_load(duration idle) {
  const auto ms = std::chrono::ceil<std::chrono::milliseconds>(2 * idle).count();
  return std::chrono::milliseconds{std::bit_ceil(std::max<std::uint64_t>(2, std::uint64_t(ms)))};
}

struct expected_load {
  run::arrival_load sustained;
  run::arrival_load in_bursts;
  std::uint64_t waiters = 0;  // see clients_for_waiters()
};

expected_load expected_load_of(const catalogue& known, const resolved_target& where,
                               config::job job) {
  const lock_kind& lock = lock_for(known, where, job);
  std::uint32_t holders = lock.holders == nullptr ? 1 : lock.holders(lock_options(lock, job));
  if (lock.has.has(feature::optimistic)) holders = 0;
  if (job.trace_file.empty()) {
    const run::arrival_load load = run::arrival_load_of(job, holders);
    return {load, job.operations.empty() ? load : run::load_behind_long_holds(job),
            run::clients_for_waiters(job, holders)};
  }
  const trace::summary summary = attach_trace(job, false);
  if (summary.mean_hold) job.hold = {.first = *summary.mean_hold};
  const run::arrival_load sustained = run::arrival_load_of(job, holders);
  // The requests of one hold time overlap, and so do those with the same coarse timestamp.
  const double burst_s = std::max(0.05, sustained.hold_s);
  const duration recorded{std::llround(1e9 * burst_s * job.trace_speed)};
  const auto rows = static_cast<double>(trace::busiest_period(job.trace_spool, recorded).rows);
  run::arrival_load in_bursts = sustained;
  in_bursts.attempts_per_s = std::max(sustained.attempts_per_s, rows / burst_s);
  return {sustained, in_bursts};
}

std::string load_phrase(const run::arrival_load& load, duration latency) {
  std::string text =
      fmt::format("{}/s with a mean hold time of {}", report::rate_text(load.attempts_per_s),
                  report::duration_text(std::llround(1e9 * load.hold_s)));
  if (latency == duration{}) return text;
  return fmt::format("{} and {} to acquire and release", text,
                     report::duration_text(latency.count()));
}

// Every request of a burst may be waiting at the same time.
client_choice size_for_burst(config::job& job) {
  const std::uint64_t wanted = std::min(job.burst, most_raised_clients);
  if (job.sizes_clients && wanted > job.clients_in_all()) {
    job.clients = (wanted + job.instances - 1) / job.instances;
    if (wanted == job.burst)
      return {true, fmt::format("using {} clients for the burst", job.clients_in_all())};
  }
  if (job.clients_in_all() >= job.burst) return {};
  return {false, fmt::format("warning: the burst has {} requests but only {} clients, so requests "
                             "may queue before their timeout starts; use --clients {}",
                             job.burst, job.clients_in_all(), job.burst)};
}

}  // namespace

client_choice size_clients(const catalogue& known, resolved_target& where, run_request& request) {
  config::job& job = request.job;
  if (!job.arrives_by_rate() || request.pacer != nullptr) return {};
  if (job.burst > 0) return size_for_burst(job);
  const expected_load load = expected_load_of(known, where, job);
  const bool is_external = backend_of(lock_for(known, where, job).name) == "exec";
  // Each process of an external client has its own queue of arrivals, and needs its own headroom.
  const std::uint64_t queues = is_external ? job.instances : 1;
  const auto wanted_at = [&load, queues](duration latency) {
    const double busy = run::busy_clients(load.in_bursts, latency);
    return queues * run::clients_with_headroom(busy / static_cast<double>(queues));
  };
  const duration slow = slow_lock_latency + 4 * (job.rtt + job.rtt_jitter);
  const auto fixed_suffice = [&](duration latency) {
    return run::busy_clients(load.sustained, latency) <= static_cast<double>(job.clients_in_all());
  };
  const bool are_cheap = !is_external && (job.connections.is_pool() ||
                                          job.connections.is_shared() || where.form == "memory");
  // The headroom covers a few waiters.
  const auto with_waiters = [&](std::uint64_t clients) {
    const std::uint64_t waiters =
        std::min(load.waiters, are_cheap ? most_raised_clients : most_connected_waiters);
    return 2 * waiters < std::max(clients, fewest_raised_clients) ? clients : clients + waiters;
  };
  if (job.sizes_clients ? with_waiters(wanted_at(slow)) <= job.clients_in_all()
                        : fixed_suffice(slow))
    return {};

  const duration idle = request.idle_latency = measure_idle_latency(known, where, request);
  const std::uint64_t wanted = wanted_at(latency_under_load(idle));
  const auto per_instance = [&job](std::uint64_t clients) {
    const std::uint64_t all = std::clamp(clients, fewest_raised_clients, most_raised_clients);
    return std::max(job.clients, (all + job.instances - 1) / job.instances);
  };
  client_choice choice;
  if (job.sizes_clients &&
      std::min(with_waiters(wanted), most_raised_clients) > job.clients_in_all()) {
    choice.fewest = wanted > job.clients_in_all() ? per_instance(wanted) : job.clients;
    job.clients = per_instance(with_waiters(wanted));
    choice.was_raised = true;
    choice.note =
        fmt::format("using {} clients for {}{}", job.clients_in_all(),
                    load_phrase(job.operations.empty() ? load.in_bursts : load.sustained, idle),
                    job.clients > choice.fewest ? ", and for the waiters of busy keys" : "");
  }
  if (fixed_suffice(idle)) return choice;
  choice.are_too_few = true;
  choice.note = fmt::format(
      "warning: {} client{} cannot deliver {}, so the run will be INVALID; use --clients {}",
      job.clients_in_all(), job.clients_in_all() == 1 ? "" : "s", load_phrase(load.sustained, idle),
      wanted + load.waiters);
  return choice;
}

}  // namespace lockmark::cli
