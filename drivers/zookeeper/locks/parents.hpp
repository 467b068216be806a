// Creates the parents of lock nodes on demand and limits how many stay behind.
//
// The server removes at most 10,000 empty containers per minute. A load on ever new keys creates
// them much faster, and would fill the server's heap. A session therefore deletes its oldest
// containers once it has created its share of a limit.
#pragma once

#include <cstdint>
#include <deque>
#include <memory>
#include <string>

#include "drivers/zookeeper/connection/handle.hpp"

namespace lockmark::zookeeper {

// The containers that all sessions of a run may leave on the servers together.
inline constexpr std::size_t max_idle_containers = 110'000;

// How a client finds out which ancestors of its lock node are missing.
enum class parent_search : std::uint8_t {
  by_create,  // the fewest requests: a create fails if its own parent is missing
  by_exists,  // as in Curator 5.9's ZKPaths.mkdirs: exists() from the lock node upwards
};

class parents {
 public:
  // `run` is the run's node, and `limit` is this session's share of max_idle_containers.
  parents(scope& tasks, std::string run, std::size_t limit)
      : tasks_(&tasks), run_(std::move(run)), limit_(limit) {}

  // Creates a lock node. If its parent is missing, creates that first.
  task<reply> create_child(std::shared_ptr<handle> zk, std::string path, std::string data,
                           node_kind kind, call_limits until,
                           parent_search search = parent_search::by_create);

 private:
  task<void> remove(std::shared_ptr<handle> zk, std::string container, call_limits until);

  scope* tasks_;
  std::string run_;
  std::size_t limit_;
  std::deque<std::string> created_;  // oldest first, relative to run_
};

}  // namespace lockmark::zookeeper
