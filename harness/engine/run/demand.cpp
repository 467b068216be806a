#include "harness/engine/run/demand.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <cmath>
#include <limits>

#include "harness/base/process/descriptors.hpp"
#include "harness/base/process/process.hpp"
#include "harness/engine/run/run_job.hpp"
#include "harness/job/operations.hpp"
#include "harness/job/target/url.hpp"

namespace lockmark::run {
namespace {

constexpr double unlimited = std::numeric_limits<double>::infinity();

// Stands in for a random source, so that sampling a distribution yields its 99.9th percentile.
struct upper_tail {
  static double uniform01() { return 0.999; }
  static double normal() { return 3.09; }
};

duration longest_of(const config::distribution& d) {
  upper_tail tail;
  return d.sample(tail);
}

double mean_hold_s(const config::job& job) {
  double mean = 0;
  for (const config::operation& o : config::operations_of(job)) mean += o.share * o.hold.mean_s();
  return mean;
}

// An attempt keeps its first key while it waits for its further steps.
duration longest_hold_of(const config::job& job) {
  duration longest{};
  for (const config::operation& o : config::operations_of(job)) {
    const int waits = (o.keys_per_attempt > 1 ? 1 : 0) + (job.work != work_pool::none ? 1 : 0);
    longest = std::max(longest, longest_of(o.hold) + waits * o.wait);
  }
  return job.is_standby() ? std::min(longest, job.stop_duration + job.wait) : longest;
}

// Grants per second on an infinitely fast server.
double highest_rate(const config::job& job) {
  const auto per = [](std::uint64_t count, double seconds) {
    return seconds > 0 ? static_cast<double>(count) / seconds : unlimited;
  };
  const std::uint64_t clients = job.clients_in_all();
  const double hold = mean_hold_s(job);
  const bool may_overlap = job.read_share > 0 || !job.operations.empty();
  const double by_keys = may_overlap ? unlimited : per(job.key_count(), hold);
  const double by_clients =
      job.arrives_by_rate() ? offered_per_s(job) : per(clients, hold + job.think.mean_s());
  return std::min(by_keys, by_clients);
}

std::uint64_t max_grants_of(const config::job& job) {
  const std::uint32_t keys_each = config::most_keys_per_attempt(job);
  if (job.burst > 0) return job.burst * keys_each;
  const double rate = highest_rate(job);
  if (rate == unlimited) return 0;
  const auto counted = static_cast<double>(std::max(job.stop_samples, job.stop_owner_changes));
  const double measured = std::min(std::max(counted, rate * to_seconds(job.stop_duration)),
                                   rate * to_seconds(job.stop_at_most));
  const double grants = std::ceil(measured + (rate * to_seconds(job.warmup))) * keys_each;
  return grants < 1e18 ? static_cast<std::uint64_t>(grants) : 0;
}

// For each instance.
std::uint32_t row_connections(const config::job& job) {
  const auto clients = static_cast<std::uint32_t>(job.clients);
  return job.connections.is_pool() ? job.connections.connections_for(clients) : clients;
}

}  // namespace

arrival_load arrival_load_of(const config::job& job, std::uint32_t holders) {
  double per_s = job.stages.empty() && job.rate ? job.rate->per_second() : 0;
  for (const config::load_stage& s : config::stages_of(job).stages) {
    per_s = std::max({per_s, s.from_per_s, s.to_per_s});
  }
  const auto cycles = static_cast<double>(std::max<std::uint64_t>(1, job.cycles));
  const bool excludes = holders > 0 && job.read_share == 0 && !job.has_private_keys();
  return {.attempts_per_s = per_s * cycles,
          .hold_s = mean_hold_s(job),
          .think_s = job.think.mean_s() * (cycles - 1) / cycles,
          .most_holds = excludes ? static_cast<double>(job.key_count()) * holders : unlimited};
}

// Two such holds often follow each other.
arrival_load load_behind_long_holds(const config::job& job) {
  arrival_load load = arrival_load_of(job, 0);
  for (const config::operation& o : config::operations_of(job)) {
    load.hold_s =
        std::max(load.hold_s, std::min(2 * o.hold.mean_s(), to_seconds(job.longest_wait())));
  }
  return load;
}

double busy_clients(const arrival_load& load, duration latency) {
  const double by_keys = load.hold_s > 0 ? load.most_holds / load.hold_s : unlimited;
  return std::min(load.attempts_per_s, by_keys) *
         (load.hold_s + load.think_s + to_seconds(latency));
}

// A key that is overloaded has all its arrivals of one timeout waiting. Otherwise its queue is
// about four times the mean of M/M/1 at its 99th percentile. A writer stops all arrivals of its
// key, for the holds of the readers before it and for its own.
std::uint64_t clients_for_waiters(const config::job& job, std::uint32_t holders) {
  constexpr double tail_factor = 4;
  const bool has_readers = job.read_share > 0;
  if (holders == 0 || job.read_share == 1 || !job.trace_file.empty()) return 0;
  const double per_s = arrival_load_of(job, holders).attempts_per_s;
  double sum = 0, longest = 0;
  for (const config::key_load& key : config::key_loads_of(job)) {
    const double demand = per_s * key.held_s / holders;
    const double busy = std::min(1.0, has_readers ? 2 * (1 - job.read_share) * demand : demand);
    const double queue = std::min(per_s * key.share * key.wait_s,
                                  busy < 1 ? tail_factor * demand / (1 - busy) : unlimited);
    sum += key.keys * busy * queue / (busy < 1 ? tail_factor : 1);
    if (busy < 1) longest = std::max(longest, queue);
  }
  return static_cast<std::uint64_t>(std::min<double>(sum + longest, config::max_clients));
}

demand demand_of(const config::job& job) {
  return {.instances = static_cast<std::uint32_t>(job.instances),
          .clients = static_cast<std::uint32_t>(job.clients),
          .lease = job.lease,
          .session_timeout = job.session_timeout,
          .wait = job.longest_wait(),
          .longest_hold = longest_hold_of(job),
          .longest_think = longest_of(job.think),
          .max_grants = max_grants_of(job),
          .connections = job.connections,
          .needs = (job.reentrancy > 1 ? features{feature::reentrant} : features{}) |
                   (job.read_share > 0 ? features{feature::shared} : features{}),
          .work = job.work};
}

demand demand_on_resource(const config::job& job, std::string_view lock_url,
                          std::string_view rows_url) {
  demand load = demand_of(job);
  const auto lock = config::split_url(lock_url);
  const auto rows = config::split_url(rows_url);
  std::uint64_t of_lock = 0;
  if (lock && rows && std::ranges::find_first_of(lock->hosts, rows->hosts) != lock->hosts.end()) {
    of_lock = load.client_connections();
    const bool is_same_user = lock->user == rows->user;
    const bool is_same_database = lock->path == rows->path;
    if (!is_same_user || !is_same_database) {
      const std::uint64_t all = std::exchange(of_lock, 0) * load.instances;
      load.lock_connections = {all, is_same_user ? all : 0, is_same_database ? all : 0};
    }
  }
  load.clients = static_cast<std::uint32_t>(of_lock) + row_connections(job);
  load.connections = {};
  load.work = work_pool::none;
  load.max_grants *= 2;  // a write takes about twice the statements of a lock
  return load;
}

std::optional<finding> judge_shared_descriptors(const config::job& job, const driver& lock) {
  const std::uint64_t wanted =
      lock.connections(demand_of(job)) + job.instances * row_connections(job);
  const auto shortage =
      descriptor_shortage("the lock and the rows need", wanted, descriptor_limit());
  if (!shortage) return std::nullopt;
  return finding{.fatal = true, .sentence = *shortage, .exceeds = client_limit::of_this_machine};
}

}  // namespace lockmark::run
