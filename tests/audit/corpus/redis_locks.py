"""Correct locks on Redis."""

from time import monotonic as now

from base_lock import Lock
from entries import correct
from network import Limit, Pool
from redis_wire import Redis
from watchdog import Watched

# Every script starts with these names.
PRELUDE = """local key, counter, abandoned = KEYS[1], KEYS[2], KEYS[3]
local owner, lease = ARGV[1], tonumber(ARGV[2])
"""
UNLESS_ABANDONED = "if redis.call('EXISTS', abandoned) == 1 then return 0 end "
IF_OWNER = "if redis.call('GET', key) ~= owner then return 0 end "
IF_SET = "if not redis.call('SET', key, owner, 'NX', 'PX', lease) then return 0 end "


class RedisLock(Lock):
    pool_type = Pool
    TAKE = IF_SET + "return 1"
    EXTEND = IF_OWNER + "return redis.call('PEXPIRE', key, lease)"
    FREE = IF_OWNER + "return redis.call('DEL', key)"

    def __init__(self, setup):
        super().__init__(setup)
        self.pool = self.pool_type(Redis, setup)

    def script(self, text, hold, limit):
        keys = (hold.name, hold.name + ":token", f"{hold.name}:abandoned:{hold.id}")
        lease = round(hold.lease * 1000)
        return self.pool.request(limit, "EVAL", PRELUDE + text, 3, *keys, hold.owner, lease)

    def take(self, hold, wait):
        hold.token = self.script(UNLESS_ABANDONED + self.TAKE, hold, wait.limit())
        return hold.token

    def extend(self, hold, limit):
        return self.script(self.EXTEND, hold, limit)

    def free(self, hold, limit):
        return self.script(self.FREE, hold, limit)

    def abandon(self, hold, limit):
        self.script("redis.call('SET', abandoned, 1, 'EX', 120) " + self.FREE, hold, limit)

    def wipe(self, names):
        if names:
            self.pool.request(Limit(5), "DEL", *names, *(name + ":token" for name in names))


@correct("redis-polling")
class Polling(RedisLock):
    """SET NX with polling, explicit renewal, validity and fencing tokens."""

    features = {"lease", "renewable", "validity", "fencing token"}

    # The counter starts from the clock, so that tokens also increase after a loss of data.
    TAKE = (
        IF_SET
        + """local time = redis.call('TIME')
        redis.call('SET', counter, time[1] .. string.format('%06d', time[2]), 'NX', 'EX', 600)
        return redis.call('INCR', counter)"""
    )


@correct("redis-notified")
class Notified(RedisLock):
    """A release publishes a message. Waiters subscribe, and rarely poll in case it is lost."""

    features = {"lease", "renewable", "validity"}
    FREE = IF_OWNER + "redis.call('PUBLISH', key, 'free') return redis.call('DEL', key)"

    def new_wait(self, call):
        wait = super().new_wait(call)
        wait.subscription = None
        return wait

    def pause(self, wait):
        if wait.error:
            return super().pause(wait)
        try:
            if wait.subscription:
                return self.listen(wait)
            # The next attempt follows at once, because the release may have come before this.
            limit = Limit(min(wait.request_timeout, wait.left()), wait.call.cancelled)
            wait.subscription = self.pool.connect(limit)
            wait.subscription.request(limit, "SUBSCRIBE", wait.call.name)
            return True
        except OSError:
            self.unsubscribe(wait)
            return super().pause(wait)

    def listen(self, wait):
        self.notified(wait, 0.4)
        return not wait.call.cancelled.is_set()

    def notified(self, wait, seconds):
        end = now() + seconds
        while now() < end and not wait.over():
            if wait.subscription.readable(min(0.03, wait.left())):
                return bool(wait.subscription.reply(wait.limit()))
        return False

    def unsubscribe(self, wait):
        if wait.subscription:
            wait.subscription.close()
        wait.subscription = None

    def attempt(self, wait):
        hold = super().attempt(wait)
        if hold:
            self.unsubscribe(wait)
        return hold

    def give_up(self, wait):
        self.unsubscribe(wait)
        return super().give_up(wait)


class Level:
    """The handle of one acquire of a reentrant lock."""

    release_sent = False

    def __init__(self, hold, call):
        self.hold = hold
        self.call = call
        hold.levels.append(self)


@correct("redis-reentrant")
class Reentrant(Watched, RedisLock):
    """A reentrant hash lock with a watchdog. The client counts the levels."""

    features = {"lease", "watchdog", "reentrant"}
    TAKE = """if redis.call('EXISTS', key) == 1 then return 0 end
        redis.call('HSET', key, owner, 1)
        return redis.call('PEXPIRE', key, lease)"""
    OWNS = "return redis.call('HEXISTS', key, owner)"
    EXTEND = """if redis.call('HEXISTS', key, owner) == 0 then return 0 end
        return redis.call('PEXPIRE', key, lease)"""
    FREE = "return redis.call('HDEL', key, owner)"

    def new_hold(self, call):
        hold = super().new_hold(call)
        hold.levels = []
        return hold

    def outer_hold(self, call):
        return call.handle and call.handle.hold

    def attempt(self, wait):
        hold = self.outer_hold(wait.call)
        if hold and not hold.watchdog.stopped.is_set():
            if self.still_owns(hold, wait) and now() < hold.watchdog.expires:
                level = Level(hold, wait.call)
                if not hold.watchdog.stopped.is_set():
                    return level
                hold.levels.remove(level)
            hold.watchdog.lose()
        hold = super().attempt(wait)
        return hold and Level(hold, wait.call)

    def still_owns(self, hold, wait):
        return self.script(self.OWNS, hold, wait.limit())

    def granted(self, level):
        if level.call is level.hold.call:
            super().granted(level.hold)
        return level

    def lost(self, hold):
        hold.lost = True
        for level in list(hold.levels):
            level.call.lost()
        self.abandon_later(hold)

    def release(self, level, call):
        hold = level.hold
        if level not in hold.levels:
            return False
        if len(hold.levels) > 1:
            owned = self.release_inner(hold, call)
        else:
            owned = super().release(hold, call)
        hold.levels.remove(level)
        return owned

    def release_inner(self, hold, call):
        limit = self.new_wait(call).limit(extra=1.5)
        return not hold.lost and bool(self.script(self.OWNS, hold, limit))


@correct("redis-read-write")
class ReadWrite(Watched, RedisLock):
    """A read-write lock with a watchdog. A sorted set holds the expiry time of each holder."""

    features = {"lease", "watchdog", "shared mode"}
    PURGE = """local time = redis.call('TIME')
        local now = time[1] * 1000 + math.floor(time[2] / 1000)
        redis.call('ZREMRANGEBYSCORE', key, '-inf', now) """
    STORE = """redis.call('ZADD', key, now + lease, owner)
        if redis.call('PTTL', key) < lease then redis.call('PEXPIRE', key, lease) end
        return 1"""
    IF_COMPATIBLE = """local other = redis.call('ZRANGE', key, 0, 0)[1]
        if other and (other:sub(1, 1) == 'w' or owner:sub(1, 1) == 'w') then return 0 end """
    TAKE = PURGE + IF_COMPATIBLE + STORE
    EXTEND = PURGE + "if not redis.call('ZSCORE', key, owner) then return 0 end " + STORE
    FREE = PURGE + "return redis.call('ZREM', key, owner)"

    def new_hold(self, call):
        hold = super().new_hold(call)
        hold.owner = ("r" if call.shared else "w") + hold.id
        return hold
