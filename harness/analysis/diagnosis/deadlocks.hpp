// The deadlocks of a run: between keys, inside the server, and over a connection pool.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "harness/analysis/result.hpp"

namespace lockmark::run {

// The cycles that the clients' history shows, or the attempts that the server aborted if these are
// more.
std::uint64_t deadlocks_of(const result& r);

// Shows one cycle and says what to change. REQUIRES: deadlocks_of(r) > 0.
std::string describe_deadlocks(const result& r);

// Each returns nothing unless this cause limited the run. `busy_ns` is the time that all clients
// spent in attempts.
std::optional<cause> find_deadlocks(const result& r, double busy_ns);
std::optional<cause> find_starved_holders(const result& r);

}  // namespace lockmark::run
