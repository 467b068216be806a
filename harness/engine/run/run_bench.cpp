// The harness's cost of one complete, fully recorded lock cycle, and of one of its stamps. Also
// the time and memory of a run whose checker is starved.
#include <benchmark/benchmark.h>
#include <fmt/core.h>
#include <sched.h>
#include <sys/resource.h>
#include <unistd.h>

#include <thread>

#include "drivers/memory/memory.hpp"
#include "harness/engine/run/run_job.hpp"
#include "workloads/workloads.hpp"

namespace lockmark::run {
namespace {

void stamp(benchmark::State& state) {
  const real_clock clock;
  for (auto _ : state) benchmark::DoNotOptimize(clock.now());
}
BENCHMARK(stamp);

// Whole runs on the memory lock, own keys, one load thread: acquire, release, five stamps, four
// histograms, three events, all checks. Reported as time per cycle of the measured window.
void cycle(benchmark::State& state) {
  const lock_kind lock = memory::kinds().front();
  const workload_kind workload = workloads::mutex();
  const real_clock clock;
  for (auto _ : state) {
    const config::job job = config::parse_job(
        fmt::format("load: {{loop: closed, instances: 1, clients: {}, threads: 1}}\n"
                    "keys: own\nwarmup: 100ms\nstop: {{duration: 1s}}\n",
                    state.range(0)),
        "bench.yaml");
    names n{"bench", key_space::numbered(job.clients_in_all())};
    const auto behind = lock.make({"memory:", n, {}});
    const setup s{.job = job,
                  .lock = lock,
                  .behind = *behind,
                  .workload = workload,
                  .run_id = "bench",
                  .target = "memory:",
                  .topology = "memory"};
    const result r = run_job(s, clock);
    state.SetIterationTime(1 / r.tps());
  }
}
BENCHMARK(cycle)->Arg(16)->Arg(1000)->UseManualTime()->Iterations(3);

// Two load threads share one core with the checker, which has the lowest priority and gets less
// than 1 % of it. The process may use 1.2 GB of address space. The argument is the number of keys.
result run_with_starved_checker(std::int64_t keys) {
  const rlimit memory{.rlim_cur = 1'200'000'000, .rlim_max = 1'200'000'000};
  setrlimit(RLIMIT_AS, &memory);
  cpu_set_t one_core;
  CPU_ZERO(&one_core);
  CPU_SET(static_cast<std::size_t>(sched_getcpu()), &one_core);
  sched_setaffinity(0, sizeof one_core, &one_core);

  const lock_kind lock = memory::kinds().front();
  const workload_kind workload = workloads::mutex();
  const config::job job = config::parse_job(
      fmt::format("load: {{instances: 2, clients: 8, threads: 2}}\nkeys: uniform({})\n"
                  "warmup: 0s\nstop: {{samples: 1000000000, at_most: 20s}}\n",
                  keys),
      "bench.yaml");
  const names n{"bench", key_space::numbered(static_cast<std::uint64_t>(keys))};
  const auto behind = lock.make({"memory:", n, {}});
  const auto starve = [](const result&) {
    setpriority(PRIO_PROCESS, static_cast<id_t>(gettid()), 19);
  };
  const setup s{
      .job = job,
      .lock = lock,
      .behind = *behind,
      .workload = workload,
      .run_id = "bench",
      .target = "memory:",
      .topology = "memory",
      .on_window = starve};
  return run_job(s, real_clock{});
}

// Run one case at a time, because max_MB is that of the whole process.
void starved_checker(benchmark::State& state) {
  for (auto _ : state) {
    result r;
    // A thread cannot raise its priority again.
    std::thread([&] { r = run_with_starved_checker(state.range(0)); }).join();
    if (r.how != ending::complete || r.violations() > 0) state.SkipWithError("the run failed");
    rusage used{};
    getrusage(RUSAGE_SELF, &used);
    state.counters["window_s"] = r.window_s();
    state.counters["cycles_per_s"] = r.tps();
    state.counters["checked_grants"] = r.found.coverage.grant_share();
    state.counters["stopped"] = r.found.coverage.stopped_ns ? 1 : 0;
    state.counters["max_MB"] = static_cast<double>(used.ru_maxrss) / 1024;
  }
}
BENCHMARK(starved_checker)->Arg(1)->Arg(1'000'000)->Iterations(1)->Unit(benchmark::kSecond);

}  // namespace
}  // namespace lockmark::run
