"""ZooKeeper locks modelled on public bug reports, written without knowledge of the audit."""

from contextlib import suppress

from entries import defect
from zookeeper_locks import FairQueue, WatchedSession
from zookeeper_wire import CONTAINER, EPHEMERAL, SEQUENTIAL, NodeExists, NoNode


@defect("zookeeper-reported-waits-without-watch", "wake-up leftover", "apache/helix#44")
class WaitsWithoutWatch(FairQueue):
    """If the node ahead is deleted just before the watch is set, the waiter is never woken."""

    class session_type(WatchedSession):
        def watch(self, limit, path):
            """Return None if the node is already gone."""
            parent, _, node = path.rpartition("/")
            return super().watch(limit, path) if node in self.children(limit, parent) else None

    def pause(self, wait):
        if wait.error or wait.changed:
            return super().pause(wait)
        wait.sleep(wait.left())
        return False


@defect("zookeeper-reported-parent-deleted", "error early-refusal", "python-zk/kazoo#563")
class ParentDeleted(FairQueue):
    """A release deletes the empty parent node, and an acquire that has just seen it throws."""

    def free(self, hold, limit):
        owned = super().free(hold, limit)
        with suppress(OSError):
            hold.session.delete(limit, hold.name)
        return owned

    def create_node(self, hold, limit):
        with suppress(NodeExists):
            hold.session.create_with_parents(limit, hold.name, CONTAINER)
        hold.create_sent = True
        path = hold.session.create(limit, f"{hold.name}/{hold.prefix}", EPHEMERAL | SEQUENTIAL)
        return path.rpartition("/")[2]

    def pause(self, wait):
        return not isinstance(wait.error, NoNode) and super().pause(wait)
