// Counts the state that a lock client can leak on the servers of a local cluster.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "deploy/local/probe.hpp"
#include "deploy/local/record.hpp"

namespace lockmark::local {

// By plural noun: ("keys", 12), ("leases", 3).
using state_counts = std::map<std::string, std::uint64_t>;

// Replicated data counts once. Neither requests nor this call make a count grow. Blocks, and throws
// start_error if a server does not reply. The cluster must be started with options::counts_state.
//
// Redis: keys, collection elements, subscriptions. ZooKeeper: nodes, watches. etcd: keys, leases,
// watchers. MySQL: user locks, open transactions, prepared statements, tables, rows. PostgreSQL:
// advisory locks, open transactions, tables, rows. It shows prepared statements only to their own
// session.
state_counts count_state(const cluster_info& cluster);

inline constexpr duration counting_limit = std::chrono::seconds{10};

// Adds the counts of one server to those of its cluster, for server_kind::count.
struct server_counter {
  const cluster_info& cluster;
  const server_info& server;
  bool has_data;  // this server's copy of the replicated data is the one to count
  state_counts& sums;

  std::string ask(const probe& request) const;
  // Adds the number in the reply's line "NAME NUMBER", or refuses. The default name is the noun.
  void add(const std::string& noun, std::string_view reply, std::string_view name = {});
  void add_sql_counts(const std::string& reply);
  [[noreturn]] void refuse(const std::string& noun) const;
};

// Ready once the reply has a complete line "NAME NUMBER" after its first line.
verdict judge_last_count(std::string_view reply, std::string_view name);

}  // namespace lockmark::local
