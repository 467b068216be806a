// Whether a job, a lock and a machine fit together; declared in run_job.hpp.
#include <fmt/core.h>
#include <sys/resource.h>
#include <sys/sysinfo.h>

#include <algorithm>

#include "harness/engine/run/run_job.hpp"
#include "harness/job/connections.hpp"
#include "harness/job/operations.hpp"
#include "harness/measure/host/cgroup.hpp"

namespace lockmark::run {
namespace {

std::uint64_t usable_memory() {
  std::uint64_t bytes = control_groups().memory_limit().value_or(UINT64_MAX);
  struct sysinfo machine{};
  if (sysinfo(&machine) == 0) {
    const std::uint64_t unit = machine.mem_unit;
    bytes = std::min(bytes, unit * machine.totalram) + unit * machine.totalswap;
  }
  for (const auto resource : {RLIMIT_AS, RLIMIT_DATA}) {
    rlimit limit{};
    if (getrlimit(resource, &limit) == 0) bytes = std::min<std::uint64_t>(bytes, limit.rlim_cur);
  }
  return bytes;
}

// A client takes about 2,700 bytes with a memory lock, so a job that fits is not refused.
// Participants may run on other machines, so their clients do not count. Only a guard needs memory
// for every key.
void check_memory(const config::job& job) {
  const std::uint64_t keys = job.key_count();
  const std::uint64_t needed =
      (job.guard == config::guard_kind::none ? 0 : sizeof(check::guarded_register) * keys) +
      (job.participants > 0 ? 0 : 2000 * job.clients_in_all()) +
      200 * job.clients_in_all() * (config::most_keys_per_attempt(job) - 1);
  const std::uint64_t usable = usable_memory();
  if (needed <= usable) return;
  throw too_many_clients(fmt::format("the job needs at least {} MiB of memory (keys: {}, clients: "
                                     "{}), but the limit on this host "
                                     "is {} MiB; use fewer keys or clients",
                                     needed >> 20, keys, job.clients_in_all(), usable >> 20),
                         true);
}

void check_write(const config::job& job, const lock_kind& lock) {
  const bool has_own_rows = lock.rows != row_place::second_target;
  if (!job.writes()) {
    if (lock.rows != row_place::only_rows) return;
    throw usage_error(
        "{} needs a job that writes; use the job stock, or --set resource.write=locked", lock.name);
  }
  if (!has_own_rows && lock.has.has(feature::optimistic)) {
    throw usage_error(
        "resource.write: {} is optimistic and cannot guard a row elsewhere; choose a lock on a SQL "
        "database",
        lock.name);
  }
  if (has_own_rows && job.write != config::write_mode::locked) {
    throw usage_error(
        "resource.write: {} needs a lock outside the row's transaction, and {} is not one; use "
        "resource.write=locked",
        config::text_form<config::write_mode>::print(job.write), lock.name);
  }
  if (job.write == config::write_mode::fenced && !lock.has.has(feature::fencing_token) &&
      !lock.takes_any_option) {
    throw usage_error(
        "resource.write: fenced needs fencing tokens, but {} has none; see lockmark list",
        lock.name);
  }
  if (job.trace_file.empty() && job.key_count() > config::max_keys_with_rows) {
    throw usage_error(
        "keys: resource.write needs a row for each key, so it supports at most {} keys",
        config::max_keys_with_rows);
  }
}

void check_steps(const config::job& job, const lock_kind& lock, const workload_kind& workload) {
  if (workload.has_steps && job.reentrancy > 1) {
    throw usage_error("reentrancy: workload {} does not acquire a key twice", workload.name);
  }
  if (!job.has_steps()) return;
  const char* const key = job.work == work_pool::none ? "keys_per_attempt" : "work";
  if (lock.has.has(feature::optimistic)) {
    throw usage_error("{}: {} is optimistic and holds nothing; choose another lock", key,
                      lock.name);
  }
  if (workload.has_steps) return;
  throw usage_error("{}: workload {} takes one key and does nothing else; use workload: auto", key,
                    workload.name);
}

}  // namespace

double offered_per_s(const config::job& job) {
  if (!job.rate && job.stages.empty()) return 0;
  const double arrivals =
      job.stages.empty() ? job.rate->per_second() : config::stages_of(job).mean_per_s();
  const bool sessions = job.loop == config::loop_kind::partly_open;
  return arrivals * (sessions ? static_cast<double>(job.cycles) : 1);
}

std::uint32_t workers_for(const config::job& job) {
  auto wanted = static_cast<std::uint32_t>(job.threads);
  if (wanted == 0) wanted = std::max(2U, static_cast<std::uint32_t>(usable_cores())) - 1;
  return std::min(wanted, static_cast<std::uint32_t>(job.instances));
}

void check_fit(const config::job& job, const lock_kind& lock, const workload_kind& workload) {
  const auto is_unique = [](const config::operation& o) {
    return o.keys.kind == config::key_choice::shape::unique;
  };
  if (job.guard != config::guard_kind::none &&
      std::ranges::any_of(config::operations_of(job), is_unique)) {
    throw usage_error(
        "guard: register cannot be used with unique keys, because no two clients share a key");
  }
  check_memory(job);
  // If the lock cannot use a pool, the connections to the rows still do.
  const bool pools_rows =
      job.connections.is_pool() && job.writes() && lock.rows == row_place::second_target;
  if (const auto reason = lock.connections.reason_against(job.connections);
      !reason.empty() && (!pools_rows || job.work != work_pool::none)) {
    throw usage_error("connections: {} does not support {}, because {}", lock.name,
                      config::print_connections(job.connections), reason);
  }
  check_steps(job, lock, workload);
  check_write(job, lock);
  const features missing = workload.needs.without(lock.has);
  if (!missing.empty()) {
    throw usage_error("workload {} needs features that lock {} does not have: {}", workload.name,
                      lock.name, to_string(missing));
  }
  const features common = workload.opposes.without(workload.opposes.without(lock.has));
  if (!common.empty()) {
    throw usage_error("workload {} cannot be used with lock {}, which is {}", workload.name,
                      lock.name, to_string(common));
  }
  if (job.reentrancy > 1 && !lock.has.has(feature::reentrant)) {
    throw usage_error("reentrancy: a value of {} needs a reentrant lock, but {} is not reentrant",
                      job.reentrancy, lock.name);
  }
  if (job.renew && lock.has.has(feature::lease) && !lock.has.has(feature::renewable)) {
    throw usage_error("renew: lock {} has a lease that cannot be renewed", lock.name);
  }
}

std::optional<finding> judge_proxies(std::uint64_t connections, std::uint64_t limit) {
  constexpr std::uint64_t others = 64;  // doors, pipes, the servers' own connections
  const std::uint64_t needed = 2 * connections + others;
  if (needed <= limit) return std::nullopt;
  return finding{
      true,
      fmt::format(
          "the fault injection proxies need {} file descriptors (two for each of {} connections), "
          "but the limit is {}; raise it with ulimit -n {} or use fewer clients",
          needed, connections, limit, needed),
      false, client_limit::of_this_machine};
}

}  // namespace lockmark::run
