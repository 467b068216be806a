// Gives an open loop the clients that its rate needs.
#pragma once

#include <string>

#include "runner/execution/execute.hpp"

namespace lockmark::cli {

struct client_choice {
  bool was_raised = false;
  std::string note;  // for the user, before the run; may be empty
  bool are_too_few = false;
  std::uint64_t fewest = 0;  // for each instance, if a server refuses the raised number; 0: none
};

// Raises the clients of the request's job if the job allows that, and otherwise warns if they are
// too few. If the answer depends on the lock's latency, a short run with one client measures it.
// Throws usage_error and no_server.
client_choice size_clients(const catalogue& known, resolved_target& where, run_request& request);

}  // namespace lockmark::cli
