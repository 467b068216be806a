"""sherlock's RedisLock without renewal, which version 0.3 lacks. Its lease is in whole seconds."""
# mypy: disable-error-code="import-not-found, import-untyped, misc"

import math
from typing import Any

import lockmark
import redis
import sherlock


class SherlockLock(lockmark.Adapter):
    def connect(self, setup: lockmark.Setup) -> None:
        self.redis = redis.StrictRedis(setup.host, setup.port, password=setup.password or None)
        self.redis.ping()

    def acquire(self, call: lockmark.Call) -> Any:
        expire = math.ceil(call.lease)
        lock = sherlock.RedisLock(call.name, client=self.redis, expire=expire, timeout=call.wait)
        try:
            return lock.acquire() and lock
        except sherlock.LockTimeoutException:
            return None

    def release(self, lock: Any, call: lockmark.Call) -> bool:
        try:
            lock.release()
        except sherlock.LockException:
            return False
        return True


lockmark.run(SherlockLock())
