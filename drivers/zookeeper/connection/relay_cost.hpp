// Measures the latency that the relay (relay.hpp) adds to a request.
#pragma once

#include <memory>

#include "drivers/zookeeper/connection/handle.hpp"

namespace lockmark::zookeeper {

// The security in use, and the relay's cost under the name "relay", which reports show. Empty if
// the target needs no relay. Sends reads for about a quarter of a second. REQUIRES: nobody else
// uses `zk`.
task<description> describe_relay(loop& l, servers where, std::shared_ptr<handle> zk,
                                 time_point deadline);

}  // namespace lockmark::zookeeper
