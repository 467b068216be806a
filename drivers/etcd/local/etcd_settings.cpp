// How a local etcd takes the user's settings.
#include <array>

#include "deploy/local/server_settings.hpp"
#include "deploy/local/versions.hpp"
#include "drivers/etcd/local/etcd.hpp"
#include "harness/base/durability.hpp"
#include "harness/base/glob.hpp"
#include "harness/base/lists.hpp"

namespace lockmark::local {
namespace {

void add_etcd_setting(server_spec& server, const std::string& name, const std::string& value) {
  server.argv.push_back("--" + name + "=" + value);
}

// These are the spellings that Go reads as true.
std::string_view etcd_durability(const server_settings& settings) {
  const bool skips_sync =
      matches_any("1 t T true True TRUE", found_in(settings, "unsafe-no-fsync"));
  return skips_sync ? durability::left_to_kernel : "";
}

// etcd cannot be asked for its flags. It rejects invalid values, except for those handled here.
std::optional<std::string> read_etcd_setting(const cluster_info& cluster, const std::string& name) {
  if (name == "cert-file") return kind_of(cluster.topology).ends_with("-tls") ? "set" : "";
  if (name == "peer-cert-file") return "";
  const server_settings settings = settings_in(cluster.topology);
  if (!settings.contains(name)) return std::nullopt;
  const std::string& given = settings.at(name);
  if (name == "snapshot-count" && given == "0") return "100000";
  if (name == "bcrypt-cost" && !matches_any("[4-9] [12][0-9] 3[01]", given)) return "10";
  const bool counts_revisions = found_in(settings, "auto-compaction-mode") != "periodic";
  if (name == "auto-compaction-retention" && counts_revisions && matches_any("*[hms]", given)) {
    return "one revision per nanosecond, unless auto-compaction-mode is periodic";
  }
  return given;
}

constexpr auto etcd_dependencies = std::to_array<setting_dependency>({
    {"auto_compaction_mode", "auto-compaction-retention"},
    {"grpc_keepalive_timeout", "grpc-keepalive-interval", "0 0s"},
    {"grpc_keepalive_interval", "grpc-keepalive-timeout", "0 0s"},
    {"cipher_suites tls_* client_cert_*", "cert-file"},
    {"peer_cert_*", "peer-cert-file"},
});

}  // namespace

const setting_rules etcd_setting_rules{
    .reserved =
        "name *_dir *_file *_urls *_address initial_cluster* discovery* proxy* force_new_cluster "
        "*auto_tls *cert_auth log_output* enable_grpc_gateway version help h",
    .warnings = "no longer supported",
    .apply = add_etcd_setting,
    .durability = etcd_durability,
    .read = read_etcd_setting,
    .dependencies = etcd_dependencies};

}  // namespace lockmark::local
