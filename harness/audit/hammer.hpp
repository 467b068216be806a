// Many clients contend for a few keys on threads of their own, and check each other's holds.
#pragma once

#include <cstdint>

#include "harness/driver.hpp"

namespace lockmark::audit {

struct hammering {
  std::uint32_t threads = 1;   // each with its own loop
  std::uint32_t sessions = 2;  // per thread
  std::uint32_t clients = 4;   // per session
  std::uint32_t keys = 1;      // chosen at random
  std::uint32_t cycles = 300;  // successful ones, for all clients together
  std::uint32_t holders = 1;   // allowed at once, or 0 for any number
  duration wait = std::chrono::seconds{2};
  duration limit = std::chrono::minutes{3};
  connection_mode connections{};
  std::uint32_t first_key = 0;
  duration grace = std::chrono::seconds{30};
};

struct damage {
  std::uint64_t granted = 0;      // cycles that were granted and released, or committed
  std::uint64_t overlaps = 0;     // grants while the key already had all its holders
  std::uint64_t tokens_fell = 0;  // grants whose fencing token was not above the previous one
  std::uint64_t lost_holds = 0;   // releases that returned not_owner
  std::uint64_t refused = 0;      // acquires that were certainly not granted
  std::uint64_t conflicts = 0;    // optimistic commits that were refused
  std::uint64_t doubts = 0;
};

// Runs until all cycles are done or the limit has passed. `d` is prepared. Rethrows the exceptions
// of calls.
damage hammer(driver& d, const lock_kind& kind, const hammering& how);

// The same for a read-write lock. Half of the sessions write, and each half does all the cycles.
struct two_halves {
  driver& readers;
  const lock_kind& reader;
  driver& writers;
  const lock_kind& writer;
};
damage hammer(const two_halves& both, const hammering& how);

}  // namespace lockmark::audit
