// Counts the state that a lock client can leak on the servers of a local cluster.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "deploy/local/record.hpp"

namespace lockmark::local {

// By plural noun: ("keys", 12), ("leases", 3).
using state_counts = std::map<std::string, std::uint64_t>;

// False only for Oracle's MySQL, for which no command-line client is installed.
bool can_count_state(const cluster_info& cluster);

// Replicated data counts once. Neither requests nor this call make a count grow. Blocks, and throws
// start_error if a server does not reply. The cluster must be started with options::counts_state.
//
// Redis: keys, collection elements, subscriptions. ZooKeeper: nodes, watches. etcd: keys, leases,
// watchers. MariaDB: user locks, open transactions, prepared statements, tables, rows. PostgreSQL:
// advisory locks, open transactions, tables, rows. It shows prepared statements only to their own
// session.
state_counts count_state(const cluster_info& cluster);

}  // namespace lockmark::local
