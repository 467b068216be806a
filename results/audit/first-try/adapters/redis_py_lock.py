"""The class redis.lock.Lock of redis-py. Redis.lock() chooses another class before version 3."""
# mypy: disable-error-code="import-not-found, import-untyped, misc"

from typing import Any

import lockmark
import redis


class RedisPyLock(lockmark.Adapter):
    def connect(self, setup: lockmark.Setup) -> None:
        self.redis = redis.StrictRedis(setup.host, setup.port, password=setup.password or None)
        self.redis.ping()

    def acquire(self, call: lockmark.Call) -> Any:
        lock = self.redis.lock(call.name, timeout=call.lease, lock_class=redis.lock.Lock)
        return lock.acquire(blocking_timeout=call.wait) and lock

    def release(self, lock: Any, call: lockmark.Call) -> bool:
        try:
            lock.release()
        except redis.exceptions.LockError:
            return False
        return True


lockmark.run(RedisPyLock())
