// lockmark's CPU time for a whole cycle on Redis, in all its threads.
#include <benchmark/benchmark.h>

#include "tests/load/redis_cycles.hpp"

namespace lockmark::cli {
namespace {

void cycle(benchmark::State& state, const std::string& lock, const std::string& connections) {
  const config::job job = config::parse_job(
      peak_cycles, "job", {"lock=" + lock, "connections=" + connections, "stop.duration=1s"});
  while (state.KeepRunning()) {
    const run::result r = run_on_redis(job, [] {});
    if (r.how != run::ending::complete) return state.SkipWithError(r.why.c_str());
    state.SetIterationTime(r.harness_cpu / r.tps());
    state.counters["cycles_per_s"] = r.tps();
    state.counters["checked_grants"] = r.found.coverage.grant_share();
  }
}
BENCHMARK_CAPTURE(cycle, setnx_shared, "redis/setnx", "shared")->UseManualTime()->Iterations(3);
BENCHMARK_CAPTURE(cycle, lua_shared, "redis/lua", "shared")->UseManualTime()->Iterations(3);
BENCHMARK_CAPTURE(cycle, setnx, "redis/setnx", "per_client")->UseManualTime()->Iterations(3);

}  // namespace
}  // namespace lockmark::cli
