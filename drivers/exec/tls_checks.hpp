// Checks of an adapter's TLS before it gets a login for the real servers. An adapter makes its own
// connections. Its library may not check the server's name, or may ignore the TLS parameters of a
// URL, and MySQL and PostgreSQL would then accept its plain text.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "drivers/connection_dialect.hpp"
#include "harness/base/async/loop.hpp"
#include "harness/job/target/target.hpp"

namespace lockmark::exec {

// Makes a TLS handshake with each host, and sends nothing else. Throws usage_error if a trusted
// certificate is for another name. Returns a warning for each host that did not answer in time.
// Skips servers that negotiate TLS within their protocol, which the cluster inspection covers.
task<std::vector<std::string>> check_certificate_names(loop& l, config::target servers);

struct decoy_client {
  std::function<task<void>(config::target)> connect;
  std::function<void()> stop;  // called once its first bytes have arrived
};

// Makes a client connect to a decoy in place of the target's servers, and returns whether it asked
// for TLS. Empty if it sent nothing. Throws no_server if there is no free port.
task<std::optional<bool>> asks_decoy_for_tls(loop& l, connection_string::dialect backend,
                                             config::target real, decoy_client client);

}  // namespace lockmark::exec
