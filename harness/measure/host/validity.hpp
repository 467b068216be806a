// Are the numbers of a run credible? Rules over the harness's measurements of itself.
//
// Two kinds of failure, kept apart on purpose:
//   * INVALID: the numbers are wrong, or an estimate. Never ranked.
//   * a bound: noise may have made some metrics worse by an amount that matters (noise.hpp).
// The load generator is judged by the delay that it adds, because a thread that batches more work
// as its load rises is busy long before it is late.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "harness/base/messages/messages.hpp"
#include "harness/measure/host/noise.hpp"

namespace lockmark::run {

// Times for which those who carry the load did not run, by no fault of the job (freezes.hpp).
struct freezing {
  double share = 0;        // of the window, mean over the workers: of the load that was not offered
  double worst_share = 0;  // of the window, of the worker that stood longest
  std::vector<double> lengths_ns{};
  message sentence{};                // who, how long, and when
  std::int64_t suspended_ns = 0;     // the machine
  std::int64_t suspended_at_ns = 0;  // since the window began
};

// What other_programs_cores and run_queue_cores are compared with.
struct core_sharing {
  int cores = 0;         // that the run may use, regardless of a quota
  double run_cores = 0;  // used by the run's processes
  double seconds = 0;    // for which they were measured
};

struct self_measurement {
  bool closed_loop = true;
  bool debug_build = false;
  std::int64_t reported_p99_ns = 0;  // response, granted attempts
  std::int64_t reported_p50_ns = 0;
  std::int64_t pipe_p50_ns = 0;  // taken out of the response
  std::int64_t pipe_p99_ns = 0;
  bool pipe_unknown = false;  // a client in another process did not stamp its answers
  // Of the time of a closed loop's clients or keys, whichever is larger: the share that was spent
  // between the processes, and the share in which a client had run out of planned cycles.
  double pipe_share = 0;
  double unplanned_share = 0;
  std::string key_that_needs_calls{};  // of the job; empty: the adapter cannot run cycles
  std::int64_t timer_lag_p99_ns = 0;   // late sends despite a free client
  std::int64_t hiccup_p999_ns = 0;     // of the wakings of an idle thread
  // Of due attempts and replies that waited for a busy load thread.
  std::int64_t thread_lag_p99_ns = 0;
  double lag_per_call_ns = 0;
  double call_ns = 0;       // including that lag
  double thread_queue = 0;  // how many waited for each thread, on average
  double clients_per_worker = 1;
  freezing frozen;
  std::optional<message> late_hosts;  // began or ended later than agreed
  std::uint64_t attempts = 0;
  double offered_per_s = 0;   // open loops: the job's rate
  double achieved_per_s = 0;  // open loops: attempts begun
  double chance_per_s = 0;    // random arrivals: the shortfall that chance explains (3 sigma)
  std::uint64_t dropped = 0;
  bool clients_all_busy = false;          // open loops: attempts waited for a free client
  bool backlog_passed = false;            // but never for long
  double queued_share = 0;                // the share of the attempts that did, or were dropped
  double unserved_share = 0;              // the share that was dropped, or still waiting at the end
  double least_clients = 0;               // busy on average if the lock is as fast as without load
  std::uint64_t clients_for_waiters = 0;  // needed besides, by the arrivals for busy keys
  double busiest_worker = 0;              // CPU share of its core, 0 to 1
  double busy_proxies = 0;                // the same of lockmark's proxies, which are one thread
  double process_cpu = 0;                 // CPU share of all usable cores, 0 to 1
  double steal = 0;                       // share of the machine taken by the hypervisor
  std::uint64_t times_throttled = 0;
  bool server_saturated = false;      // its CPU was fully used
  std::optional<double> cpu_waiting;  // share of the window in which some task waited for a core
  // Of this machine during the window, in cores; unset if the system does not report them.
  std::optional<double> other_programs_cores;  // used by anything but the run and its servers
  std::optional<double> run_queue_cores;       // mean number of the run's threads awaiting a core
  core_sharing sharing;
  bool littles_law_fails = false;
  double littles_law_difference = 0;  // relative
};

struct validity {
  bool valid = false;
  bool bound = false;      // some metric is marked with ">=" or "<="
  bool saturated = false;  // open loop: the lock could not keep up; numbers are right, and grow
  // The requested experiment did not take place, so not even a bound can be concluded from it.
  bool incomplete = false;
  // INVALID only because of delays in the load generator or its host. The whole load was delivered,
  // so an upper limit on latency can still be met.
  bool only_noise = false;
  std::vector<message> reasons;
  // The harness measured correctly, so limits and objectives can still be checked.
  bool invalid_only_for_errors = false;
  noise::range range{};
  bool is_own_limit = false;  // the noise is lockmark's, and not that of a busy machine
};

validity judge(const self_measurement& m, noise::evidence seen = {});

// The share of their time that calls lost to busy load threads, or 0 if it is small.
double share_lost_to_threads(const self_measurement& m);

// From this share of its cores on, a machine is busy enough to limit the run.
inline constexpr double full_machine_share = 0.75;
// Whether the run's own processes, including its local servers, kept this machine's cores busy.
bool fills_machine(const self_measurement& m);
// Whether more than these processes would have found no idle core.
bool lacks_idle_cores(const self_measurement& m, bool has_agents, std::uint64_t processes);

}  // namespace lockmark::run
