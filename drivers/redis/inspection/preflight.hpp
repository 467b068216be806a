// Problems that would spoil a run at one place, judged from the server's own reports.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "drivers/redis/protocol/replies.hpp"
#include "harness/api/server_admin.hpp"

namespace lockmark::redis {

// The connections that the run will open, and the server's limit and number of connections.
struct crowd {
  std::uint64_t wanted = 0;
  std::uint64_t limit = 0;  // maxclients; 0: unknown
  std::uint64_t there = 0;  // including the one that asks
};
std::optional<finding> judge_crowd(std::string_view server, const crowd& c);

// Whether this process may open enough files for the run's connections to all servers.
std::optional<finding> judge_descriptors(std::uint64_t wanted, std::uint64_t limit);

// `limit`: maxmemory in bytes; 0: none or unknown. A server that evicts keys when its memory is
// full evicts locks.
std::optional<finding> judge_eviction(std::string_view server, std::string_view policy,
                                      std::uint64_t limit);

// A server's memory, in bytes.
struct memory_usage {
  std::uint64_t used = 0;   // as far as it counts toward the limit; 0: unknown
  std::uint64_t limit = 0;  // maxmemory; 0: none or unknown

  static memory_usage from_info(std::string_view info);
  // How much a run may add. A reserve below the limit is left to the server's other clients.
  std::uint64_t available() const;
};

// Whether a run must stop before the server evicts keys or rejects writes.
quota_status judge_memory(std::string_view server, const memory_usage& memory);

// The settings that can affect a run. Zero or empty: unknown.
struct server_limits {
  std::uint64_t max_clients = 0;
  std::uint64_t connected_clients = 0;
  memory_usage memory{};
  std::string eviction_policy{};
  std::uint64_t idle_timeout_s = 0;
};

// A run's use of one server.
struct footprint {
  std::uint64_t connections = 0;
  std::uint64_t lasting_keys = 0;  // the most keys that can accumulate until the run ends
  duration longest_idle{};         // of a connection
};

std::vector<finding> judge_limits(std::string_view server, const server_limits& limits,
                                  const footprint& run);

// Which changes survive a crash, by the settings of Redis's append-only file; empty: not known. A
// snapshot now and then keeps no lock.
std::string_view durability_of(std::string_view appendonly, std::string_view appendfsync);

// `said` answers a trial of a command that the lock depends on.
std::optional<finding> judge_permission(std::string_view server, std::string_view command,
                                        const reply& said);

}  // namespace lockmark::redis
