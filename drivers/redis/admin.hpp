// Housekeeping on Redis: run markers, the maxmemory quota, the cluster inspection, and the keys of
// earlier runs.
//
// A run's marker is a key with an expiry, which needs only SET. If pub/sub is allowed, the run also
// subscribes to a channel of the same name, which protects it while its process is paused.
#pragma once

#include <memory>

#include "harness/server_admin.hpp"

namespace lockmark::redis {

std::unique_ptr<server_admin> make_admin(loop& l, const driver_setup& setup);

}  // namespace lockmark::redis
