// Compares a planned load with the server's limits, for built-in locks and external clients alike.
#pragma once

#include <functional>
#include <memory>
#include <vector>

#include "harness/api/driver.hpp"

namespace lockmark::housekeeping {

// The driver of an external client cannot read the server's settings. A stand-in is a built-in
// lock on the same server that reads them instead. Each driver has a run id of its own.
using stand_in_maker = std::function<std::unique_ptr<driver>()>;

// The limit for each step before the load. Including program start and exit, a server that never
// completes a reply is refused within 5 s.
inline constexpr duration contact_timeout = std::chrono::seconds{4};

// The findings of the prepared `lock`, and those of the stand-in, if any, that depend on the number
// of clients. Throws what driver::preflight() throws.
task<std::vector<finding>> check_limits(loop& l, driver& lock, stand_in_maker stand_in, demand load,
                                        duration timeout = contact_timeout);

// The longest time that check_limits() takes with its default timeout.
duration time_to_check_limits(const stand_in_maker& stand_in);

}  // namespace lockmark::housekeeping
