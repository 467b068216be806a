// Message framing for the wire protocols of the supported servers.
#pragma once

#include <string_view>

#include "harness/api/framing.hpp"

namespace lockmark::framing {

// Returns the factory for a target's URL scheme, such as "redis+cluster" or "postgres". Traffic of
// any other scheme is split into bursts (see bursts.hpp).
framer_factory for_scheme(std::string_view scheme);

}  // namespace lockmark::framing
