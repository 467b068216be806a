// Checks which of a job's faults are possible here, with a sentence for those that are not.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "deploy/inject/local_injector.hpp"
#include "deploy/local/roles.hpp"
#include "harness/base/errors.hpp"

namespace lockmark::inject {

using faults::fault_plan;

void local_injector::check(const fault_plan& plan) const {
  if (!plan.what->has_target()) return;
  if (faults::hits_participants(plan)) {
    check_participants(plan);
  } else {
    check_servers(plan);
    if (!plan.with.empty()) check_participants(plan);
  }
  if (!where_.planned_topology.empty()) return;
  if (uses_proxies(plan)) check_links(plan);
  if (faults::hits_one_link(plan)) check_link(plan);
}

// Whether cutting off a server also parts it from the other servers.
bool local_injector::partitions() const {
  return where_.between != nullptr && local::can_partition(where_.own->info().topology);
}

void local_injector::check_link(const fault_plan& plan) const {
  const auto ends = ends_of(plan);
  const bool dial = where_.between != nullptr && !where_.between->joining(ends[0], ends[1]).empty();
  if (dial) return;
  throw usage_error(
      "faults: lockmark cannot control the link between {} and {}; faults between servers need a "
      "local zookeeper-3, zookeeper-5, redis-sentinel, redis-cluster or mysql-replicated topology",
      ends[0], ends[1]);
}

void local_injector::check_participants(const fault_plan& plan) const {
  const std::string& who = plan.with.empty() ? plan.who : plan.with;
  if (where_.participants == 0) {
    throw usage_error(
        "faults: {} needs clients that run in separate processes; set participants in the job (for "
        "example, participants: 2)",
        faults::name_of(plan));
  }
  if (who.starts_with("participant ") && participant_in(who) >= where_.participants) {
    throw usage_error("faults: there is no {}; the job sets participants to {}", who,
                      where_.participants);
  }
}

void local_injector::check_links(const fault_plan& plan) const {
  if (servers_.empty()) {
    throw usage_error("faults: {} needs a target that is reached over the network",
                      faults::name_of(plan));
  }
  const auto target = config::parse_target(where_.url);
  if (!plan.on.empty() && target && target->tls.on) {
    throw usage_error(
        "faults: 'on' cannot match encrypted requests; use a target without TLS, or "
        "add sslmode=disable");
  }
  if (!plan.on.empty() && target && target->tls.preferred) {
    throw usage_error(
        "faults: 'on' cannot match encrypted requests; set sslmode=disable in the target");
  }
}

// Names in the order that "server 1", "server 2" refer to.
std::vector<std::string> local_injector::serving() const {
  std::vector<std::string> names;
  for (const known_server& s : servers_) {
    if (!s.name.starts_with("sentinel")) names.push_back(s.name);
  }
  return names;
}

void local_injector::check_servers(const fault_plan& plan) const {
  const std::string name = faults::name_of(plan);
  const std::string topology =
      where_.own == nullptr ? where_.planned_topology : where_.own->info().topology;
  const bool by_links = uses_proxies(plan);
  if (topology.empty() && !by_links) {
    throw usage_error(
        "faults: {} needs local servers (--on local:NAME); for other servers, supply your own "
        "commands with {{do: run, command: ..., undo: ...}}",
        name);
  }
  if (needs_of({plan}).promotion && !local::has_replicas(topology)) {
    throw usage_error(
        "faults: fail_over supports redis-sentinel, redis-cluster, mysql-replicated and "
        "postgres-replicated, but not {}{}",
        topology,
        local::elects_leader(topology) ? "; kill the leader instead to force an election"
                                       : ", which has no replica to promote");
  }
  if (plan.who == "replication" && (plan.what->on_client() != faults::client_effect::cut_off ||
                                    !local::has_replicas(topology))) {
    throw usage_error(
        "faults: 'who: replication' works only with 'do: cut', and only on redis-sentinel, "
        "redis-cluster, mysql-replicated and postgres-replicated");
  }
  if (plan.who.starts_with("server ") || faults::hits_one_link(plan)) {
    if (where_.planned_topology.empty()) find_servers(plan);
  } else {
    check_role(plan, topology);
  }
  if (!plan.keeps_data && (topology.starts_with("mysql") || topology.starts_with("postgres"))) {
    throw usage_error(
        "faults: 'data: lost' is not supported for MySQL, MariaDB or PostgreSQL, which cannot "
        "start with an empty data directory");
  }
}

void local_injector::check_role(const fault_plan& plan, std::string_view topology) const {
  const bool follows = plan.who == "replica" || plan.who == "replicas";
  const bool by_role = follows || plan.who == "master" || plan.who == "leader";
  if (by_role && topology.empty()) {
    throw usage_error(
        "faults: 'who: {}' works only with local servers; use 'who: server NAME' with one of {}",
        plan.who, fmt::join(serving(), ", "));
  }
  const bool replicated = local::has_replicas(topology) || local::elects_leader(topology);
  if (follows && !replicated) {
    throw usage_error("faults: {} has no replicas", topology);
  }
}

}  // namespace lockmark::inject
