// Helpers for the options of the locks on PostgreSQL.
#pragma once

#include "drivers/sql/options.hpp"
#include "harness/base/words.hpp"

namespace lockmark::postgres {

// For locks that write: what a commit waits for.
inline constexpr lock_option commit_option{
    .name = "synchronous_commit",
    .values = "server, on, local, off",
    .preset = "server",
    .help =
        "PostgreSQL's synchronous_commit setting for the lock's sessions. 'server' keeps the "
        "server's setting. A commit waits for the disk and synchronous standbys with 'on', for the "
        "local disk with 'local', and for neither with 'off'",
    .accepts = [](std::string_view v) { return is_one_of(v, "server on local off"); }};

}  // namespace lockmark::postgres
