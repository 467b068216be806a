"""Correct locks on etcd."""

import math
import threading
from time import monotonic as now

from base_lock import TRUSTED, Lock, in_thread
from entries import correct
from etcd_wire import Etcd, Grpc, absent, delete, delete_prefix, get_prefix, has_value, put
from network import Limit, Pool
from watchdog import Watchdog


class EtcdLock(Lock):
    def __init__(self, setup):
        super().__init__(setup)
        self.pool = Pool(Grpc, setup)
        self.etcd = Etcd(self.pool)

    def wipe(self, names):
        for name in names:
            self.etcd.transaction(Limit(5), [], [delete_prefix(name + "#")])


@correct("etcd-lease")
class LeasedKey(EtcdLock):
    """One key with a new lease for each hold, with polling, explicit renewal and fencing tokens."""

    features = {"lease", "renewable", "validity", "fencing token"}

    def new_hold(self, call):
        hold = super().new_hold(call)
        hold.key = call.name + "#holder"
        hold.lease_id = None
        return hold

    def take(self, hold, wait):
        if self.etcd.keys(wait.limit(), hold.key):
            return False
        hold.grant_sent = now()
        hold.lease_id = self.etcd.grant(wait.limit(), math.ceil(hold.lease))
        create = put(hold.key, hold.owner, hold.lease_id)
        taken, hold.token, _ = self.etcd.transaction(wait.limit(), [absent(hold.key)], [create])
        if not taken:
            self.abandon_later(hold)
        return taken

    def expiry(self, hold, sent):
        return super().expiry(hold, max(sent, hold.grant_sent))

    def extend(self, hold, limit):
        if not self.etcd.keep_alive(limit, hold.lease_id):
            return False
        # A release that failed may have deleted the key and left the lease.
        return not hold.release_sent or self.if_owner(hold, limit, [])

    def if_owner(self, hold, limit, operations):
        return self.etcd.transaction(limit, [has_value(hold.key, hold.owner)], operations)[0]

    def free(self, hold, limit):
        owned = self.if_owner(hold, limit, [delete(hold.key)])
        self.abandon_later(hold)
        return owned

    def abandon(self, hold, limit):
        # Without the lease, a put that is still on its way fails.
        if hold.lease_id:
            self.etcd.revoke(limit, hold.lease_id)


class Session:
    def __init__(self, lease_id):
        self.lease_id = lease_id
        self.ended = False
        self.holds = set()
        self.watchdog = None

    def alive(self):
        return not self.ended and now() < self.watchdog.expires


class SessionQueue(EtcdLock):
    """Each contender adds a key with its process's lease, and waits for the older keys to go."""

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
        seconds, sent = math.ceil(self.setup.session_timeout), now()
        new = Session(self.etcd.grant(limit, seconds))
        new.watchdog = Watchdog(
            seconds,
            sent + seconds * TRUSTED,
            lambda limit: self.etcd.keep_alive(limit, new.lease_id),
            lambda: self.session_lost(new),
        )
        if not new.alive():
            raise TimeoutError("the session ended before the reply arrived")
        with self.mutex:
            # If another thread was faster, the new lease expires unused.
            if self.session is session:
                self.session = new
                in_thread(new.watchdog.run)
                if session:
                    self.setup.alive(True)
            return self.session

    def session_lost(self, session):
        with self.mutex:
            session.ended = True
            for hold in session.holds:
                hold.lost = True
                hold.call.lost()
            self.setup.alive(False)
        self.retries.add(lambda limit: self.etcd.revoke(limit, session.lease_id))
        self.retries.add(self.current_session)

    def new_wait(self, call):
        wait = super().new_wait(call)
        wait.place = None
        return wait

    def new_place(self, wait):
        session = self.current_session(wait.limit())
        hold = self.new_hold(wait.call)
        hold.session = session
        hold.queue = hold.name + "#queue/"
        hold.key = hold.queue + hold.id
        hold.abandoned = f"{hold.name}#abandoned/{hold.id}"
        hold.queued = hold.put_pending = hold.put_in_doubt = False
        return hold

    def attempt(self, wait):
        if wait.place and not self.keeps_place(wait.place, wait):
            wait.place = None
        if not wait.place:
            while wait.doubts:
                self.abandon(wait.doubts[-1], wait.limit())
                wait.doubts.pop()
            wait.place = self.new_place(wait)
            wait.doubts.append(wait.place)
        hold = wait.place
        keys = self.etcd.keys(wait.limit(), hold.queue) if hold.queued else self.enqueue(hold, wait)
        if self.blockers(hold, keys):
            return None
        with self.mutex:
            if not self.still_queued(hold, keys):
                wait.place = None
                raise ConnectionError("the session ended during the wait")
            hold.session.holds.add(hold)
        return hold

    def keeps_place(self, hold, wait):
        return hold.session.alive()

    def still_queued(self, hold, keys):
        return hold.session.alive() and any(key.name == hold.key for key in keys)

    def enqueue(self, hold, wait):
        """Create the key unless an earlier request did, and return the queue."""
        hold.put_in_doubt |= hold.put_pending
        hold.put_pending = True
        create = put(hold.key, "read" if hold.shared else "write", hold.session.lease_id)
        read = get_prefix(hold.queue)
        conditions = [absent(hold.key), absent(hold.abandoned)]
        _, _, keys = self.etcd.transaction(wait.limit(), conditions, [create, read], [read])
        hold.token = next((key.created for key in keys if key.name == hold.key), 0)
        hold.queued, hold.put_pending = True, False
        return keys

    def blockers(self, hold, keys):
        older = [key for key in keys if key.created < hold.token]
        return [key for key in older if key.value == "write" or not hold.shared]

    def remove(self, hold, limit):
        """Delete the key, and return whether it existed."""
        fence = []
        # A put that is still on its way would create the key again, for the rest of the session.
        if (hold.put_pending or hold.put_in_doubt) and not hold.session.ended:
            fence = [put(hold.abandoned, "", hold.session.lease_id)]
        conditions = [absent(hold.key)]
        return not self.etcd.transaction(limit, conditions, fence, [delete(hold.key), *fence])[0]

    def free(self, hold, limit):
        with self.mutex:
            hold.session.holds.discard(hold)
        return self.remove(hold, limit)

    def abandon(self, hold, limit):
        self.remove(hold, limit)


@correct("etcd-queue")
class FairQueue(SessionQueue):
    """A fair queue of keys that end with their process's session, with fencing tokens."""

    features = {"session-bound", "session timeout", "fair", "fencing token"}


@correct("etcd-read-write")
class ReadWriteQueue(SessionQueue):
    """A session queue in which a reader waits only for the writers ahead of it."""

    features = {"session-bound", "session timeout", "fair", "shared mode"}
