// Housekeeping on ZooKeeper. A run's marker is the ephemeral node <root>/<run>/.running. A session
// outlives its process by the session timeout, so each heartbeat also writes to that node.
#pragma once

#include "harness/server_admin.hpp"

namespace lockmark::zookeeper {

std::unique_ptr<server_admin> make_admin(loop& l, const driver_setup& setup);

}  // namespace lockmark::zookeeper
