#include "drivers/zookeeper/locks/parents.hpp"

#include <algorithm>

#include "drivers/zookeeper/connection/paths.hpp"
#include "drivers/zookeeper/connection/tree.hpp"

namespace lockmark::zookeeper {
namespace {

// Curator checks the lock node and its parent too, although the failed create has just shown that
// both are missing. A failure here is reported by the create that follows.
task<void> create_ancestors_as_curator(std::shared_ptr<handle> zk, std::string path,
                                       call_limits until) {
  const std::vector<std::string> levels = with_ancestors(path);
  std::size_t existing = levels.size();
  for (; existing > 0; --existing) {
    const reply found = co_await zk->exists(levels[existing - 1], nullptr, until);
    if (found.ok() || found.ended == status::no_rights) break;
    if (found.ended != status::no_node) co_return;
  }
  for (std::size_t level = existing; level + 1 < levels.size(); ++level) {
    const reply created = co_await create_containers(zk, levels[level], until);
    if (!created.ok()) co_return;
  }
}

}  // namespace

// The server or another session can remove the new parent while it is still empty.
task<reply> parents::create_child(std::shared_ptr<handle> zk, std::string path, std::string data,
                                  node_kind kind, call_limits until, parent_search search) {
  constexpr int max_retries = 3;
  reply created = co_await zk->create(path, data, kind, until);
  for (int n = 0; n < max_retries && created.ended == status::no_node; ++n) {
    const std::string parent = path.substr(0, path.rfind('/'));
    if (search == parent_search::by_exists) {
      co_await create_ancestors_as_curator(zk, path, until);
    } else {
      co_await create_containers(zk, parent, until);
    }
    created_.push_back(parent.substr(run_.size()));
    if (created_.size() > limit_) {
      tasks_->spawn(remove(zk, std::move(created_.front()), until));
      created_.pop_front();
    }
    created = co_await zk->create(path, data, kind, until);
  }
  co_return created;
}

// Deleting a container that is in use fails, which is harmless. A key with several containers, as
// in "/b17/k273/leases", is deleted with the last of them.
task<void> parents::remove(std::shared_ptr<handle> zk, std::string container, call_limits until) {
  const reply removed = co_await zk->remove(run_ + container, until);
  if (!removed.ok() || std::ranges::count(container, '/') < 3) co_return;
  const std::string key = run_ + container.substr(0, container.rfind('/'));
  co_await zk->remove(key, until);
}

}  // namespace lockmark::zookeeper
