#include "workloads/fault_catalogue.hpp"

#include <string>

#include "drivers/backends.hpp"
#include "harness/base/glob.hpp"

namespace lockmark::workloads {
namespace {

// One member of each backend, followed by `suffix`, as a list of globs.
template <auto Member>
std::string globs(std::string_view suffix, features unless_it_has = {}) {
  std::string all;
  for (const std::string_view name : backends::each<&backend::name>) {
    const features has = backends::of<&backend::client_features>(name);
    if (has.without(unless_it_has) != has) continue;
    all.append(all.empty() ? "" : " ").append(backends::of<Member>(name)).append(suffix);
  }
  return all;
}

// One server of each kind, and five for the locks that need them.
const std::string plain = globs<&backend::fault_topologies>("");
// The same, and any other server.
const std::string any_server = plain + " tcp";
// Our locks on these servers, without the real clients, which run where they could be built.
const std::string ours = globs<&backend::name>("/*");
// Locks that end with a session have no lease of their own.
const std::string leasing = globs<&backend::name>("/*", feature::session_bound);
const std::string leasing_servers = globs<&backend::fault_topologies>("", feature::session_bound);
const std::string any_leasing_server = leasing_servers + " tcp";
constexpr std::string_view replicated = "redis/set_nx_px redis/lua redis/redisson";
constexpr std::string_view plain_strings = "redis/set_nx_px redis/lua";
constexpr std::string_view rows = "mysql/unique_key mysql/unique_key_reentrant";
constexpr std::string_view of_each_kind =
    "postgres/advisory postgres/for_update postgres/unique_key postgres/lease_row";
constexpr std::string_view redis_failover = "redis-sentinel redis-cluster";
constexpr std::string_view zookeepers = "zookeeper/ephemeral zookeeper/sequential";
// External clients, on the servers that they support.
constexpr std::string_view programs = "exec/*";

const std::vector<scenario> all_scenarios{
    {"holder_killed", ours, {}, plain, "", ""},
    {"holder_killed", programs, {}, any_server, "", ""},
    {"holder_killed", rows, {}, "mysql", "sweep=3s", ""},
    {"holder_killed", rows, {}, "mysql", "sweep=off", ""},
    {"holder_killed", "postgres/unique_key", {}, "postgres", "sweep=3s", ""},
    {"holder_killed", "postgres/unique_key", {}, "postgres", "sweep=off", ""},
    {"killed_half_way", "redis/setnx_expire", {}, "redis", "", ""},
    {"holder_paused", ours, {}, plain, "", ""},
    {"holder_paused", programs, {}, any_server, "", ""},
    {"work_outlives_lease", leasing, feature::lease, leasing_servers, "", ""},
    {"work_outlives_lease", programs, feature::lease, any_server, "", ""},
    {"work_outlives_lease_renewed", leasing, feature::lease | feature::renewable, leasing_servers,
     "", ""},
    {"work_outlives_lease_renewed", programs, feature::lease | feature::renewable, any_server, "",
     ""},
    {"stale_release", "redis/set_nx_px", {}, "redis", "release=del", ""},
    {"stale_release", "redis/set_nx_px", {}, "redis", "release=compare_then_del", ""},
    {"stale_release", "redis/set_nx_px redis/lua redis/redisson", {}, "redis", "", ""},
    {"stale_release", programs, feature::lease, any_leasing_server, "", ""},
    {"stale_release_between", "redis/set_nx_px", {}, "redis", "release=compare_then_del", ""},
    {"failover_replication_cut", replicated, {}, redis_failover, "", ""},
    {"failover_replication_cut", programs, {}, redis_failover, "", ""},
    {"failover_replication_cut", plain_strings, {}, redis_failover, "wait_replicas=1", ""},
    {"failover_replication_cut", "redis/redisson", {}, redis_failover, "wait=none", ""},
    {"master_killed", replicated, {}, redis_failover, "", ""},
    {"master_killed", programs, {}, redis_failover, "", ""},
    {"master_killed", plain_strings, {}, redis_failover, "wait_replicas=1", ""},
    {"failover_planned", replicated, {}, redis_failover, "", ""},
    {"failover_planned", programs, {}, redis_failover, "", ""},
    {"redlock_two_down", "redis/redlock redis/redisson_red", {}, "redis-independent", "", ""},
    {"redlock_two_down", programs, {}, "redis-independent", "", ""},
    {"redlock_three_down", "redis/redlock redis/redisson_red", {}, "redis-independent", "", ""},
    {"redlock_three_down", programs, {}, "redis-independent", "", ""},
    {"redlock_restart_empty", "redis/redlock", {}, "redis-independent", "", ""},
    {"redlock_restart_empty", programs, {}, "redis-independent", "", ""},
    {"redlock_clock_jump", "redis/redlock", {}, "redis-independent", "", ""},
    {"redlock_clock_jump", programs, {}, "redis-independent", "", ""},
    {"redlock_even", "redis/redlock", {}, "redis-independent", "", ""},
    {"redlock_even", programs, {}, "redis-independent", "", ""},
    {"leader_killed", zookeepers, {}, "zookeeper-3 zookeeper-5", "", ""},
    {"leader_killed", "etcd/*", {}, "etcd-3 etcd-5", "", ""},
    {"leader_killed", programs, {}, "zookeeper-3 zookeeper-5 etcd-3 etcd-5", "", ""},
    {"minority_partition", zookeepers, {}, "zookeeper-3 zookeeper-5", "", ""},
    {"minority_partition", programs, {}, "zookeeper-3 zookeeper-5", "", ""},
    {"leader_partitioned", zookeepers, {}, "zookeeper-3 zookeeper-5", "", ""},
    {"leader_partitioned", programs, {}, "zookeeper-3 zookeeper-5", "", ""},
    {"server_killed", ours, {}, plain, "", ""},
    {"server_killed", programs, {}, any_server, "", ""},
    {"holder_cut_off", ours, {}, plain, "", ""},
    {"holder_cut_off", programs, {}, any_server, "", ""},
    {"connection_cut", "mysql/*", {}, "mysql", "", ""},
    {"connection_cut", "postgres/*", {}, "postgres", "", ""},
    {"connection_cut", programs, {}, any_server, "", ""},
    {"replica_promoted", "mysql/for_update mysql/unique_key", {}, "mysql-replicated", "", ""},
    {"replica_promoted", "mysql/unique_key", {}, "mysql-replicated", "sweep=3s", ""},
    {"replica_promoted_cut", "mysql/for_update", {}, "mysql-replicated", "", ""},
    {"replica_promoted_cut", "mysql/unique_key", {}, "mysql-replicated", "sweep=5s", ""},
    {"replica_promoted", of_each_kind, {}, "postgres-replicated", "", ""},
    {"replica_promoted_cut", of_each_kind, {}, "postgres-replicated", "", ""},
    {"replica_promoted_cut",
     "postgres/lease_row",
     {},
     "postgres-replicated",
     "synchronous_commit=local",
     ""},
    {"replica_promoted", programs, {}, "mysql-replicated postgres-replicated", "", ""},
    {"replica_promoted_cut", programs, {}, "mysql-replicated postgres-replicated", "", ""},
    {"two_writers", programs, {}, "mysql-galera", "", "writers=all"},
    {"two_writers", "mysql/for_update mysql/unique_key", {}, "mysql-galera", "", "writers=all"},
    {"unindexed_for_update", "mysql/for_update", {}, "mysql", "indexed=false", ""},
    {"unindexed_for_update", "mysql/for_update", {}, "mysql", "indexed=true", ""},
    {"duplicate_insert_deadlock", "mysql/unique_key", {}, "mysql", "", ""},
};

}  // namespace

const std::vector<scenario>& fault_catalogue() {
  return all_scenarios;
}

bool concerns(const scenario& s, std::string_view lock, features has) {
  const bool is_exclusive = !has.has(feature::shared) && !has.has(feature::optimistic);
  return is_exclusive && s.with.without(has).empty() && matches_any(s.locks, lock);
}

}  // namespace lockmark::workloads
