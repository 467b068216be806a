// The commands, keys and channels that a lock needs: as an ACL rule, and as checks before a run.
#pragma once

#include <optional>
#include <set>
#include <string>

#include "drivers/redis/inspection/inspector.hpp"
#include "drivers/redis/locks/lock_driver.hpp"

namespace lockmark::redis {

// The commands that the lock may send, including those in its scripts, in lower case.
std::set<std::string> commands_of(const recipe& lock, const run_data& run);

// ACL SETUSER with the least rights, quoted for redis-cli. It takes no right from an existing user.
std::string acl_command(const recipe& lock, const run_data& run);

// Tries the lock's keys, scripting and pub/sub without changing any data, and returns the first
// refusal. `has_scripts`: the masters have cached the lock's scripts. `c` is not usable afterwards.
// Throws no_server.
task<std::optional<finding>> check_permissions(loop& l, connection& c, const recipe& lock,
                                               const run_data& run, bool has_scripts,
                                               time_point deadline);

// Returns a finding if the lock should wait for replicas and this master does not allow it.
task<std::optional<finding>> check_replica_wait(inspector& master, const recipe& lock,
                                                const run_data& run, time_point deadline);

}  // namespace lockmark::redis
