#include "drivers/zookeeper/connection/tree.hpp"

#include <algorithm>
#include <functional>
#include <span>
#include <utility>

#include "drivers/zookeeper/connection/paths.hpp"
#include "harness/base/async/lanes.hpp"

namespace lockmark::zookeeper {
namespace {

constexpr std::size_t requests_at_once = 256;
constexpr std::size_t max_surveyed_children = 2000;

reply all_is_well() {
  reply r{};
  r.ended = status::ok;
  return r;
}

// A request that is lost with its connection is sent again on the next one, which all requests here
// allow: to create what exists already, and to remove what is gone, is to have succeeded.
task<reply> until_answered(std::shared_ptr<handle> zk, time_point deadline,
                           std::function<task<reply>()> send) {
  reply last = co_await send();
  while (last.ended == status::connection_lost) {
    const bool connected = co_await zk->connected_by(deadline);
    if (!connected) break;
    last = co_await send();
  }
  co_return last;
}

task<void> create_one(std::shared_ptr<handle> zk, std::string path, node_kind kind,
                      time_point deadline, reply* worst) {
  if (!worst->ok()) co_return;
  std::function<task<reply>()> send = [&] { return zk->create(path, "", kind, deadline); };
  reply created = co_await until_answered(zk, deadline, std::move(send));
  if (!created.ok() && created.ended != status::node_exists) *worst = std::move(created);
}

task<reply> list_children(std::shared_ptr<handle> zk, std::string path, time_point deadline) {
  std::function<task<reply>()> send = [&] { return zk->children(path, nullptr, deadline); };
  co_return co_await until_answered(zk, deadline, std::move(send));
}

task<reply> delete_node(std::shared_ptr<handle> zk, std::string path, time_point deadline) {
  std::function<task<reply>()> send = [&] { return zk->remove(path, deadline); };
  co_return co_await until_answered(zk, deadline, std::move(send));
}

// A missing node is not a failure.
void keep_failure(const reply& r, reply* worst) {
  if (worst->ok() && !r.ok() && r.ended != status::no_node) *worst = r;
}

task<void> delete_one(loop& l, std::shared_ptr<handle> zk, std::string path, time_point deadline,
                      reply* worst);

// Tries to delete a full batch of leaves with one request, and otherwise deletes them one by one.
task<void> delete_batch(loop& l, std::shared_ptr<handle> zk, std::string parent,
                        std::span<const std::string> names, time_point deadline, reply* worst) {
  if (!worst->ok()) co_return;
  std::vector<std::string> paths;
  for (const std::string& name : names) paths.push_back(parent + '/' + name);
  if (paths.size() == deletions_per_request) {
    const reply deleted = co_await zk->remove_all(paths, deadline);
    if (deleted.ok()) co_return;
  }
  std::function<task<void>(std::size_t)> one = [&](std::size_t i) {
    return delete_one(l, zk, paths[i], deadline, worst);
  };
  co_await in_lanes(l, paths.size(), deletions_per_request, std::move(one));
}

// Most nodes are leaves, so the children are listed only if the deletion fails. The server checks
// the parent's ACL first: after no_rights the node may be missing, or have removable children.
task<void> delete_one(loop& l, std::shared_ptr<handle> zk, std::string path, time_point deadline,
                      reply* worst) {
  if (!worst->ok()) co_return;
  reply deleted = co_await delete_node(zk, path, deadline);
  if (deleted.ended == status::not_empty || deleted.ended == status::no_rights) {
    const reply inside = co_await list_children(zk, path, deadline);
    keep_failure(inside, worst);
    if (!inside.ok()) co_return;
    std::function<task<void>(std::size_t)> batch = [&](std::size_t i) {
      const auto rest = std::span{inside.names}.subspan(i * deletions_per_request);
      return delete_batch(l, zk, path, rest.first(std::min(rest.size(), deletions_per_request)),
                          deadline, worst);
    };
    const std::size_t batches =
        (inside.names.size() + deletions_per_request - 1) / deletions_per_request;
    co_await in_lanes(l, batches, requests_at_once / deletions_per_request, std::move(batch));
    deleted = co_await delete_node(zk, path, deadline);
  }
  keep_failure(deleted, worst);
}

task<void> survey_one(loop& l, std::shared_ptr<handle> zk, std::string path, time_point deadline,
                      tree_survey* survey) {
  if (!survey->result.ok()) co_return;
  const reply found = co_await read_node(zk, path, deadline);
  keep_failure(found, &survey->result);
  if (!found.ok()) co_return;
  survey->nodes.emplace(path, found.stat);
  if (found.stat.children == 0) co_return;
  reply inside = co_await list_children(zk, path, deadline);
  keep_failure(inside, &survey->result);
  if (inside.names.size() > max_surveyed_children) {
    std::ranges::nth_element(inside.names, inside.names.begin() + max_surveyed_children);
    inside.names.resize(max_surveyed_children);
    survey->complete = false;
  }
  std::function<task<void>(std::size_t)> child = [&](std::size_t i) {
    return survey_one(l, zk, path + '/' + inside.names[i], deadline, survey);
  };
  co_await in_lanes(l, inside.names.size(), requests_at_once, std::move(child));
}

}  // namespace

task<reply> read_node(std::shared_ptr<handle> zk, std::string path, time_point deadline) {
  std::function<task<reply>()> send = [&] { return zk->get(path, nullptr, deadline); };
  co_return co_await until_answered(zk, deadline, std::move(send));
}

// Starts at the deepest node, because creating an existing node under a read-only parent fails with
// no_rights instead of node_exists.
task<reply> create_containers(std::shared_ptr<handle> zk, std::string path, call_limits until) {
  const std::vector<std::string> levels = with_ancestors(path);
  std::size_t level = levels.size() - 1;
  while (level < levels.size()) {
    const std::string data(levels[level].size() <= zk->root().size() ? parent_tag : "");
    reply created = co_await zk->create(levels[level], data, node_kind::container, until);
    if (created.ok() || created.ended == status::node_exists) {
      ++level;
    } else if (created.ended == status::no_node && level > 0) {
      --level;
    } else {
      created.text = levels[level];
      co_return created;
    }
  }
  co_return all_is_well();
}

task<reply> create_path(std::shared_ptr<handle> zk, std::string path, time_point deadline) {
  std::function<task<reply>()> send = [&] { return create_containers(zk, path, deadline); };
  co_return co_await until_answered(zk, deadline, std::move(send));
}

task<reply> create_all(loop& l, std::shared_ptr<handle> zk, std::vector<std::string> paths,
                       node_kind kind, time_point deadline) {
  reply worst = all_is_well();
  std::function<task<void>(std::size_t)> one = [&](std::size_t i) {
    return create_one(zk, paths[i], kind, deadline, &worst);
  };
  co_await in_lanes(l, paths.size(), requests_at_once, std::move(one));
  co_return worst;
}

task<reply> delete_tree(loop& l, std::shared_ptr<handle> zk, std::string path,
                        time_point deadline) {
  constexpr int attempts = 3;  // a client in doubt may still add a node
  reply worst = all_is_well();
  for (int attempt = 0; attempt < attempts; ++attempt) {
    worst = all_is_well();
    co_await delete_one(l, zk, path, deadline, &worst);
    if (worst.ended != status::not_empty) break;
  }
  co_return worst;
}

task<reply> delete_own_parents(std::shared_ptr<handle> zk, time_point deadline) {
  for (auto levels = with_ancestors(zk->root()); !levels.empty(); levels.pop_back()) {
    reply last = co_await read_node(zk, levels.back(), deadline);
    if (last.ended == status::no_rights) break;  // another user's
    if (last.ok()) {
      if (last.text != parent_tag || last.stat.children > 0) break;
      last = co_await delete_node(zk, levels.back(), deadline);
    }
    if (last.ended == status::not_empty) break;  // another run has just started
    if (last.ok() || last.ended == status::no_node) continue;
    last.text = levels.back();
    co_return last;
  }
  co_return all_is_well();
}

task<tree_survey> survey_tree(loop& l, std::shared_ptr<handle> zk, std::string path,
                              time_point deadline) {
  tree_survey survey;
  survey.result = all_is_well();
  co_await survey_one(l, zk, path, deadline, &survey);
  co_return survey;
}

}  // namespace lockmark::zookeeper
