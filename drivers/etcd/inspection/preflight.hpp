// Problems that would spoil a run: pure judgements, no server.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "drivers/etcd/inspection/member_report.hpp"
#include "harness/api/driver.hpp"

namespace lockmark::etcd {

// How the clients of a lock wait for their turn.
enum class waiting : std::uint8_t {
  on_a_watch,  // the watches of an instance share one HTTP/2 stream
  in_a_call,   // each waiter occupies a stream
};

// Compares the server's limit on streams per connection with the needs of one instance.
std::optional<finding> judge_streams(std::uint32_t limit, std::uint32_t clients, waiting waits);

// In some releases, the lock service retries a watch with an expired JWT in a busy loop that leaks
// memory and blocks all its waiters. Returns the problem and its remedy for such a release.
std::optional<std::string> lock_service_jwt_defect(std::string_view version);

// Problems with auth tokens that the client cannot solve by logging in again.
std::optional<finding> judge_tokens(const std::vector<member_report>& members, waiting waits);

// Servers lengthen a lease that is shorter than one and a half times their election timeout, and
// count in whole seconds. A note if that changed the session timeout.
std::optional<finding> judge_ttl(duration asked, duration granted);

// Whether this process may have enough file descriptors for the run's connections, in addition to
// `in_use`.
std::optional<finding> judge_descriptors(std::uint64_t limit, std::uint64_t in_use,
                                         std::uint64_t connections);

// Everything that the members tell: silent ones, versions without client-chosen watches (before
// 3.4), no leader, alarms, clocks that differ. `server`: the
// target's name.
std::vector<finding> judge_members(std::string_view server,
                                   const std::vector<member_report>& members);

}  // namespace lockmark::etcd
