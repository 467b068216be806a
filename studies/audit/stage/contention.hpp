// Many clients contend for a few keys at full speed, on threads of their own.
#pragma once

#include <cstdint>
#include <vector>

#include "harness/api/driver.hpp"
#include "studies/audit/model/history.hpp"

namespace lockmark::audit {

struct contention {
  std::uint32_t threads = 1;   // each with its own loop
  std::uint32_t sessions = 2;  // per thread
  std::uint32_t clients = 4;   // per session
  std::uint32_t keys = 1;      // chosen at random
  std::uint32_t cycles = 300;  // successful ones, for all clients of a contender together
  duration wait = std::chrono::seconds{2};
  duration limit = std::chrono::minutes{3};
  connection_mode connections{};
  std::uint32_t first_key = 0;
  duration grace = std::chrono::seconds{30};
  duration lease = std::chrono::seconds{60};
};

// A lock, or one half of a read-write lock.
struct contender {
  driver* locks = nullptr;  // prepared
  bool is_shared = false;   // see seat
  bool is_reader = false;
};

// A session that had opened has failed, as when its adapter exits.
struct failed_session : no_server {
  using no_server::no_server;
};

// The sessions alternate between the contenders. Runs until all cycles are done or the limit has
// passed, and returns the calls. Rethrows the exceptions of calls, no_server as failed_session.
history contend(const std::vector<contender>& contenders, const contention& how);

std::uint64_t completed_cycles(const history& h);

}  // namespace lockmark::audit
