// How a local PostgreSQL takes the user's settings.
#include <array>

#include "deploy/local/ask.hpp"
#include "deploy/local/server_settings.hpp"
#include "drivers/postgres/connection/overrides.hpp"
#include "drivers/postgres/local/postgres.hpp"
#include "harness/base/lists.hpp"
#include "harness/base/strings.hpp"

namespace lockmark::local {
namespace {

void add_postgres_setting(server_spec& server, const std::string& name, const std::string& value) {
  if (server.name != "pgbouncer") server.argv.push_back("--" + name + "=" + value);
}

// The value has a unit only if the user gave one, because each setting has its own default unit.
std::optional<std::string> read_postgres_setting(const cluster_info& cluster,
                                                 const std::string& name) {
  const std::string given = found_in(settings_in(cluster.topology), name);
  const bool is_number = given.find_first_not_of("-.0123456789") == std::string::npos;
  const std::string normal = normalized_setting(name);
  const std::string shown = "current_setting('" + normal + "')";
  const std::string plain = "(SELECT setting FROM pg_settings WHERE name = '" + normal + "'), ";
  const std::string reply =
      ask_postgres(cluster, cluster.servers.front(),
                   "SELECT COALESCE(" + (is_number ? plain : "") + shown + ");");
  if (reply.empty()) return std::nullopt;
  return std::string(trimmed(reply));
}

constexpr auto postgres_units = std::to_array<setting_unit>({{"b", 1},
                                                             {"kb", 0x1p10},
                                                             {"mb", 0x1p20},
                                                             {"gb", 0x1p30},
                                                             {"tb", 0x1p40},
                                                             {"us", 1},
                                                             {"ms", 1e3},
                                                             {"s", 1e6},
                                                             {"min", 60e6},
                                                             {"h", 3600e6},
                                                             {"d", 86400e6}});

constexpr auto postgres_dependencies = std::to_array<setting_dependency>({
    {"wal_sync_method commit_delay commit_siblings", "fsync"},
    {"commit_siblings", "commit_delay"},
    {"autovacuum", "track_counts"},
    {"autovacuum_naptime autovacuum_*_threshold autovacuum_*_scale_factor", "autovacuum"},
    {"bgwriter_lru_multiplier", "bgwriter_lru_maxpages"},
    {"log_filename log_rotation_* log_truncate_on_rotation", "logging_collector"},
    {"jit_*", "jit"},
    {"geqo_*", "geqo"},
    {"ssl_*", "ssl"},
});

}  // namespace

const setting_rules postgres_setting_rules{
    .reserved =
        "port listen_addresses unix_socket_* bonjour* *_directory *_file *_command *_library "
        "*_libraries *_path jit_provider ssl logging_collector primary_* hot_standby "
        "recovery_target*",
    // A name with a dot belongs to an extension, and none is loaded. Each transaction replaces the
    // others with default_transaction_isolation and the like.
    .ignored = "*.* transaction_isolation transaction_read_only transaction_deferrable",
    .apply = add_postgres_setting,
    .read = read_postgres_setting,
    .units = postgres_units,
    .need_replicas =
        "hot_standby_feedback max_standby_* wal_receiver_* wal_sender_* recovery_min_*",
    .dependencies = postgres_dependencies,
    .overrides = postgres::overrides};

}  // namespace lockmark::local
