// Housekeeping on ZooKeeper. A run's marker is the ephemeral node <root>/<run>/.running. A
// heartbeat only checks that it still exists, so that the server counts no writes but those of the
// lock.
#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <utility>

#include "drivers/zookeeper/backend.hpp"
#include "drivers/zookeeper/connection/paths.hpp"
#include "drivers/zookeeper/connection/tree.hpp"
#include "drivers/zookeeper/inspection/control_session.hpp"
#include "drivers/zookeeper/inspection/inspect.hpp"
#include "drivers/zookeeper/inspection/preflight.hpp"
#include "drivers/zookeeper/inspection/sampler.hpp"
#include "harness/api/server_admin.hpp"
#include "harness/base/run_id.hpp"

namespace lockmark::zookeeper {
namespace {

// Listing and removing runs may take minutes, but connecting does not.
constexpr duration admin_connect_timeout = std::chrono::seconds{5};

constexpr const char* marker_name = "/.running";
constexpr duration cons_within = std::chrono::seconds(1);

// External clients create a key's nodes on first use, so usage can grow throughout a run. The
// interval assumes up to 10,000 new nodes or 100,000 new bytes per second.
duration quota_interval(const quota& q) {
  if (!q.nodes.hard && !q.bytes.hard) return std::chrono::seconds(30);
  const auto room = [](const quota_usage& u) {
    return std::max(u.hard.value_or(UINT64_MAX), u.used) - u.used;
  };
  const std::uint64_t full_in_ms = std::min(room(q.nodes) / 10, room(q.bytes) / 100);
  return std::chrono::milliseconds(std::clamp<std::uint64_t>(full_in_ms, 20, 1000));
}

std::string describe_tree(const tree_survey& tree, std::string_view path) {
  if (!tree.result.ok()) return fmt::format("nodes under {} that this user cannot read", path);
  std::int64_t count = 0;
  for (const auto& [name, stat] : tree.nodes) count += stat.children;
  if (count == 0) return fmt::format("the empty node {}", path);
  return fmt::format("{}{} node{} under {}", tree.complete ? "" : "at least ", count,
                     count == 1 ? "" : "s", path);
}

// A number that grows when a client creates or writes a node in a tree. Deletions do not change it,
// because the server deletes ephemeral nodes and containers of an abandoned run by itself.
class write_counter {
 public:
  std::uint64_t update(const tree_survey& tree) {
    const bool first = versions_.empty();
    for (const auto& [path, stat] : tree.nodes) {
      const std::uint64_t version = static_cast<std::uint64_t>(stat.mzxid) +
                                    static_cast<std::uint64_t>(stat.children_created);
      // A node that appears later is already counted in its parent's version.
      std::uint64_t& known = versions_.try_emplace(path, first ? 0 : version).first->second;
      total_ += version - std::exchange(known, version);
    }
    return total_;
  }

 private:
  std::map<std::string, std::uint64_t> versions_;
  std::uint64_t total_ = 0;
};

class zookeeper_admin final : public server_admin {
 public:
  zookeeper_admin(loop& l, const driver_setup& setup)
      : loop_(l),
        where_(servers_at(setup.target)),
        root_(root_path(where_.chroot, setup.run_names.prefix)),
        run_(path_of(setup.run_names.run)),
        marker_(run_ + marker_name),
        control_(l, where_, root_, marker_lifetime),
        sampler_(l, where_, root_, marker_),
        cluster_(l, {where_.hosts.begin(), where_.hosts.end()}, sampler_, sampler::rules) {}

  task<void> heartbeat(time_point deadline) override {
    co_await connect(deadline);
    const auto zk = control_.zk();
    if (marked_) {
      const reply found = co_await read_node(zk, marker_, deadline);
      if (found.ended != status::no_node) {
        control_.check(found, fmt::format("read {}", marker_));
        co_return cluster_.note_marker();
      }
    }
    co_await control_.require_room(1, deadline);
    marked_ = true;
    const reply parent = co_await create_path(zk, run_, deadline);
    control_.check(parent, fmt::format("create {}", parent.text));
    const reply created = co_await zk->create(marker_, "", node_kind::ephemeral, deadline);
    control_.check(created, fmt::format("create {}", marker_));
    cluster_.note_marker();
  }

  task<void> note_data(time_point deadline) override {
    const reply top = co_await read_node(control_.zk(), run_, deadline);
    if (top.ok()) run_created_ = top.stat.mzxid;
  }

  // The heartbeat has created the run's node again if it was missing. The servers also delete it,
  // but only some time after all of the run's sessions have expired.
  task<removal> check_removal(time_point deadline) override {
    const std::int64_t before = run_created_;
    co_await note_data(deadline);
    co_return before == 0 || before == run_created_ ? removal::none : removal::certain;
  }

  task<quota_status> check_quota(time_point deadline) override {
    co_await connect(deadline);
    const quota limit = co_await control_.read_quota(deadline);
    quota_status result{.recheck_after = quota_interval(limit)};
    const auto problem = judge_quota(limit, 0, 0);
    if (problem && problem->fatal) result.stop_reason = problem->sentence;
    co_return result;
  }

  task<cluster_status> inspect_cluster(inspection depth, time_point deadline) override {
    const bool was_marked = marked_;
    cluster_status status = co_await cluster_.inspect_with_marker(*this, depth, deadline);
    if (!was_marked) co_await remove_marker(deadline);
    co_return status;
  }

  task<std::vector<stored_run>> list_runs(time_point deadline) override {
    co_await connect(deadline);
    const auto zk = control_.zk();
    const reply synced = co_await zk->sync(root_, deadline);
    control_.check_read(synced, root_);
    reply listed = co_await zk->children(root_, nullptr, deadline);
    if (listed.ended != status::no_node) control_.check(listed, fmt::format("list {}", root_));
    std::ranges::sort(listed.names);
    std::vector<stored_run> runs;
    for (const std::string& id : listed.names) {
      if (!is_run_id(id)) continue;
      const std::string path = path_of(id);
      const reply top = co_await read_node(zk, path, deadline);
      // lockmark stores no data in a run's node.
      if (top.ended == status::no_node || !top.text.empty() || top.stat.owner != 0) continue;
      const tree_survey tree = co_await survey_tree(loop_, zk, path, deadline);
      control_.check_read(tree.result, path);
      const run_marker marker = co_await marker_state(tree, path, deadline);
      runs.push_back({.id = id,
                      .contents = describe_tree(tree, path),
                      .marker = marker,
                      .activity = std::to_string(writes_[id].update(tree))});
    }
    co_return runs;
  }

  task<void> remove_run(std::string id, time_point deadline) override {
    if (!is_run_id(id)) throw usage_error("'{}' is not the id of a run", id);
    co_await connect(deadline);
    const std::string path = path_of(id);
    // The root is open to all users, so it does not protect the empty node of another user's run.
    const reply top = co_await read_node(control_.zk(), path, deadline);
    if (top.ended != status::no_node) control_.check(top, fmt::format("read {}", path));
    co_await control_.delete_run(path, deadline);
  }

  task<void> close(time_point deadline) override {
    co_await remove_marker(deadline);
    co_await control_.close(deadline);
    co_await cluster_.close();
  }

 private:
  std::string path_of(std::string_view id) const { return fmt::format("{}/{}", root_, id); }

  task<void> connect(time_point deadline) {
    deadline = std::min(deadline, loop_.now() + admin_connect_timeout);
    if (!control_.zk()) co_await control_.check_reachable(deadline);
    co_await control_.connect(deadline);
  }

  // Any ephemeral node counts as a marker: it may be a lock that a client of an older release holds
  // for a long time without traffic. If the servers allow `cons`, an open connection also tells a
  // paused run from a dead one.
  task<run_marker> marker_state(const tree_survey& tree, std::string path, time_point deadline) {
    const auto marker = tree.nodes.find(path + marker_name);
    if (marker != tree.nodes.end()) {
      const bool connected = co_await is_session_connected(
          loop_, where_, marker->second.owner, std::min(deadline, loop_.now() + cons_within));
      if (connected) co_return run_marker::held;
    }
    const auto is_ephemeral = [](const auto& each) { return each.second.owner != 0; };
    co_return std::ranges::any_of(tree.nodes, is_ephemeral) ? run_marker::unexpired
                                                            : run_marker::absent;
  }

  // Also removes the parents created for the marker, which an external client's wipe knows nothing
  // about. That requires removing the run's keys; the wipe deals with any that remain.
  task<void> remove_marker(time_point deadline) {
    const auto zk = control_.zk();
    if (!marked_ || !zk->connected()) co_return;
    try {
      co_await zk->remove(marker_, deadline);
      const reply run = co_await delete_tree(loop_, zk, run_, deadline);
      if (run.ok()) co_await delete_own_parents(zk, deadline);
    } catch (const no_server&) {
      co_return;  // the marker ends with the session, and the server removes its containers
    }
  }

  loop& loop_;
  const servers where_;
  const std::string root_;
  const std::string run_;
  const std::string marker_;
  control_session control_;
  sampler sampler_;
  cluster_watch cluster_;
  bool marked_ = false;                          // the marker or its parents may exist
  std::int64_t run_created_ = 0;                 // the transaction that created the run's node
  std::map<std::string, write_counter> writes_;  // by run id
};

}  // namespace

std::unique_ptr<server_admin> make_admin(loop& l, const driver_setup& setup) {
  return std::make_unique<zookeeper_admin>(l, setup);
}

}  // namespace lockmark::zookeeper
