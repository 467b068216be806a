// Checks the names in the servers' certificates before an adapter starts. An adapter makes its own
// connections, and one that skips this check would send its login to the wrong server.
#pragma once

#include <string>
#include <vector>

#include "harness/base/async/loop.hpp"
#include "harness/job/target/target.hpp"

namespace lockmark::exec {

// Makes a TLS handshake with each host, and sends nothing else. Throws usage_error if a trusted
// certificate is for another name. Returns a warning for each host that did not answer in time.
// Skips servers that negotiate TLS within their protocol, which the cluster inspection covers.
task<std::vector<std::string>> check_certificate_names(loop& l, config::target servers);

}  // namespace lockmark::exec
