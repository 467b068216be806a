// Matches the locks that the user has named with the targets. These may make a name without a
// backend, such as "lua", unambiguous. Nothing that the user named is left out silently.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "runner/jobs/catalogue.hpp"
#include "runner/jobs/job_template.hpp"

namespace lockmark::cli {

// The full name of the lock on this target, which may be empty. A built-in lock takes precedence
// over a shipped client. Returns any other name as it is. Throws usage_error if it is ambiguous.
std::string full_lock_name(const catalogue& known, const std::string& name,
                           const std::string& target);

// For commands that take several locks. Moves --set lock= to --locks, and replaces each bare name
// with its lock on each of the targets. Throws usage_error.
void complete_lock_names(const catalogue& known, const std::vector<std::string>& targets,
                         command_options& given);

// For each of these locks that runs on none of the targets, a clause that gives its URL forms.
std::string needed_targets(const catalogue& known, const std::vector<std::string>& locks,
                           const std::vector<std::string>& targets);

// Warns about each pattern and client that matches none of the names that the command will test.
void warn_of_unused_locks(const catalogue& known, const command_options& given,
                          const std::vector<std::string>& targets,
                          const std::set<std::string>& tested);

// For commands that test one lock: the job with the full name of its lock. Throws usage_error and
// config_error.
config::job job_with_lock(const catalogue& known, const job_template& source,
                          const command_options& given);

// Throws usage_error if a name or pattern matches no lock.
void check_lock_patterns(const catalogue& known, const std::vector<std::string>& patterns);

// Warns that a target is left out. `name` must not contain a password.
void warn_of_unused_target(const std::string& name, const std::string& reason);

}  // namespace lockmark::cli
