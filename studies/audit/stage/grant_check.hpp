// Checks that an external client's grants depend on replies that pass the proxy.
#pragma once

#include "studies/audit/stage/bench.hpp"

namespace lockmark::audit {

// Holds back all traffic while the client acquires a new key. If it gets the lock anyway, another
// process shows why: either nothing was locked (subject::false_grant), or the client has another
// way to the server (subject::bypasses_proxy). Heartbeats through the proxy cannot hide either.
task<void> check_grants(bench& on);

// The same check on a run of its own, for commands other than the audit. Throws no_server and
// usage_error, as the driver does.
bool bypasses_proxy(const subject& s);

}  // namespace lockmark::audit
