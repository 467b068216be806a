// How a local MariaDB or MySQL takes the user's settings.
#include "deploy/local/server_settings.hpp"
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
    .apply = add_mariadb_setting};

}  // namespace lockmark::local
