// How a local etcd takes the user's settings.
#include "deploy/local/server_settings.hpp"
#include "drivers/etcd/local/etcd.hpp"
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
  return skips_sync ? "as the kernel writes" : "";
}

}  // namespace

const setting_rules etcd_setting_rules{
    .reserved =
        "name *_dir *_file *_urls *_address initial_cluster* discovery* proxy* force_new_cluster "
        "*auto_tls *cert_auth log_output* enable_grpc_gateway version help h",
    .warnings = "no longer supported",
    .apply = add_etcd_setting,
    .durability = etcd_durability};

}  // namespace lockmark::local
