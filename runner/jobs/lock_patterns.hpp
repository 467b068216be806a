// Checks --locks, --client and --on, so that nothing that the user named is left out silently.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "runner/jobs/catalogue.hpp"
#include "runner/jobs/options.hpp"

namespace lockmark::cli {

// Throws usage_error if a name or pattern matches no lock.
void check_lock_patterns(const catalogue& known, const std::vector<std::string>& patterns);

// Warns about each pattern and client that matches none of the names that the command will test.
void warn_of_unused_locks(const command_options& given, const std::set<std::string>& tested);

// Warns that a target is left out. `name` must not contain a password.
void warn_of_unused_target(const std::string& name, const std::string& reason);

}  // namespace lockmark::cli
