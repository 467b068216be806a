// A target's URL that leads through addresses other than the servers' own.
#pragma once

#include <map>
#include <string>

#include "harness/job/target/target.hpp"

namespace lockmark::faults {

// Keyed by the servers' addresses without the detour.
using detours = std::map<host_port, host_port>;

// The URL with the hosts that have a detour replaced, with a `nat` for the addresses that servers
// announce of each other, and with the servers' own names (harness/job/target/proxied.hpp). The
// rest stays as written, passwords too. REQUIRES: a URL of a network target.
std::string url_by(const std::string& url, const detours& ways);

}  // namespace lockmark::faults
