// Checks that the deployments of redis+independent or redis+clusters do not share their keys.
// Otherwise one server has several votes in a Redlock.
#pragma once

#include <string>
#include <vector>

#include "drivers/redis/connection/connection.hpp"
#include "harness/api/server_admin.hpp"

namespace lockmark::redis {

// The defect of a target that lists these two deployments.
cluster_status not_independent(const std::string& one, const std::string& other);

// Writes a key through each connection and looks for it through the others, with only SET and DEL.
// The keys start with `stem`.
task<cluster_status> check_independence(loop& l, std::vector<connection*> deployments,
                                        std::string stem, time_point deadline);

}  // namespace lockmark::redis
