#include "runner/agents/agents_placement.hpp"

#include <algorithm>
#include <utility>

#include "harness/job/faults/plan.hpp"

namespace lockmark::cli {
namespace {

constexpr std::uint64_t max_participants = 1'000;  // the limit of the job key
constexpr std::uint64_t max_divided_instances = 10'000;

bool faults_target_participants(const config::job& job) {
  return std::ranges::any_of(faults::read_faults(job.faults), [](const faults::fault_plan& plan) {
    return faults::hits_participants(plan) || !plan.with.empty();
  });
}

// The clients of an instance may share a session, a pool, an external process, or the subscription
// that wakes Redis waiters. Dividing such an instance would change the load on the servers.
bool clients_share_nothing(const config::job& job, const lock_kind& lock) {
  const bool subscribes =
      lock.name.find("redis/") != std::string_view::npos && lock.has.has(feature::server_wait);
  return lock.connections.per_client.empty() && !job.connections.is_pool() &&
         !job.connections.is_shared() && !subscribes;
}

// Into the fewest equal parts that give each agent an instance.
void divide_instances(config::job& job, std::uint64_t agents) {
  std::uint64_t parts = 1;
  for (std::uint64_t n = 2; job.instances * parts < agents && n <= job.clients &&
                            job.instances * n <= max_divided_instances;
       ++n) {
    if (job.clients % n == 0) parts = n;
  }
  job.instances *= parts;
  job.clients /= parts;
}

}  // namespace

void place_on_agents(config::job& job, const lock_kind& lock, fleet_size fleet) {
  const std::uint64_t threads = std::exchange(job.threads, 0);  // a participant has one thread
  if (job.participants > 0 && faults_target_participants(job)) return;
  if (clients_share_nothing(job, lock)) divide_instances(job, fleet.agents);
  std::uint64_t wanted = std::max(job.participants, threads);
  if (wanted == 0) wanted = fleet.agents * fleet.load_cores;
  job.participants = std::min({std::max(wanted, fleet.agents), job.instances, max_participants});
}

}  // namespace lockmark::cli
