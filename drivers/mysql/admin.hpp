// Housekeeping on MySQL and MariaDB.
//
// A run's marker is the user lock "<prefix>lockmark_<run>", which ends with its connection. Its
// data are the tables "<prefix>lockmark_<run>_<lock>". User locks are not replicated, so every
// server behind the target's addresses is consulted.
#pragma once

#include "harness/server_admin.hpp"

namespace lockmark::mysql {

std::unique_ptr<server_admin> make_admin(loop& l, const driver_setup& setup);

}  // namespace lockmark::mysql
