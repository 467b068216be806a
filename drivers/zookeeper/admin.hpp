// Housekeeping on ZooKeeper. A run's marker is the ephemeral node <root>/<run>/.running. A
// heartbeat only checks that it still exists, so that the server counts no writes but those of the
// lock.
#pragma once

#include "harness/server_admin.hpp"

namespace lockmark::zookeeper {

std::unique_ptr<server_admin> make_admin(loop& l, const driver_setup& setup);

}  // namespace lockmark::zookeeper
