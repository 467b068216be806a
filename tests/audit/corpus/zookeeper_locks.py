"""Correct locks on ZooKeeper."""

import threading
from contextlib import suppress
from time import monotonic as now

from base_lock import TRUSTED, Lock, in_thread
from entries import correct
from network import Limit
from watchdog import Watchdog
from zookeeper_wire import EPHEMERAL, SEQUENTIAL, NotEmpty, Session, SessionEnded


def sequence(node):
    return int(node[-10:])


class WatchedSession(Session):
    """Its watchdog sends pings, and calls on_loss(session) before the session can have expired."""

    def __init__(self, setup, limit, on_loss):
        sent = now()
        self.holds = set()
        self.watchdog = None
        super().__init__(setup, limit)
        expires = sent + self.timeout * TRUSTED
        self.watchdog = Watchdog(self.timeout, expires, self.keep_alive, lambda: on_loss(self))

    def keep_alive(self, limit):
        # This leaves time to replace a silent connection.
        self.ping(Limit(self.timeout / 3, limit.cancelled))
        return True

    def expired(self):
        super().expired()
        if self.watchdog:
            self.watchdog.lose()

    def alive(self):
        return not self.ended and now() < self.watchdog.expires


class ZooKeeperLock(Lock):
    """Keeps one session for the process, and replaces it when it may have expired."""

    session_type = WatchedSession

    def __init__(self, setup):
        super().__init__(setup)
        self.session = None
        self.mutex = threading.Lock()

    def start(self):
        self.current_session(Limit(self.setup.connect_timeout))

    def current_session(self, limit):
        session = self.session
        if session and session.alive():
            return session
        if session:
            session.watchdog.lose()
        new = self.session_type(self.setup, limit, self.session_lost)
        with self.mutex:
            if self.session is session and new.alive():
                self.session = new
                in_thread(new.watchdog.run)
                if session:
                    self.setup.alive(True)
                return new
        # Another thread was faster, or the reply arrived too late.
        new.watchdog.stop()
        self.retries.add(new.close)
        return self.current_session(limit)

    def session_lost(self, session):
        with self.mutex:
            for hold in session.holds:
                hold.lost = True
                hold.call.lost()
            session.ended = True
            self.setup.alive(False)
        self.retries.add(session.close)
        self.retries.add(self.current_session)

    def wipe(self, names):
        for name in names:
            self.delete_tree(self.current_session(Limit(5)), name)

    def delete_tree(self, session, path):
        for child in session.children(Limit(5), path):
            self.delete_tree(session, f"{path}/{child}")
        with suppress(NotEmpty):
            session.delete(Limit(5), path)


@correct("zookeeper-queue")
class FairQueue(ZooKeeperLock):
    """A fair queue of sequential nodes with protected names, for readers and writers.

    A node's name starts with a random ID, so that its creator can find it after a lost reply.
    """

    features = {"session-bound", "session timeout", "fair", "shared mode"}

    def new_wait(self, call):
        wait = super().new_wait(call)
        wait.place = wait.changed = None
        return wait

    def new_place(self, wait):
        hold = self.new_hold(wait.call)
        hold.session = self.current_session(wait.limit())
        hold.prefix = f"{hold.id}-{'read' if hold.shared else 'write'}-"
        hold.node = None
        hold.create_sent = False
        return hold

    def attempt(self, wait):
        if not wait.place or not self.keeps_place(wait.place, wait):
            wait.place = None
            while wait.doubts:
                self.abandon(wait.doubts[-1], wait.limit())
                wait.doubts.pop()
            wait.place = self.new_place(wait)
            wait.doubts.append(wait.place)
        hold = wait.place
        if not hold.node:
            self.enqueue(hold, wait)
        nodes = self.queue(hold, wait.limit())
        blockers = self.blockers(hold, nodes)
        with self.mutex:
            if not self.still_queued(hold, nodes):
                wait.place = None
                raise SessionEnded("the session ended during the wait")
            if not blockers:
                hold.session.holds.add(hold)
                return hold
        if not wait.over():
            wait.changed = hold.session.watch(wait.limit(), f"{hold.name}/{blockers[-1]}")
        return None

    def pause(self, wait):
        if wait.error:
            return super().pause(wait)
        # A request every two seconds reveals a connection that no longer delivers events.
        end = now() + 2
        while now() < end and not wait.over() and not wait.changed.wait(0.03):
            pass
        return not wait.call.cancelled.is_set()

    def keeps_place(self, hold, wait):
        return hold.session.alive()

    def still_queued(self, hold, nodes):
        return hold.session.alive() and hold.node in nodes

    def queue(self, hold, limit):
        return sorted(hold.session.children(limit, hold.name), key=sequence)

    def blockers(self, hold, nodes):
        older = [node for node in nodes if sequence(node) < sequence(hold.node)]
        return [node for node in older if "-write-" in node or not hold.shared]

    def find_node(self, hold, limit):
        """Return the name of the hold's node, even if the reply to its creation was lost."""
        if hold.node or not hold.create_sent:
            return hold.node
        nodes = self.queue(hold, limit)
        return next((node for node in nodes if node.startswith(hold.prefix)), None)

    def enqueue(self, hold, wait):
        hold.node = self.find_node(hold, wait.limit()) or self.create_node(hold, wait.limit())

    def create_node(self, hold, limit):
        hold.create_sent = True
        path, mode = f"{hold.name}/{hold.prefix}", EPHEMERAL | SEQUENTIAL
        return hold.session.create_with_parents(limit, path, mode).rpartition("/")[2]

    def remove(self, hold, limit):
        """Delete the node, and return whether it existed in a live session."""
        try:
            node = self.find_node(hold, limit)
            return bool(node) and hold.session.delete(limit, f"{hold.name}/{node}")
        except SessionEnded:
            hold.session.close(limit)
            return False

    def free(self, hold, limit):
        with self.mutex:
            hold.session.holds.discard(hold)
        return self.remove(hold, limit)

    def abandon(self, hold, limit):
        self.remove(hold, limit)
