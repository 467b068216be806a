"""etcd locks with one defect each."""

from time import monotonic as now

from entries import defect
from etcd_locks import FairQueue, LeasedKey, ReadWriteQueue


@defect("etcd-renew-ignores-ttl", "renewal validity exclusion")
class RenewIgnoresTtl(LeasedKey):
    """Takes every reply to a keep-alive as success, although a TTL of 0 means that it expired."""

    def extend(self, hold, limit):
        super().extend(hold, limit)
        return True


@defect("etcd-renew-hides-errors", "renewal validity exclusion")
class RenewHidesErrors(LeasedKey):
    """Reports a renewal although its keep-alive has failed."""

    def extend(self, hold, limit):
        try:
            return super().extend(hold, limit)
        except OSError:
            return True


@defect("etcd-granted-after-session-ended", "exclusion tokens", "etcd-io/etcd#9921")
class GrantedAfterSessionEnded(FairQueue):
    """A waiter does not notice that its session ended, and is granted the lock without a key."""

    def keeps_place(self, hold, wait):
        return hold.queued or super().keeps_place(hold, wait)

    def still_queued(self, hold, keys):
        return True


@defect("etcd-cancel-leaves-key", "leftover wake-up leak", "zk-ruby/zk#51")
class CancelLeavesKey(FairQueue):
    """A cancelled waiter stays in the queue for the rest of its session."""

    def give_up(self, wait):
        return None if wait.call.cancelled.is_set() else super().give_up(wait)


@defect("etcd-retry-adds-key", "leftover wake-up leak", "mozilla-services/zktools#2")
class RetryAddsKey(FairQueue):
    """After a lost reply it adds a second key, and waits behind its own first one."""

    def enqueue(self, hold, wait):
        try:
            return super().enqueue(hold, wait)
        except OSError:
            if not wait.call.cancelled.is_set():
                wait.doubts.remove(hold)
                wait.place = None
            raise


@defect("etcd-session-not-replaced", "recovery wake-up")
class SessionNotReplaced(FairQueue):
    """Keeps using its first session after that has expired."""

    def current_session(self, limit):
        return self.session or super().current_session(limit)


@defect("etcd-waiter-loses-place", "order")
class WaiterLosesPlace(FairQueue):
    """Waits for one second at a time, and then joins the queue again at its end."""

    def new_place(self, wait):
        wait.joined = now()
        return super().new_place(wait)

    def keeps_place(self, hold, wait):
        return now() - wait.joined < 1 and super().keeps_place(hold, wait)


@defect("etcd-waits-for-one-predecessor", "exclusion")
class WaitsForOnePredecessor(FairQueue):
    """Waits only for the key just ahead, so it gets the lock when that waiter gives up."""

    def blockers(self, hold, keys):
        older = super().blockers(hold, keys)
        if not hasattr(hold, "predecessor"):
            hold.predecessor = older[-1:]
        return [key for key in older if key in hold.predecessor]


@defect("etcd-reader-waits-for-later-writer", "wake-up", "python-zk/kazoo#649")
class ReaderWaitsForLaterWriter(ReadWriteQueue):
    """A reader also waits for writers behind it, which wait for the reader."""

    def blockers(self, hold, keys):
        if hold.shared:
            return [key for key in keys if key.value == "write"]
        return super().blockers(hold, keys)
