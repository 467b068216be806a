// Runs of a simulated lock, for tests of studies: M/D/1 for open loops, saturated for closed ones.
#pragma once

#include <fmt/core.h>

#include <algorithm>
#include <chrono>
#include <cmath>
#include <cstdint>
#include <vector>

#include "harness/base/errors.hpp"
#include "harness/base/stats/random.hpp"
#include "harness/measure/recorder.hpp"
#include "studies/capacity/measure/step_meter.hpp"
#include "studies/capacity/measure/study.hpp"
#include "studies/capacity/testing/simulated_lock.hpp"

namespace lockmark::capacity {

inline constexpr double hold_s = 0.004;
inline constexpr double handoff_s = 0.001;
inline constexpr double lone_s = 0.0005;

// Its arrivals come from the job's seed, as those of real runs do.
struct simulated_runs {
  stats::random_source random{0};
  std::vector<std::uint64_t> seeds;
  int runs = 0;
  double lone_s = capacity::lone_s;
  std::uint64_t most_clients = 100'000;
  double handoff_s = capacity::handoff_s;  // in closed loops; searches are not affected
  std::int64_t release_ns = 200'000;
  stall_behavior stalls{};
  double offered_share = 1;                  // of the rate that a search asks for
  std::int64_t drops_from_tick = INT64_MAX;  // of each search, which then loses arrivals
  double server_per_s = 20'000;
  double process_per_s = HUGE_VAL;  // the limit of each instance
  double latency_s = 0;             // of every response, during a search
  double drops_above_per_s = 0;
  double growth_per_grant_s = 0;  // of the service time, during a search
  bool growth_outlasts_run = true;
  int slow_runs = 0;  // the first runs, in which the server has half its speed
  bool lacks_cores = false;
  double overhead_s = 1;  // of each run
  double elapsed_s = 0;

  observation run(const config::job& job, const std::vector<objective>& objectives,
                  run::pacer* pacer) {
    observation o;
    o.valid = true;
    o.run = fmt::format("run-{}", ++runs);
    random = stats::random_source{job.seed};
    seeds.push_back(job.seed);
    for (int i = 0; i < 1000; ++i) {
      o.hold.record(static_cast<std::int64_t>(hold_s * 1e9));
      o.release.record(release_ns);
      (job.clients_in_all() > 1 ? o.transfer : o.self_reacquire)
          .record(static_cast<std::int64_t>(handoff_s * 1e9));
      if (job.renew) o.renewal.record(2'000'000);
    }
    const bool own_keys = job.keys.kind == config::key_choice::shape::own;
    o.commands_per_grant = 2;
    o.lacked_cores = lacks_cores;
    elapsed_s += overhead_s + to_seconds(job.warmup);
    if (pacer != nullptr) {
      follow(*pacer, job);
      return o;
    }
    const double length_s = std::chrono::duration<double>(job.stop_duration).count();
    elapsed_s += length_s;
    const bool open = job.arrives_by_rate();
    const double rate = open       ? job.rate->per_second()
                        : own_keys ? 5000 / slowed_by_
                                   : saturated_per_s(job);
    if (!open && job.clients_in_all() > most_clients) throw usage_error("too many connections");
    o.limit = job.keys.keys > 1 ? run::resource::clients : run::resource::keys;
    arrive(o, rate, length_s, open, objectives);
    o.granted_per_s = rate;
    return o;
  }

 private:
  // With several keys, the clients, their processes or the server are the limit.
  double saturated_per_s(const config::job& job) const {
    const auto busy = static_cast<double>(
        std::min(job.clients_in_all(), std::max<std::uint64_t>(1, job.keys.keys)));
    return std::min({server_per_s / (runs <= slow_runs ? 2 : 1),
                     process_per_s * static_cast<double>(job.instances),
                     busy / (hold_s + capacity::handoff_s)});
  }

  void follow(run::pacer& pacer, const config::job& job) {
    simulated_lock lock({.constant_s = 1 / saturated_per_s(job),
                         .latency_s = latency_s,
                         .stalls = stalls,
                         .growth_per_grant_s = growth_per_grant_s},
                        job.seed);
    run::interval second;
    second[run::series::hold].record(static_cast<std::int64_t>(hold_s * 1e9), 1000);
    second[run::series::release].record(200'000, 1000);
    for (std::int64_t ticks = 0;; ++ticks) {
      const auto rate = pacer.rate(ticks * 10'000'000, true);
      if (!rate) return;
      elapsed_s += 0.01;
      if (growth_outlasts_run)
        slowed_by_ += 0.01 * *rate * growth_per_grant_s * saturated_per_s(job);
      lock.tick(offered_share * *rate, [&pacer](const run::finished_attempt& a) { pacer.see(a); });
      const bool drops = ticks >= drops_from_tick && *rate > drops_above_per_s;
      second.counts[run::counter::dropped] = drops ? 1 : 0;
      if (ticks % 100 == 0) pacer.see(second, ticks * 10'000'000);
    }
  }

  void arrive(observation& o, double rate, double length_s, bool open,
              const std::vector<objective>& objectives) {
    constexpr double part_s = 0.5;
    const auto parts = static_cast<std::size_t>(std::max(1.0, length_s / part_s));
    for (std::size_t k = 0; k < objectives.size(); ++k) {
      o.against.push_back({std::vector<stretch>(parts), part_s});
    }
    stats::histogram all;
    double work_s = 0;
    for (double t = 0, gap = 0; t < length_s; t += gap = random.exponential(1 / rate)) {
      work_s = open ? std::max(0.0, work_s - gap) : 0;
      const double wait_s = std::max(work_s, lone_s * slowed_by_);
      work_s += hold_s + handoff_s;
      all.record(static_cast<std::int64_t>(wait_s * 1e9));
      const auto part = std::min(parts - 1, static_cast<std::size_t>(t / part_s));
      for (std::size_t k = 0; k < objectives.size(); ++k) {
        stretch& s = o.against[k].parts[part];
        ++s.attempts;
        s.late += wait_s * 1e9 > static_cast<double>(objectives[k].limit_ns) ? 1 : 0;
        s.waiting += wait_s / part_s;
      }
    }
    o.quantiles = stats::estimate_quantiles({all}, {}, observed_quantiles(objectives), 1);
  }

  double slowed_by_ = 1;
};

inline config::job open_job() {
  return config::parse_job(
      "lock: memory/lock\nload: {loop: poisson, rate: 100/s, instances: 4, clients: 16}\n"
      "keys: one\nhold: 4ms\nwait: 5s\nstop: {duration: 5s}\n",
      "test");
}

inline settings usual(const char* slo) {
  settings s;
  s.objectives = {*parse_objective(slo)};

  s.probe_at_most = std::chrono::minutes{5};
  s.cell = std::chrono::seconds{10};
  s.clients = {1, 8};
  return s;
}

}  // namespace lockmark::capacity
