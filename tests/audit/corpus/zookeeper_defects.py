"""ZooKeeper locks with one defect each."""

from entries import defect
from zookeeper_locks import FairQueue
from zookeeper_wire import PERSISTENT, SEQUENTIAL, EndOfStream


@defect("zookeeper-leaks-node", "leak")
class LeaksNode(FairQueue):
    """Records every contender in a persistent node beside the queue, and never deletes it."""

    def create_node(self, hold, limit):
        path = f"{hold.name}-contenders/{hold.prefix}"
        hold.session.create_with_parents(limit, path, PERSISTENT | SEQUENTIAL)
        return super().create_node(hold, limit)

    def wipe(self, names):
        super().wipe([*names, *(f"{name}-contenders" for name in names)])


@defect("zookeeper-eof-leaves-node", "leftover wake-up leak")
class EofLeavesNode(FairQueue):
    """Handles a reset, but assumes after an orderly close that the server has deleted its node."""

    def attempt(self, wait):
        try:
            return super().attempt(wait)
        except EndOfStream:
            wait.place = None
            wait.doubts.clear()
            raise


@defect("zookeeper-reader-checks-one-node", "exclusion order")
class ReaderChecksOneNode(FairQueue):
    """A reader checks only the node just ahead, so it gets the lock behind a waiting reader."""

    def blockers(self, hold, nodes):
        if hold.shared and hold.node in nodes:
            nodes = nodes[: nodes.index(hold.node)][-1:]
        return super().blockers(hold, nodes)
