"""Redis locks modelled on public bug reports, written without knowledge of the audit."""

import threading
from collections import defaultdict
from time import monotonic as now

from entries import defect
from redis_locks import Polling, ReadWrite


@defect("redis-reported-expired-on-arrival", "renewal validity", "mike-marcacci/node-redlock#299")
class ExpiredOnArrival(Polling):
    """Counts the lease from the first attempt, so after a long wait it refuses to renew."""

    def attempt(self, wait):
        hold = super().attempt(wait)
        if hold:
            hold.expires = self.expiry(hold, wait.deadline - wait.call.wait)
        return hold

    def extend(self, hold, limit):
        return now() < hold.expires and super().extend(hold, limit)


@defect(
    "redis-reported-owner-cleared-late", "release renewal leftover wake-up", "redis/redis-py#489"
)
class OwnerClearedLate(Polling):
    """A release clears the threads' shared owner ID after its reply, even if that is a new one."""

    def __init__(self, setup):
        super().__init__(setup)
        self.owners = {}

    def granted(self, hold):
        self.owners[hold.name] = hold.owner
        return super().granted(hold)

    def extend(self, hold, limit):
        return hold.name in self.owners and super().extend(hold, limit)

    def free(self, hold, limit):
        owned = hold.name in self.owners and super().free(hold, limit)
        if owned:
            self.owners.pop(hold.name, None)
        return owned


@defect("redis-reported-one-reader-woken", "wake-up", "redisson/redisson#1542")
class OneReaderWoken(ReadWrite):
    """Each release wakes one waiting reader per process. The others sleep for up to a lease."""

    def __init__(self, setup):
        super().__init__(setup)
        # The reader with the permit polls, which stands in for receiving the release message.
        self.permits = defaultdict(threading.Lock)

    def acquire(self, call):
        call.permit = hold = None
        try:
            hold = super().acquire(call)
            return hold
        finally:
            if not hold:
                self.wake_next(call)

    def pause(self, wait):
        call = wait.call
        if not call.shared or call.permit or wait.error:
            return super().pause(wait)
        permit, end = self.permits[call.name], now() + call.lease
        while not call.permit and now() < end and not wait.over():
            if permit.acquire(timeout=0.03):
                call.permit = permit
        return not call.cancelled.is_set()

    def release(self, hold, call):
        try:
            return super().release(hold, call)
        finally:
            self.wake_next(hold.call)

    def wake_next(self, call):
        permit, call.permit = call.permit, None
        if permit:
            permit.release()
