// Crashes the leader of a local cluster that replaces its leader without an operator.
#pragma once

#include <string_view>

#include "deploy/local/cluster.hpp"

namespace lockmark::local {

// True for Sentinel, Redis Cluster with replicas, and ZooKeeper and etcd with several servers.
bool survives_leader_crash(std::string_view topology);

// Kills the leader, waits until another server has taken over, and starts the killed one again.
// Returns when the cluster could survive the next crash. In a Redis Cluster, it does this to each
// master in turn, so that every key is affected. Blocks. Throws start_error.
void crash_leader(cluster& servers);

}  // namespace lockmark::local
