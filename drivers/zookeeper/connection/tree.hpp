// Bulk operations on nodes: a run's creation and removal. They go on with another connection when
// one is lost, for as long as the session lives and the deadline allows.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "drivers/zookeeper/connection/handle.hpp"

namespace lockmark::zookeeper {

// The data of the root and of its ancestors if lockmark created them. It allows whichever run ends
// last, or `lockmark clean`, to remove them.
inline constexpr std::string_view parent_tag = "created by lockmark";

// handle::get without a watch.
task<reply> read_node(std::shared_ptr<handle> zk, std::string path, time_point deadline);

// Creates a container and its missing ancestors. It needs no rights above the
// deepest existing ancestor. Ok, or the failed reply with the path in `text`. Lock attempts use
// this function, so unlike the others it gives up when the connection is lost.
task<reply> create_containers(std::shared_ptr<handle> zk, std::string path, call_limits until);

// The same for set-up: it continues after a lost connection.
task<reply> create_path(std::shared_ptr<handle> zk, std::string path, time_point deadline);

// Creates all missing nodes, in any order. Ok, or a reply that was neither ok nor node_exists.
task<reply> create_all(loop& l, std::shared_ptr<handle> zk, std::vector<std::string> paths,
                       node_kind kind, time_point deadline);

// Removes a node and all below it, even while clients still add to it. The worst reply, or ok.
task<reply> delete_tree(loop& l, std::shared_ptr<handle> zk, std::string path, time_point deadline);

// Removes handle::root() and its ancestors as far as they are empty and have parent_tag. Ok, or the
// failed reply with the path in `text`.
task<reply> delete_own_parents(std::shared_ptr<handle> zk, time_point deadline);

struct tree_survey {
  std::map<std::string, node_stat> nodes;  // by path
  bool complete = true;  // false: a node has so many children that only the first were visited
  reply result;          // ok, or a failed reply
};

// Reads the status of a node and its descendants.
task<tree_survey> survey_tree(loop& l, std::shared_ptr<handle> zk, std::string path,
                              time_point deadline);

}  // namespace lockmark::zookeeper
