#include "drivers/exec/adapter_access.hpp"

#include <algorithm>
#include <cstdlib>

#include "harness/base/errors.hpp"
#include "harness/config/proxied.hpp"
#include "harness/config/target.hpp"

namespace lockmark::exec {
namespace {

// The PostgreSQL adapters do not use libpq, so they would ignore these variables.
void check_libpq_environment(std::string_view lock) {
  for (const char* name : {"PGSSLMODE", "PGREQUIRESSL", "PGGSSENCMODE", "PGCHANNELBINDING"}) {
    const char* const set = std::getenv(name);
    const std::string_view value = set == nullptr ? "" : set;
    if (value != "require" && value != "1" && !value.starts_with("verify")) continue;
    throw usage_error(
        "{}: {} requires encryption, but the adapter does not support TLS; use a built-in postgres "
        "lock",
        lock, name);
  }
}

}  // namespace

void check_adapter_access(std::string_view lock, const std::string& url, bool has_tls) {
  const auto server = config::parse_target(url);
  if (!server) return;
  if (std::ranges::any_of(server->hosts, &config::host_port::is_unix_socket)) {
    throw usage_error("{}: the adapter cannot use a Unix socket; specify a host and a port", lock);
  }
  auto parameters = server->client_parameters;
  const bool uses_environment = parameters.erase("environment") == 0;
  if (!parameters.empty()) {
    throw usage_error("{}: the adapter does not support the parameter {}; remove it from the URL",
                      lock, parameters.begin()->first);
  }
  const config::tls_access& tls = server->tls;
  if (server->scheme.starts_with("postgres") && !tls.explicit_mode && uses_environment) {
    check_libpq_environment(lock);
  }
  if (!tls.on) return;
  if (!has_tls) throw usage_error("{}: the adapter does not support TLS", lock);
  if (tls.verify && !config::proxied_servers(*server).empty()) {
    throw usage_error(
        "{}: the adapter cannot verify the server's certificate through the proxy that rtt, "
        "network faults and audits need; use a target without TLS, or a built-in lock",
        lock);
  }
  if (tls.verify && tls.ca.empty() && tls.cert.empty() && tls.server_name.empty()) return;
  throw usage_error(
      "{}: the adapter uses the system's trusted certificates and does not support the parameters "
      "ca, cert, verify and server-name",
      lock);
}

}  // namespace lockmark::exec
