// Asks an external client which features it has.
#pragma once

#include "harness/api/external_session.hpp"
#include "runner/servers/resolved_target.hpp"

namespace lockmark::cli {

// Starts the client once and reads its handshake. Throws usage_error and no_server.
declared_client ask_client(const lock_kind& lock, const option_values& options,
                           const resolved_target& where, const std::string& prefix);

}  // namespace lockmark::cli
