// How a local Redis takes the user's settings.
#include <algorithm>

#include "deploy/local/server_settings.hpp"
#include "drivers/redis/local/redis.hpp"

namespace lockmark::local {
namespace {

// The last value on the command line wins, also over the file that a failover rewrites.
void add_redis_setting(server_spec& server, const std::string& name, const std::string& value) {
  if (std::ranges::count(server.argv, "--sentinel") > 0) return;
  server.argv.insert(server.argv.end(), {"--" + name, value});
}

}  // namespace

const setting_rules redis_setting_rules{
    .reserved =
        "port *_port bind* protected_mode unixsocket* dir *file *filename *dirname include "
        "loadmodule enable_* daemonize supervised syslog_* sentinel user masteruser primaryuser "
        "rename_command replicaof slaveof *_announce_* cluster_enabled tls_cluster tls_replication "
        "rdma*",
    .ignored = "list_max_ziplist_entries list_max_ziplist_value lua_replicate_commands",
    .warnings = "has been reduced",
    .apply = add_redis_setting};

}  // namespace lockmark::local
