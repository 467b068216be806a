// Settles whether the connections to a target are encrypted, for code that cannot negotiate that.
//
// Without a TLS mode, the clients of MySQL and PostgreSQL use TLS if the server offers it, and
// libpq also reads its environment. An adapter's library has other defaults. lockmark therefore
// logs in as a built-in lock would, and writes the outcome into the URL.
#pragma once

#include <string>

#include "harness/api/driver.hpp"

namespace lockmark::cli {

// Adds the security settings of PGSSLMODE and the like to the URL.
std::string with_inherited_security(std::string url);

// Changes `url`, or for an exec: target the option `server`. Returns true if the server is known to
// offer no TLS. Throws usage_error if the target requires TLS and the server cannot provide it.
bool settle_transport(std::string& url, option_values& options);

}  // namespace lockmark::cli
