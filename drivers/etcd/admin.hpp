// Housekeeping on etcd. It never compacts, defragments or disarms an alarm.
//
// The marker of a run is the key "<prefix>lockmark/<run>/.running" under a lease, because etcd ties
// nothing to a connection.
#pragma once

#include <memory>

#include "harness/server_admin.hpp"

namespace lockmark::etcd {

std::unique_ptr<server_admin> make_admin(loop& l, const driver_setup& setup);

}  // namespace lockmark::etcd
