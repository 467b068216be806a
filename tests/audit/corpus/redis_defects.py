"""Redis locks with one defect each."""

import time
from time import monotonic as now

from base_lock import TRUSTED, Wait
from entries import defect
from network import ErrorReply, Limit, Pool
from redis_locks import IF_OWNER, IF_SET, Level, Notified, Polling, ReadWrite, Reentrant
from watchdog import Watchdog


@defect("redis-renew-in-two-steps", "renewal harm exclusion", "a common hand-written lock")
class RenewInTwoSteps(Polling):
    """Renews with GET and then PEXPIRE, so it can renew the next holder's key."""

    def renew(self, hold, call):
        limit = Limit(call.wait + call.grace, call.cancelled)
        if self.pool.request(limit, "GET", hold.name) != hold.owner:
            return False
        sent = now()
        extended = self.pool.request(limit, "PEXPIRE", hold.name, round(call.lease * 1000))
        call.valid = max(self.expiry(hold, sent) - now(), 0)
        return bool(extended)


class KeepingPool(Pool):
    def failed(self, connection, error):
        if isinstance(error, TimeoutError):
            self.put(connection)
        else:
            super().failed(connection, error)


@defect(
    "redis-socket-kept-after-timeout",
    "exclusion release renewal tokens validity leftover",
    "a common hand-written lock",
)
class SocketKept(Polling):
    """Keeps its socket after a read timeout, and takes the late reply for the next one."""

    pool_type = KeepingPool


@defect("redis-release-in-two-steps", "harm exclusion release", "redis/redis-py#1031")
class ReleaseInTwoSteps(Polling):
    """Releases with GET and then DEL, so it can delete the next holder's key."""

    def release(self, hold, call):
        limit = Limit(call.wait + call.grace, call.cancelled)
        repeated, hold.release_sent = hold.release_sent, True
        if self.pool.request(limit, "GET", hold.name) != hold.owner:
            return None if repeated and not hold.released else False
        deleted = self.pool.request(limit, "DEL", hold.name)
        hold.released = True
        return bool(deleted)


@defect("redis-expiry-in-second-step", "leftover wake-up")
class ExpiryInSecondStep(Polling):
    """Sets the expiry with a second request, so a crash in between leaves the key forever."""

    TAKE = Polling.TAKE.replace(", 'PX', lease", "")

    def take(self, hold, wait):
        return super().take(hold, wait) and self.extend(hold, wait.limit())


@defect("redis-validity-from-reply", "validity exclusion")
class ValidityFromReply(Polling):
    """Counts the lease from the arrival of the reply instead of from the request."""

    def expiry(self, hold, sent):
        return super().expiry(hold, now())


@defect("redis-renew-retakes", "renewal")
class RenewRetakes(Polling):
    """A renewal takes the lock again if it is free, and so hides that the hold was broken."""

    EXTEND = "redis.call('SET', key, owner, 'NX', 'PX', lease) " + Polling.EXTEND


@defect("redis-owner-per-process", "harm exclusion release renewal")
class OwnerPerProcess(Polling):
    """All holds of a process have the same owner ID, so an expired handle acts on a later hold."""

    def new_hold(self, call):
        hold = super().new_hold(call)
        hold.owner = f"{self.setup.instance}:{id(self)}"
        return hold


@defect("redis-token-counter-expires", "tokens")
class TokenCounterExpires(Polling):
    """The token counter expires one lease after the last grant, and starts again from 1."""

    TAKE = (
        IF_SET
        + """local token = redis.call('INCR', counter)
        redis.call('PEXPIRE', counter, lease)
        return token"""
    )


@defect("redis-release-forgets-owner", "release leftover wake-up", "redis/redis-py#3847")
class ReleaseForgetsOwner(Polling):
    """Forgets its owner ID before the release, so a failed or cancelled one cannot be repeated."""

    def release(self, hold, call):
        try:
            return super().release(hold, call)
        finally:
            hold.released, hold.release_sent = True, False


@defect("redis-error-taken-as-grant", "exclusion validity")
class ErrorTakenAsGrant(Notified):
    """Takes every reply but 0 as a grant, including an error."""

    def take(self, hold, wait):
        try:
            return super().take(hold, wait)
        except ErrorReply:
            return True


@defect("redis-backoff-ignores-deadline", "timeout wake-up")
class BackoffIgnoresDeadline(Polling):
    """Triples its pause after every attempt, even beyond the caller's timeout."""

    def pause(self, wait):
        return not wait.call.cancelled.wait(0.02 * 3**wait.attempts)


@defect("redis-limited-attempts", "early-refusal")
class LimitedAttempts(Polling):
    """Gives up after 32 attempts, which take about two seconds, whatever the caller's timeout."""

    def pause(self, wait):
        return wait.attempts < 32 and super().pause(wait)


class EndlessWait(Wait):
    def limit(self, extra=0):
        return Limit(86400, self.call.cancelled)


@defect("redis-no-read-timeout", "timeout")
class NoReadTimeout(Polling):
    """Waits for a reply forever."""

    def new_wait(self, call):
        return EndlessWait(call)


class GivingUpPool(Pool):
    failures = 0

    def request(self, limit, *arguments):
        if self.failures >= 5:
            raise ConnectionError("too many failures")
        try:
            reply = super().request(limit, *arguments)
        except OSError:
            self.failures += 1
            raise
        self.failures = 0
        return reply


@defect("redis-stops-reconnecting", "recovery wake-up")
class StopsReconnecting(Polling):
    """Never connects again after five failures in a row, so it does not survive an outage."""

    pool_type = GivingUpPool


@defect("redis-key-left-per-hold", "leak")
class KeyLeftPerHold(Polling):
    """Every release leaves a key without an expiry on the server."""

    FREE = IF_OWNER + "redis.call('SET', key .. ':released:' .. owner, 1) " + Polling.FREE


@defect("redis-no-wake-up-on-expiry", "wake-up")
class NoWakeUpOnExpiry(Notified):
    """A waiter wakes only for a message, and a lease that expires sends none."""

    def listen(self, wait):
        return self.notified(wait, wait.left())


@defect("redis-loser-gives-up", "early-refusal", "spring-projects/spring-integration#3700")
class LoserGivesUp(Notified):
    """A waiter that is notified but loses to another waiter gives up before its timeout."""

    def listen(self, wait):
        if getattr(wait, "was_notified", False):
            return False
        wait.was_notified = self.notified(wait, 0.4)
        return not wait.call.cancelled.is_set()


@defect("redis-subscription-leak", "leak")
class SubscriptionLeak(Notified):
    """A waiter that gets the lock never closes its subscription's connection."""

    subscriptions = []

    def attempt(self, wait):
        hold = super(Notified, self).attempt(wait)
        if hold:
            self.subscriptions.append(wait.subscription)
        return hold


@defect("redis-renews-after-release", "watchdog leak")
class RenewsAfterRelease(Reentrant):
    """The release silences the watchdog but does not stop it."""

    class watchdog_type(Watchdog):
        def stop(self):
            self.expires = float("inf")
            self.lose = lambda: None


@defect("redis-loss-reported-on-release", "false-loss", "swarthy/redis-semaphore#206")
class LossReportedOnRelease(ReadWrite):
    """A renewal that overlaps the release finds no key and reports the lock as lost."""

    class watchdog_type(Watchdog):
        def stop(self):
            """Renewals go on until the release has returned."""

    def lost(self, hold):
        if hold.release_sent:
            hold.call.lost()
        else:
            super().lost(hold)

    def release(self, hold, call):
        try:
            return super().release(hold, call)
        finally:
            Watchdog.stop(hold.watchdog)


@defect("redis-no-watchdog-after-loss", "exclusion", "redisson/redisson#3194")
class NoWatchdogAfterLoss(Reentrant):
    """A lost hold stays in the table of watchdogs, so later holds of that key are not renewed."""

    stale = set()

    def lost(self, hold):
        self.stale.add(hold.name)
        super().lost(hold)

    def start_watchdog(self, hold):
        if hold.name in self.stale:
            hold.watchdog.expires = float("inf")
        else:
            super().start_watchdog(hold)


@defect("redis-watchdog-ignores-latency", "exclusion")
class WatchdogIgnoresLatency(Reentrant):
    """Sleeps for 90 % of the lease after each reply, which is too long on a slow network."""

    class watchdog_type(Watchdog):
        def run(self):
            self.expires = float("inf")
            while not self.stopped.wait(self.lease * TRUSTED):
                self.renew_or_lose()

        def renew_or_lose(self):
            give_up = now() + self.lease * (1 - TRUSTED) / 2
            while not self.stopped.is_set():
                try:
                    if self.extend(Limit(self.lease, self.stopped)):
                        return
                    self.lose()
                except OSError:
                    if now() > give_up:
                        self.lose()
                    time.sleep(0.01)


@defect("redis-cancelled-acquire-renewed", "leftover watchdog wake-up", "redisson/redisson#7272")
class CancelledAcquireRenewed(Reentrant):
    """An acquire that is cancelled while its request is in flight still starts the watchdog."""

    def give_up(self, wait):
        if wait.call.cancelled.is_set() and wait.doubts:
            hold = wait.doubts.pop()
            hold.expires = self.expiry(hold, now())
            super(Reentrant, self).granted(hold)
        return super().give_up(wait)


@defect("redis-inner-release-stops-watchdog", "exclusion harm")
class InnerReleaseStopsWatchdog(Reentrant):
    """The release of an inner level stops the watchdog, so the outer level expires."""

    def release_inner(self, hold, call):
        hold.watchdog.stop()
        return super().release_inner(hold, call)


@defect("redis-reentry-counted-twice", "leftover watchdog wake-up release")
class ReentryCountedTwice(Reentrant):
    """A reentry that is retried counts twice, so the last release does not free the lock."""

    def still_owns(self, hold, wait):
        try:
            return super().still_owns(hold, wait)
        except OSError:
            Level(hold, wait.call)
            raise


@defect("redis-reentry-by-other-thread", "exclusion")
class ReentryByOtherThread(Reentrant):
    """Looks up the outer hold by key, so another thread of the holder's process can enter."""

    holds = {}

    def outer_hold(self, call):
        return self.holds.get(call.name)

    def start_watchdog(self, hold):
        self.holds[hold.name] = hold
        super().start_watchdog(hold)


@defect("redis-reader-releases-all", "harm exclusion")
class ReaderReleasesAll(ReadWrite):
    """The release of one reader also removes the other readers."""

    FREE = (
        ReadWrite.PURGE
        + "if not redis.call('ZSCORE', key, owner) then return 0 end return redis.call('DEL', key)"
    )


@defect("redis-readers-not-renewed", "exclusion", "redisson/redisson#1604")
class ReadersNotRenewed(ReadWrite):
    """The watchdog of a reader renews the set but not the reader's entry in it."""

    def extend(self, hold, limit):
        if hold.shared:
            self.script("return redis.call('PEXPIRE', key, lease)", hold, limit)
            return True
        return super().extend(hold, limit)
