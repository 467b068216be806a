// The short closed-loop runs that precede the rate search. They size the clients and give the
// search its first guess.
#include <fmt/format.h>

#include <algorithm>
#include <cmath>

#include "harness/base/errors.hpp"
#include "harness/capacity/observed.hpp"
#include "harness/capacity/study.hpp"

namespace lockmark::capacity {
namespace {

constexpr double oversubscribed = 1.5;
constexpr std::uint64_t client_growth = 4;
constexpr std::uint64_t most_sized_clients = 4096;
constexpr double worthwhile_gain = 1.15;

// A closed loop cannot replay a trace. Equal keys that are each as busy as the trace's hottest key
// saturate at about the same rate.
void approximate_trace(config::job& job, const trace::summary& summary) {
  constexpr std::uint64_t most_keys = 100'000;
  const std::uint64_t hottest =
      summary.hottest.empty() ? 1 : std::max<std::uint64_t>(1, summary.hottest.front().requests);
  job.keys = {.kind = config::key_choice::shape::uniform,
              .keys = std::clamp<std::uint64_t>(summary.rows / hottest, 1, most_keys)};
  if (summary.mean_hold)
    job.hold = {.kind = config::distribution::shape::constant, .first = *summary.mean_hold};
  job.trace_file.clear();
  job.trace_spool.clear();
  job.trace_speed = 1;
  job.trace_from = {};
  job.trace_to = {};
}

bool more_clients_may_help(const observation& o) {
  return o.bottleneck == "clients" || o.bottleneck == "server";
}

}  // namespace

config::job study::calibration_job() const {
  config::job job = closed_job();
  job.stop_duration = settings_.cell / 2;
  job.warmup = std::min<duration>(job.warmup, std::chrono::milliseconds{200});
  job.floor = {};
  return job;
}

// Runs all clients on the job's keys, and adds clients while that raises the throughput.
observation study::saturate(double lone_per_s) {
  const auto run_with = [&](std::uint64_t clients) {
    config::job job = calibration_job();
    job.clients = clients;
    // Without a pause, a releasing client would often take the lock again at once.
    const auto all = static_cast<double>(job.clients_in_all());
    const double demand =
        oversubscribed * equal_keys(job.keys, job.clients_in_all()).value_or(all) * lone_per_s;
    const duration pause{std::llround(1e9 * all / demand)};
    if (pause > std::chrono::microseconds{100})
      job.think = {.kind = config::distribution::shape::exponential, .first = pause};
    return run(job, fmt::format("{} clients", job.clients_in_all()));
  };
  observation best = run_with(job_.clients);
  const bool is_sized = settings_.sizes_clients && job_.keys.kind != config::key_choice::shape::own;
  while (is_sized && more_clients_may_help(best) &&
         job_.clients_in_all() * client_growth <= most_sized_clients) {
    try {
      observation more = run_with(job_.clients * client_growth);
      if (more.granted_per_s < worthwhile_gain * best.granted_per_s) break;
      best = std::move(more);
      job_.clients *= client_growth;
    } catch (const usage_error& refusal) {
      found_.notes.push_back(
          fmt::format("The search used {} clients, because more were refused: {}.",
                      job_.clients_in_all(), refusal.what()));
      break;
    }
  }
  return best;
}

void study::measure_basics() {
  if (found_.trace) approximate_trace(job_, found_.trace->summary);
  config::job lone = calibration_job();
  lone.instances = 1;
  lone.clients = 1;
  lone.participants = 0;
  const observation alone = run(lone, "one client");
  refuse_what_is_hopeless(alone);

  const observation crowded = saturate(alone.granted_per_s);
  found_.clients = job_.clients_in_all();
  found_.bottleneck = crowded.advice;
  generator_saturates_ = crowded.bottleneck == "load_generator";

  config::job own = calibration_job();
  own.keys = {.kind = config::key_choice::shape::own};
  own.hold = {};
  const observation apart = run(own, "one key per client");

  const bounds wait = bound_mean_wait_s(alone.against, doubt_shown);
  basics b = basics_of(crowded, wait.value);
  b.lone_wait = figure_of(wait, alone.run);
  b.server_per_s = granted_figure(apart);
  b.own_commands = apart.commands_per_grant;
  const auto keys = equal_keys(job_.keys, job_.clients_in_all());
  if (keys && b.service.value > 0 && !found_.what.optimistic) {
    b.bound_per_s = figure{.value = *keys / b.service.value,
                           .low = *keys / b.service.high,
                           .high = *keys / std::max(1e-9, b.service.low),
                           .runs = b.service.runs};
  }
  found_.base = b;
  grown_(found_);
}

void study::refuse_what_is_hopeless(const observation& lone) const {
  if (lone.granted_per_s <= 0) {
    throw usage_error(
        "a single client acquired no lock in {} (run {}); if the hold time is that long, raise "
        "--cell",
        config::print_duration(settings_.cell / 2), lone.run);
  }
  for (std::size_t i = 0; i < settings_.objectives.size(); ++i) {
    const objective& o = settings_.objectives[i];
    const stats::quantile_estimate& median = lone.quantiles.back();
    const share_bounds late = bound_share({&lone.against[i], 1}, rate_search::doubt);
    const bool median_is_late =
        o.quantile >= median.q && median.supported && median.interval.low.value_ns > o.limit_ns;
    if (late.low <= o.allowed() && !median_is_late) continue;
    throw usage_error(
        "--slo {}: no rate can meet this objective, because even without contention too many "
        "attempts take longer than {} (run {})",
        print_objective(o), config::print_duration(duration{o.limit_ns}), lone.run);
  }
}

}  // namespace lockmark::capacity
