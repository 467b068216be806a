// Promotes another server to master of a local cluster, as its supervisor would.
#pragma once

#include <string>
#include <string_view>

#include "deploy/local/record.hpp"
#include "harness/base/time/clock.hpp"

namespace lockmark::local {

// Whether a command can replace a master of this topology. Not the leader of an ensemble: its
// servers elect a new one when it is gone.
bool can_fail_over(std::string_view topology);

inline constexpr duration fail_over_limit = std::chrono::seconds{10};

struct promotion {
  std::string from;  // the former leader; empty: there was none any more
  std::string to;
  time_point ordered{};  // taken before the first command that changes anything
};

// Returns when the new master leads, and no other server does. `key`: in a Redis Cluster, selects
// the master. Blocks, for some ten seconds at most. Throws start_error.
promotion fail_over(const cluster_info& cluster, std::string_view key);

}  // namespace lockmark::local
