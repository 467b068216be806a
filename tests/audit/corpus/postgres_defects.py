"""PostgreSQL locks with one defect each."""

import time

from entries import defect
from postgres_locks import Advisory, Heartbeat, LeaseRow
from postgres_wire import SqlError
from watchdog import Watchdog


@defect("postgres-release-hides-expiry", "release", "spring-projects/spring-integration#9292")
class ReleaseHidesExpiry(LeaseRow):
    """The release reports success even if another client has taken over the lock."""

    def free(self, hold, limit):
        super().free(hold, limit)
        return True


@defect("postgres-claim-without-check", "exclusion harm")
class ClaimWithoutCheck(LeaseRow):
    """Claims a row that it read as free without checking that it still is."""

    CLAIM = LeaseRow.CLAIM.replace(" AND version = {version}", "")


@defect("postgres-release-without-owner", "harm exclusion release", "kent8192/reinhardt-web#2714")
class ReleaseWithoutOwner(LeaseRow):
    """The release does not check the owner, so it frees the next holder's lock."""

    FREE = LeaseRow.FREE.replace("owner = {owner}", "owner IS NOT NULL")


@defect("postgres-expiry-from-start-of-wait", "validity exclusion")
class ExpiryFromStartOfWait(LeaseRow):
    """Computes the expiry time before it waits, so a long wait shortens the lease."""

    def new_wait(self, call):
        call.started = time.time()
        return super().new_wait(call)

    def expires(self, hold):
        if hold.token is None:
            return f"to_timestamp({hold.call.started + hold.lease})"
        return super().expires(hold)


@defect("postgres-takeover-keeps-token", "tokens")
class TakeoverKeepsToken(LeaseRow):
    """Only the claim of a released row increments the token, and a takeover repeats the last."""

    CLAIM = LeaseRow.CLAIM.replace("token + 1", "token + (owner IS NULL)::int")


@defect("postgres-heartbeat-ends-on-error", "exclusion", "cirello-io/pglock#40")
class HeartbeatEndsOnError(Heartbeat):
    """One failed heartbeat silently ends all heartbeats of the hold."""

    class watchdog_type(Watchdog):
        def failed(self):
            self.stopped.set()


@defect("postgres-takeover-ignores-heartbeats", "exclusion harm")
class TakeoverIgnoresHeartbeats(Heartbeat):
    """A waiter watches only the owner, so after one lease it takes over from a live holder."""

    def heartbeat(self, row):
        return row.owner


@defect("postgres-refusal-leaks-connection", "leak", "sanketplus/go-mysql-lock#9")
class RefusalLeaksConnection(Advisory):
    """Every refused acquire leaks its connection."""

    leaked = []

    def give_up(self, wait):
        if not wait.error:
            self.leaked.append(self.pool.get(wait.clean_up_limit()))
        return super().give_up(wait)


@defect("postgres-held-connection-in-pool", "exclusion", "ClosureTree/with_advisory_lock#45")
class HeldConnectionInPool(Advisory):
    """The holder's connection goes back to the pool, where another thread reenters its lock."""

    def granted(self, hold):
        super().granted(hold)
        self.pool.put(hold.connection)
        return hold

    def unlock(self, hold, limit):
        with self.pool.mutex:
            self.pool.idle = [idle for idle in self.pool.idle if idle is not hold.connection]
        return super().unlock(hold, limit)


@defect("postgres-unlock-error-ignored", "leftover release wake-up")
class UnlockErrorIgnored(Advisory):
    """Ignores an error reply to the unlock, and pools the connection that still has the lock."""

    def unlock(self, hold, limit):
        try:
            return super().unlock(hold, limit)
        except SqlError:
            return True
