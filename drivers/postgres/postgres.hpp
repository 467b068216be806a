// The locks on PostgreSQL: the rows of `lockmark list`.
#pragma once

#include "drivers/postgres/backend.hpp"
#include "drivers/sql/options.hpp"
#include "harness/api/driver.hpp"

namespace lockmark::postgres {

lock_kind advisory();         // advisory.cpp
lock_kind advisory_shared();  // advisory.cpp
lock_kind advisory_xact();    // advisory.cpp
lock_kind for_update();       // for_update.cpp
lock_kind unique_key();       // unique_key.cpp
lock_kind lease_row();        // lease_row.cpp

}  // namespace lockmark::postgres
