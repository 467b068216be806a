// zookeeper/sequential: the ZooKeeper lock as it should be written, Curator's InterProcessMutex.
// zookeeper/read and zookeeper/write: the two halves of its InterProcessReadWriteLock.
//
// A queue of ephemeral sequential nodes. The lowest one holds the mutex; each of the others watches
// the node just before it, so that a release wakes one waiter only. Curator sets that watch by
// getData; `watch=exists`, which is often seen, sets it by exists: if the node has gone meanwhile,
// the server keeps a watch for a node that never comes.
//
// Readers (__READ__) and writers (__WRIT__) share one queue. A writer waits for the node before it;
// a reader for the first writer before it, so that the end of a writer wakes all readers behind it.
//
// A writer may downgrade: it takes the read lock, which it is given at once, and then gives up the
// write lock. With `hold=downgraded` each grant is such a read lock, under which readers come in,
// and writers do not: its node has the number of the writer's. Up to Curator 5.4 it had the next
// number, behind the writers that waited, and the first of those was granted (CURATOR-621):
// `hold=downgraded_5.4`.
//
// create __WRIT__, getChildren; create __READ__, getChildren, delete __WRIT__; delete __READ__
//
// All three are reentrant.
#include "drivers/zookeeper/locks/driver.hpp"
#include "drivers/zookeeper/locks/node_session.hpp"
#include "drivers/zookeeper/zookeeper.hpp"
#include "harness/base/lists.hpp"

namespace lockmark::zookeeper {
namespace {

template <const queue_kind& queue>
class queue_session final : public node_session {
 public:
  queue_session(loop& l, const instance& who, session_setup setup)
      : node_session(l, who, setup),
        watch_(found_in(setup.options, "watch") == "exists" ? &handle::exists : &handle::get) {}

 private:
  bool reentrant() const override { return true; }

  task<outcome<grant>> take(std::shared_ptr<handle> zk, request r,
                            std::vector<node>& taken) override {
    taken.push_back(nodes_.plan(zk, path_of(r)));
    co_return co_await enter(queue, taken.back(), r, watch_);
  }

  const reading watch_;
};

class writer_session final : public node_session {
 public:
  writer_session(loop& l, const instance& who, session_setup setup)
      : node_session(l, who, setup),
        downgrades_(found_in(setup.options, "hold").starts_with("downgraded")),
        keeps_place_(found_in(setup.options, "hold") == "downgraded") {}

 private:
  bool reentrant() const override { return true; }

  task<outcome<grant>> take(std::shared_ptr<handle> zk, request r,
                            std::vector<node>& taken) override {
    taken.push_back(nodes_.plan(zk, path_of(r)));
    const auto entered = co_await enter(writer_queue, taken.back(), r);
    if (!entered.done() || !downgrades_) co_return entered;
    const auto changed = co_await downgrade(taken, r);
    if (!changed.done()) co_return changed.without_value<grant>();
    co_return entered;
  }

  // `held` is the writer's node before, and the reader's after. Awaited at once by its owner.
  task<outcome<nothing>> downgrade(std::vector<node>& held, call_limits until) {
    node reader = nodes_.plan(held[0].zk, held[0].parent);
    if (keeps_place_) reader.sequence = number_in(held[0].path);
    const auto created = co_await nodes_.create(reader, reader_queue.lock_name, until);
    if (!created.done()) {
      const auto undone = co_await give_up_all(held, refusal::unavailable, until);
      if (created.in_doubt()) co_return created;
      co_return undone;
    }
    held.push_back(std::move(reader));
    // Curator looks at the queue, and then goes by what it knows: the writer is its own.
    const reply seen = co_await held[1].zk->children(held[1].parent, nullptr, until);
    if (!seen.ok()) co_return co_await give_up_all(held, refusal::unavailable, until);
    node writer = std::move(held[0]);
    held.erase(held.begin());
    const auto left = co_await nodes_.release(std::move(writer), until);
    // In doubt, the writer's node is removed later, and keeps others out until then.
    if (!left.refused()) co_return nothing{};
    co_return co_await give_up_all(held, refusal::unavailable, until);
  }

  task<outcome<nothing>> give_up_all(std::vector<node>& held, refusal why, call_limits until) {
    std::vector<node> all = std::move(held);
    held.clear();
    const auto given_up = co_await nodes_.give_up(std::move(all), why, until);
    co_return given_up.without_value<nothing>();
  }

  const bool downgrades_;
  const bool keeps_place_;  // the reader's node gets the number of the writer's
};

}  // namespace

lock_kind sequential() {
  return {
      .name = "zookeeper/sequential",
      .summary =
          "a queue of ephemeral sequential nodes in which each waiter watches the node ahead of "
          "its own",
      .has = feature::fencing_token | feature::session_bound | feature::session_timeout |
             feature::server_wait | feature::fair | feature::reentrant,
      .promises = safety::session,
      .topologies = all_topologies,
      .algorithm = "Curator 5.9, InterProcessMutex",
      .cost = {3, 3},
      .options = {{.name = "watch",
                   .values = "data, exists",
                   .preset = "data",
                   .help = "how a waiter watches the node ahead of its own. 'data' calls "
                           "getData(), as Curator does. 'exists' calls exists(), which leaks a "
                           "watch if that node has just been deleted"}},
      .make = make_driver_of<queue_session<mutex_queue>>,
  };
}

lock_kind read() {
  return {
      .name = "zookeeper/read",
      .summary =
          "a reimplementation of Curator's read lock; a reader waits for all earlier writers",
      .has = feature::session_bound | feature::session_timeout | feature::server_wait |
             feature::fair | feature::reentrant | feature::shared,
      .promises = safety::session,
      .topologies = all_topologies,
      .algorithm = "Curator 5.9, InterProcessReadWriteLock.readLock",
      .cost = {3, 3},
      .options = {},
      .make = make_driver_of<queue_session<reader_queue>>,
      .holders = [](const option_values&) -> std::uint32_t { return 0; },
  };
}

lock_kind write() {
  return {
      .name = "zookeeper/write",
      .summary =
          "a reimplementation of Curator's write lock; a writer waits for all earlier readers and "
          "writers",
      .has = feature::fencing_token | feature::session_bound | feature::session_timeout |
             feature::server_wait | feature::fair | feature::reentrant,
      .promises = safety::session,
      .topologies = all_topologies,
      .algorithm = "Curator 5.9, InterProcessReadWriteLock.writeLock",
      .cost = {3, 3},
      .options = {{.name = "hold",
                   .values = "write, downgraded, downgraded_5.4",
                   .preset = "write",
                   .help = "the lock that the client keeps during the hold time. 'write' keeps the "
                           "write lock. 'downgraded' downgrades it to a read lock, which still "
                           "blocks writers. 'downgraded_5.4' reproduces a bug in Curator 5.4 and "
                           "earlier, in which the downgrade lets the next writer acquire the "
                           "lock"}},
      .make = make_driver_of<writer_session>,
      .readers = "zookeeper/read",
  };
}

}  // namespace lockmark::zookeeper
