"""python-redis-lock's Lock with automatic renewal. Its lease is a whole number of seconds."""
# mypy: disable-error-code="import-not-found, import-untyped, misc"

import math
from typing import Any

import lockmark
import redis
import redis_lock


class PythonRedisLock(lockmark.Adapter):
    def connect(self, setup: lockmark.Setup) -> None:
        self.redis = redis.StrictRedis(setup.host, setup.port, password=setup.password or None)
        self.redis.ping()
        self.expire = math.ceil(setup.lease)
        # The library rejects a timeout that is longer than the lease or shorter than a second.
        setup.features.update(("watchdog", "no timeout"))

    def acquire(self, call: lockmark.Call) -> Any:
        lock = redis_lock.Lock(self.redis, call.name, expire=self.expire, auto_renewal=True)
        return lock.acquire(blocking=call.wait > 0) and lock

    def release(self, lock: Any, call: lockmark.Call) -> Any:
        try:
            return lock.release()
        except redis_lock.NotAcquired:
            return False


lockmark.run(PythonRedisLock())
