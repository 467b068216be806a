// How a local Redis takes the user's settings.
#include <algorithm>
#include <array>

#include "deploy/local/ask.hpp"
#include "deploy/local/server_settings.hpp"
#include "drivers/redis/local/redis.hpp"
#include "harness/base/strings.hpp"

namespace lockmark::local {
namespace {

// The last value on the command line wins, also over the file that a failover rewrites.
void add_redis_setting(server_spec& server, const std::string& name, const std::string& value) {
  if (std::ranges::count(server.argv, "--sentinel") > 0) return;
  server.argv.insert(server.argv.end(), {"--" + name, value});
}

// The reply has the lines "*2", "$SIZE", the name, "$SIZE" and the value.
std::optional<std::string> read_redis_setting(const cluster_info& cluster,
                                              const std::string& name) {
  const auto until_quit = [](std::string_view reply) {
    return reply.ends_with("\n+OK\r\n") ? verdict::ready : verdict::more;
  };
  const std::string request = redis_login(cluster.target) + "CONFIG GET " + name + "\r\nQUIT\r\n";
  const std::string reply = ask_server(cluster, cluster.servers.front(), {request, until_quit});
  const std::vector<std::string_view> lines = split(reply, '\n');
  const auto start = std::ranges::find(lines, "*2\r");
  if (lines.end() - start <= 4) return std::nullopt;
  return std::string(trimmed(start[4]));
}

constexpr auto redis_units = std::to_array<setting_unit>(
    {{"b", 1}, {"k", 1e3}, {"m", 1e6}, {"g", 1e9}, {"kb", 0x1p10}, {"mb", 0x1p20}, {"gb", 0x1p30}});

constexpr auto redis_dependencies = std::to_array<setting_dependency>({
    {"appendfsync no_appendfsync_* aof_* auto_aof_*", "appendonly"},
    {"stop_writes_on_bgsave_error", "save"},
    {"maxmemory_policy maxmemory_samples maxmemory_eviction_* lazyfree_lazy_eviction", "maxmemory"},
    {"lfu_*", "maxmemory-policy", "noeviction *-lru *-random *-ttl"},
    {"active_defrag_*", "activedefrag"},
    {"io_threads_do_reads", "io-threads", "1"},
    {"min_*_max_lag", "min-replicas-to-write"},
    {"min_*_to_write", "min-replicas-max-lag"},
    {"slowlog_max_len", "slowlog-log-slower-than", "-1"},
    {"cluster_*", "cluster-enabled"},
    {"tls_*", "tls-port"},
});

}  // namespace

const setting_rules redis_setting_rules{
    .reserved =
        "port *_port bind* protected_mode unixsocket* dir *file *filename *dirname include "
        "loadmodule enable_* daemonize supervised syslog_* sentinel user masteruser primaryuser "
        "rename_command replicaof slaveof *_announce_* cluster_enabled tls_cluster tls_replication "
        "rdma*",
    .ignored = "list_max_ziplist_entries list_max_ziplist_value lua_replicate_commands",
    .warnings = "has been reduced",
    .apply = add_redis_setting,
    .read = read_redis_setting,
    .units = redis_units,
    .need_replicas = "repl_* replica_* slave_*",
    .dependencies = redis_dependencies};

}  // namespace lockmark::local
