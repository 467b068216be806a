// The locks on MySQL and MariaDB: the rows of `lockmark list`.
#pragma once

#include "drivers/mysql/backend.hpp"
#include "drivers/sql/options.hpp"
#include "harness/api/driver.hpp"

namespace lockmark::mysql {

// One lock each, in the file of its name; variants share a file.
lock_kind for_update();
lock_kind unique_key();
lock_kind unique_key_reentrant();
lock_kind get_lock();
lock_kind shedlock();
lock_kind optimistic_version();
lock_kind optimistic_update_time();

}  // namespace lockmark::mysql
