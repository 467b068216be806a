#include "drivers/mysql/connection/servers.hpp"

#include <fmt/core.h>

#include "harness/api/driver.hpp"
#include "harness/base/async/client_key.hpp"
#include "harness/job/target/proxied.hpp"

namespace lockmark::mysql {
namespace {

[[noreturn]] void refuse(std::string_view what) {
  throw usage_error(
      "target: {}; expected mysql://user:password@host:port/database or mysql+galera://...", what);
}

}  // namespace

std::string endpoint::shown() const {
  return fmt::format("mysql://{}/{}", to_string(host_port{host, port}), database);
}

servers read_servers(std::string_view url) {
  const auto parsed = config::parse_target(url);
  if (!parsed) refuse(parsed.error().sentence);
  const config::target& t = *parsed;
  servers all;
  all.galera = t.scheme == "mysql+galera";
  if (!all.galera && t.scheme != "mysql") refuse("not a mysql:// URL");
  if (t.path.empty()) refuse("the database is missing");
  const auto writers = t.query.find("writers");
  if (writers != t.query.end() && !all.galera)
    refuse("the writers parameter applies only to mysql+galera");
  all.all_write = writers != t.query.end() && writers->second == "all";
  if (!t.nat.empty()) refuse("the nat parameter does not apply to MySQL");
  if (!t.client_parameters.empty()) {
    refuse(fmt::format("parameter '{}' is not supported", t.client_parameters.begin()->first));
  }
  check_key_passphrase(t.tls.key, t.tls.key_password);
  for (const host_port& h : t.hosts) {
    all.hosts.push_back({.host = h.host,
                         .port = h.port,
                         .user = t.user.empty() ? "root" : t.user,
                         .password = t.password,
                         .database = t.path,
                         .tls = t.tls,
                         .default_user = t.user.empty(),
                         .password_from = t.password_from});
    config::tls_access& tls = all.hosts.back().tls;
    tls.server_name = config::certificate_name(t, h);
    // As MySQL's and MariaDB's own clients do.
    if (!tls.explicit_mode && !h.is_unix_socket()) tls.preferred = true;
  }
  return all;
}

}  // namespace lockmark::mysql
