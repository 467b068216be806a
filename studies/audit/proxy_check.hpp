// A check of the audit that other commands need before they put a proxy in front of a server.
#pragma once

#include "harness/api/driver.hpp"

namespace lockmark::cli {

// Throws usage_error if the client reaches the server without the address that it is given, so that
// rtt and network faults would have no effect. It tries each client and target only once.
void check_proxy_is_used(const lock_kind& lock, const driver_setup& setup);

}  // namespace lockmark::cli
