#include "runner/execution/verdict_setup.hpp"

#include "drivers/backends.hpp"
#include "harness/job/target/target.hpp"
#include "runner/servers/admins.hpp"

namespace lockmark::cli {
namespace {

features usual_expiry_on(std::string_view scheme) {
  return scheme == "tcp" ? features{} : backends::of<&backend::client_expiry>(scheme);
}

}  // namespace

void set_up_verdicts(const resolved_target& where, run::setup& s) {
  const auto option = s.job.options.find("server");
  const bool by_option = where.form == "exec" && option != s.job.options.end();
  const auto server = config::parse_target(by_option ? option->second : where.url);
  if (server) s.secrets = {server->password, server->sentinel_password, server->tls.key_password};
  run::server_location& servers = s.servers.emplace();
  if (server) servers.hosts = server->hosts;
  servers.programs = server_programs_for(server ? server->scheme : where.form);
  if (!s.lock.name.starts_with("exec/")) return;
  run::external_client& client = s.external.emplace();
  client.has_server = where.form != "exec";
  if (s.lock.name == "exec/lock")
    client.assumed_expiry = usual_expiry_on(server ? server->scheme : "");
}

}  // namespace lockmark::cli
