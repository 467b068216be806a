// Runs a job on a local Redis server inside this process, with all recording and checks.
#pragma once

#include <functional>
#include <string>

#include "deploy/local/cluster.hpp"
#include "harness/engine/run/run_job.hpp"
#include "runner/execution/execute.hpp"
#include "runner/jobs/catalogue.hpp"

namespace lockmark::cli {

// The load of the job `peak`, on one thread.
inline constexpr const char* peak_cycles =
    "load: {instances: 4, clients: 16, threads: 1}\nkeys: uniform(10000)\nhold: 0s\nwait: 20s\n"
    "warmup: 200ms\nfloor: 0s\nstop: {samples: 100000, at_most: 5m}\n";

inline run::result run_on_redis(const config::job& job, const std::function<void()>& on_window) {
  const auto redis = local::cluster::start("redis");
  const catalogue known;
  const lock_kind& lock = known.lock(job.lock);
  const std::string id = new_run_id();
  const auto driver = lock.make({redis.target(), names_of(job, id), lock_options(lock, job)});
  run::setup setup{.job = job,
                   .lock = lock,
                   .behind = *driver,
                   .workload = known.workload("mutex"),
                   .run_id = id,
                   .target = redis.target(),
                   .topology = "redis"};
  setup.on_window = [&on_window](const run::result&) { on_window(); };
  return run::run_job(setup, real_clock{});
}

}  // namespace lockmark::cli
