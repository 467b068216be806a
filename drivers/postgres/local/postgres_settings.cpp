// How a local PostgreSQL takes the user's settings.
#include "deploy/local/server_settings.hpp"
#include "drivers/postgres/local/postgres.hpp"

namespace lockmark::local {
namespace {

void add_postgres_setting(server_spec& server, const std::string& name, const std::string& value) {
  if (server.name != "pgbouncer") server.argv.push_back("--" + name + "=" + value);
}

}  // namespace

const setting_rules postgres_setting_rules{
    .reserved =
        "port listen_addresses unix_socket_* bonjour* *_directory *_file *_command *_library "
        "*_libraries *_path jit_provider ssl logging_collector primary_* hot_standby "
        "recovery_target*",
    // A name with a dot belongs to an extension, and none is loaded. Each transaction replaces the
    // others with default_transaction_isolation and the like.
    .ignored = "*.* transaction_isolation transaction_read_only transaction_deferrable",
    .apply = add_postgres_setting};

}  // namespace lockmark::local
