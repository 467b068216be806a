// Finds the likely mistakes that an adapter's handshake reveals.
#pragma once

#include <string>
#include <vector>

#include "drivers/exec/wire.hpp"

namespace lockmark::exec {

// One message for each feature that lockmark does not know, and for each of the user's options that
// the adapter never reads. `command` starts the adapter, and its source files are searched for
// options that it reads after the handshake.
std::vector<std::string> handshake_warnings(const answer& ready, const option_values& options,
                                            const std::vector<std::string>& command);

}  // namespace lockmark::exec
