// Checks --locks, --client and --on, so that nothing that the user named is left out silently.
#pragma once

#include <string>
#include <vector>

#include "runner/jobs/catalogue.hpp"

namespace lockmark::cli {

// Throws usage_error if a name or pattern matches no lock.
void check_lock_patterns(const catalogue& known, const std::vector<std::string>& patterns);

// Warns that a target is left out. `name` must not contain a password.
void warn_of_unused_target(const std::string& name, const std::string& reason);

}  // namespace lockmark::cli
