// Housekeeping on PostgreSQL: the marker of a run in progress, and the tables of earlier runs.
#pragma once

#include <memory>

#include "harness/server_admin.hpp"

namespace lockmark::postgres {

// Covers the tables that the user owns and that are visible in its search_path.
std::unique_ptr<server_admin> make_admin(loop& l, const driver_setup& setup);

}  // namespace lockmark::postgres
