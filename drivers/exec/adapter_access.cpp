#include "drivers/exec/adapter_access.hpp"

#include <algorithm>

#include "harness/base/errors.hpp"
#include "harness/job/target/proxied.hpp"
#include "harness/job/target/scheme.hpp"
#include "harness/job/target/target.hpp"

namespace lockmark::exec {

void check_adapter_access(std::string_view lock, const std::string& url, bool has_tls) {
  const auto server = config::parse_target(url);
  if (!server) return;
  if (std::ranges::any_of(server->hosts, &host_port::is_unix_socket)) {
    throw usage_error("{}: the adapter cannot use a Unix socket; specify a host and a port", lock);
  }
  auto parameters = server->client_parameters;
  for (const char* of_lockmark : {"environment", "quota-percent"}) parameters.erase(of_lockmark);
  if (!parameters.empty()) {
    throw usage_error("{}: the adapter does not support the parameter {}; remove it from the URL",
                      lock, parameters.begin()->first);
  }
  const config::tls_access& tls = server->tls;
  if (!tls.on) return;
  if (!has_tls) throw usage_error("{}: the adapter does not support TLS", lock);
  if (tls.verify && !config::proxied_servers(*server).empty()) {
    throw usage_error(
        "{}: the adapter cannot verify the server's certificate through the proxy that rtt, "
        "network faults and audits need; use a target without TLS, or a built-in lock",
        lock);
  }
  const bool may_skip_checks = config::find_scheme(server->scheme)->negotiates_tls;
  const bool has_files = !tls.ca.empty() || !tls.cert.empty();
  if ((tls.verify || may_skip_checks) && !has_files && tls.server_name.empty()) return;
  throw usage_error(
      "{}: the adapter uses the system's trusted certificates and does not support the parameters "
      "ca, cert, verify and server-name",
      lock);
}

}  // namespace lockmark::exec
