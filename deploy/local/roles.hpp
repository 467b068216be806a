// The leaders and followers of a local cluster, as its servers report, and the replication between
// them.
//
// Blocks, for at most two seconds per server that does not answer.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "deploy/local/record.hpp"
#include "harness/base/time/clock.hpp"

namespace lockmark::local {

// Whether it serves clients: sentinels only watch.
bool serves(const server_info& server);

bool is_follower(const cluster_info& cluster, const server_info& server);
// Null and empty if there is none.
const server_info* find_server(const cluster_info& cluster, const std::string& name);
std::string first_of(const std::vector<std::string>& names);

// The servers that lead now: the master that the sentinels agree on, the leader of an ensemble, the
// writable servers; every independent server. Empty: there is none now.
std::vector<std::string> leaders(const cluster_info& cluster);
// The servers that are followers now.
std::vector<std::string> followers(const cluster_info& cluster);

// In a Redis Cluster: the master that serves the key; empty if there is none.
std::string owner_of(const cluster_info& cluster, std::string_view key);

// Whether cutting off a server of this topology also parts it from the other servers: if a majority
// has to agree, that is the purpose.
bool can_partition(std::string_view topology);

// Whether the servers of this topology elect their leader themselves.
bool elects_leader(std::string_view topology);

// Whether this topology has replicas that can be promoted, and cut off while their servers run. An
// ensemble has none: its servers elect a new leader when the old one is gone.
bool has_replicas(std::string_view topology);

// Masters stop sending to their replicas, whatever the roles; clients, sentinels and the bus of a
// Redis Cluster notice nothing. Throws start_error.
void cut_replication(const cluster_info& cluster);
// Undoes it on every server that answers. Throws start_error if none does.
void mend_replication(const cluster_info& cluster);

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
