// Pins the allocations and system calls that a load thread makes for one acquire and release on
// Redis, with timestamps, histograms and the event history enabled.
#include <gtest/gtest.h>

#include <atomic>
#include <cstdint>
#include <cstdlib>
#include <new>
#include <string>

#include "tests/load/redis_cycles.hpp"

// NOLINTBEGIN: replacing operator new and wrapping symbols need globals, malloc and reserved names.
namespace {

std::atomic<std::int64_t> allocations = 0;
std::atomic<std::int64_t> system_calls = 0;
thread_local bool is_load_thread = true;
std::atomic<std::int64_t> send_cost_ns;  // CPU time that throttles a load thread

void* counted_malloc(std::size_t bytes) noexcept {
  if (is_load_thread) ++allocations;
  return std::malloc(bytes);
}

}  // namespace

void* operator new(std::size_t bytes) {
  if (void* const p = counted_malloc(bytes)) return p;
  throw std::bad_alloc();
}
void* operator new(std::size_t bytes, const std::nothrow_t&) noexcept {
  return counted_malloc(bytes);
}
void operator delete(void* p) noexcept {
  std::free(p);
}
void operator delete(void* p, std::size_t) noexcept {
  std::free(p);
}

// All of these calls take up to six arguments in integer registers.
#define COUNTED(name)                                                             \
  extern "C" long __real_##name(long, long, long, long, long, long);              \
  extern "C" long __wrap_##name(long a, long b, long c, long d, long e, long f) { \
    system_calls += is_load_thread ? 1 : 0;                                       \
    return __real_##name(a, b, c, d, e, f);                                       \
  }
COUNTED(epoll_ctl);
COUNTED(epoll_wait);
COUNTED(poll);
COUNTED(read);
COUNTED(recv);
COUNTED(recvfrom);
COUNTED(recvmsg);
COUNTED(sendmsg);
COUNTED(sendto);
COUNTED(timerfd_settime);
COUNTED(write);

extern "C" long __real_send(long, long, long, long);
extern "C" long __wrap_send(long a, long b, long c, long d) {
  if (is_load_thread) {
    ++system_calls;
    const std::int64_t until_ns = send_cost_ns == 0 ? 0 : lockmark::thread_cpu_ns() + send_cost_ns;
    while (until_ns > 0 && lockmark::thread_cpu_ns() < until_ns) continue;
  }
  return __real_send(a, b, c, d);
}
// NOLINTEND

namespace lockmark::cli {
namespace {

struct cycle_cost {
  double allocations = 0;
  double system_calls = 0;
};

cycle_cost cost_of(const config::job& job) {
  is_load_thread = false;
  const run::result r = run_on_redis(job, [] {
    allocations = 0;
    system_calls = 0;
  });
  EXPECT_EQ(r.how, run::ending::complete) << r.why;
  const auto cycles = static_cast<double>(r.found.grants);
  const cycle_cost cost{.allocations = static_cast<double>(allocations) / cycles,
                        .system_calls = static_cast<double>(system_calls) / cycles};
  testing::Test::RecordProperty("allocations", std::to_string(cost.allocations));
  testing::Test::RecordProperty("system_calls", std::to_string(cost.system_calls));
  return cost;
}

cycle_cost cost_with(const std::string& connections) {
  return cost_of(config::parse_job(
      "lock: redis/set_nx_px\nload: {instances: 1, clients: 256, threads: 1}\nkeys: own\n"
      "wait: 20s\nwarmup: 200ms\nfloor: 0s\nstop: {samples: 30000, at_most: 5m}\n",
      "job", {"connections=" + connections}));
}

// Only timers and reports allocate, so the count grows with the time and not with the cycles.
TEST(cycle_cost, at_the_peak) {
  for (const char* lock : {"lock=redis/setnx", "lock=redis/lua"}) {
    const config::job job = config::parse_job(peak_cycles, "job", {lock, "connections=shared"});
    EXPECT_LT(cost_of(job).allocations, 0.05) << lock;
  }
}

TEST(cycle_cost, of_a_shared_connection) {
  const cycle_cost cost = cost_with("shared");
  EXPECT_LT(cost.allocations, 0.5);
  EXPECT_GT(cost.system_calls, 0);
  EXPECT_LT(cost.system_calls, 0.5);
}

// Each of the two commands needs a send, a receive, and at most one empty receive and one poll.
TEST(cycle_cost, of_a_connection_per_client) {
  const cycle_cost cost = cost_with("per_client");
  EXPECT_LT(cost.allocations, 0.5);
  EXPECT_GT(cost.system_calls, 3.9);
  EXPECT_LT(cost.system_calls, 8);
}

// The thread can make 1,000 cycles per second, and the server many times that.
TEST(throttled_load_thread, leaves_only_bounds) {
  is_load_thread = false;
  send_cost_ns = 500'000;
  for (const char* load : {"clients: 2", "clients: 32", "clients: 32, think: 10ms",
                           "clients: 500, loop: poisson, rate: 850/s"}) {
    const run::result r = run_on_redis(
        config::parse_job(std::string("lock: redis/set_nx_px\nload: {instances: 1, threads: 1, ") +
                              load + "}\nkeys: own\nwait: 20s\nwarmup: 100ms\nfloor: 0s\n" +
                              "connections: per_client\nstop: {samples: 1000, at_most: 5m}\n",
                          "job"),
        [] {});
    EXPECT_GT(run::share_lost_to_threads(r.self), 0) << load;
    EXPECT_EQ(r.verdict.range.marks_from, 0.5) << load;
    EXPECT_TRUE(r.verdict.range.marks_tps || r.job.arrives_by_rate()) << load;
  }
  send_cost_ns = 0;
}

}  // namespace
}  // namespace lockmark::cli
