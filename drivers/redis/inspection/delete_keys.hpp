// Deletes keys by name, in batches that neither block a server nor span Cluster slots.
#pragma once

#include <span>
#include <string>

#include "drivers/redis/connection/connection.hpp"

namespace lockmark::redis {

// `c` is a connection to `where`. Throws no_server if any key may remain.
task<void> delete_keys(connection& c, const target& where, std::span<const std::string> keys,
                       time_point deadline);

}  // namespace lockmark::redis
