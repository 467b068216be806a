// Finds the runs that have data on a server and decides which of them are abandoned.
#pragma once

#include <exception>
#include <string>
#include <vector>

#include "harness/api/server_admin.hpp"

namespace lockmark::housekeeping {

// How long a run must stay unchanged to count as abandoned. It is longer than a starting run goes
// without its marker.
inline constexpr duration observation_time = std::chrono::seconds{5};

struct surveyed_run {
  stored_run stored;
  bool in_progress = false;
};

// Lists all runs, or those in `ids` if it is not empty, and watches them until each has shown
// activity or has been idle and lost its marker. A run whose marker never expires counts as in
// progress. Runs that clean up meanwhile are left out. Changes nothing on the server.
task<std::vector<surveyed_run>> survey(loop& l, server_admin& admin, std::vector<std::string> ids);

// Lists the runs once more and updates `runs`, for use after a delay such as a prompt.
task<void> refresh(loop& l, server_admin& admin, std::vector<surveyed_run>& runs);

// The sentence for a run whose clean-up failed, with the command that completes it. `target` is
// redacted.
std::string leftovers_warning(const std::string& cause, const std::string& target,
                              const names& run);

// The same for a run on a split target, which has data on servers that its clean-up did not reach.
std::string split_leftovers_warning(const names& run);

// Appends `more`, such as one of these warnings, to the error's message and keeps its kind.
[[noreturn]] void rethrow_with(const std::exception_ptr& why, const std::string& more);

}  // namespace lockmark::housekeeping
