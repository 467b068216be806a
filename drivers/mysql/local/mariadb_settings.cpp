// How a local MariaDB or MySQL takes the user's settings.
#include <array>

#include "deploy/local/ask.hpp"
#include "deploy/local/server_settings.hpp"
#include "drivers/mysql/connection/overrides.hpp"
#include "drivers/mysql/local/mariadb.hpp"
#include "harness/base/glob.hpp"
#include "harness/base/strings.hpp"

namespace lockmark::local {
namespace {

// The value of --log-bin is a file name, so log_bin=OFF would turn the log on.
void add_mariadb_setting(server_spec& server, const std::string& name, const std::string& value) {
  if (normalized_setting(name) != "log_bin") {
    server.argv.push_back("--" + name + "=" + value);
  } else if (matches_any("off false no 0", lower_case(value))) {
    server.argv.emplace_back("--skip-log-bin");
  } else {
    server.argv.emplace_back("--log-bin=binlog");
  }
}

// A few options set a variable of another name. MariaDB 10 has only the tx_ names.
std::optional<std::string> read_mariadb_setting(const cluster_info& cluster,
                                                const std::string& name) {
  const std::string variable = normalized_setting(name);
  std::string alias = variable == "default_time_zone" ? "time_zone" : variable;
  if (alias.starts_with("transaction_")) alias.replace(0, alias.find('_'), "tx");
  const std::string reply = ask_mariadb(
      cluster, cluster.servers.front(),
      "SHOW GLOBAL VARIABLES WHERE Variable_name IN ('" + variable + "', '" + alias + "')");
  const std::size_t tab = reply.find('\t');
  if (tab == std::string::npos) return std::nullopt;
  return reply.substr(tab + 1, reply.find('\n', tab) - tab - 1);
}

constexpr auto mariadb_units =
    std::to_array<setting_unit>({{"k", 0x1p10}, {"m", 0x1p20}, {"g", 0x1p30}, {"t", 0x1p40}});

constexpr auto mariadb_dependencies = std::to_array<setting_dependency>({
    {"sync_binlog binlog_*commit* binlog_expire_* expire_logs_days max_binlog_size log_*_updates",
     "log_bin"},
    {"binlog_commit_wait_usec", "binlog_commit_wait_count"},
    {"binlog_group_commit_sync_no_delay_count", "binlog_group_commit_sync_delay"},
    {"rpl_semi_sync_master_*", "rpl_semi_sync_master_enabled"},
    {"thread_pool_*", "thread_handling", "one-thread-per-connection no-threads"},
    {"thread_cache_size", "thread_handling", "pool-of-threads"},
    {"innodb_print_all_deadlocks innodb_deadlock_report", "innodb_deadlock_detect"},
    {"log_queries_not_using_indexes log_slow_*_statements log_slow_verbosity", "slow_query_log"},
    {"query_cache_*", "query_cache_type"},
    {"performance_schema_*", "performance_schema"},
    {"wsrep_*", "wsrep_on"},
});

}  // namespace

// The globs also cover the abbreviations and prefixes that the server accepts, such as --bind and
// --loose-port.
const setting_rules mariadb_setting_rules{
    .reserved =
        "por* *_port extra_p* bind* admin_* mysqlx* sock* data* based* tmpd* *dir *_file *_path "
        "*_directory *directories pid* log_error plugin* early_plugin* init_* initialize* user "
        "chr* "
        "daemon* boot* help version *defaults* ssl* secure_file* server_id read_only "
        "super_read_only wsrep_on wsrep_provider* wsrep_cluster* wsrep_node* wsrep_sst* "
        "wsrep_notify* wsrep_new* skip_* loose_* enable_* disable_* maximum_* autoset_*",
    .warnings =
        "adjusted to|wasn't recognized|was not recognized|does nothing|option prefix|ignoring|"
        "ignored|changed limits",
    .apply = add_mariadb_setting,
    .read = read_mariadb_setting,
    .units = mariadb_units,
    .need_replicas = "rpl_* slave_parallel_* replica_* relay_log* sync_relay_*",
    .dependencies = mariadb_dependencies,
    .overrides = mysql::overrides};

}  // namespace lockmark::local
