"""python-redis-lock's Lock. Its lease and its timeout are whole numbers of seconds."""
# mypy: disable-error-code="import-not-found, import-untyped, misc"

import math
import time
from typing import Any

import lockmark
import redis
import redis_lock


class PythonRedisLock(lockmark.Adapter):
    def connect(self, setup: lockmark.Setup) -> None:
        self.redis = redis.StrictRedis(setup.host, setup.port, password=setup.password or None)
        self.redis.ping()

    def acquire(self, call: lockmark.Call) -> Any:
        expire, deadline = math.ceil(call.lease), time.monotonic() + call.wait
        lock = redis_lock.Lock(self.redis, call.name, expire=expire)
        # The library rejects a timeout longer than the lease, so a long wait takes several calls.
        while (left := deadline - time.monotonic()) > 0:
            if lock.acquire(timeout=min(math.ceil(left), expire)):
                return lock
        return call.wait == 0 and lock.acquire(blocking=False) and lock

    def renew(self, lock: Any, call: lockmark.Call) -> bool:
        try:
            lock.extend()
        except redis_lock.NotAcquired:
            return False
        return True

    def release(self, lock: Any, call: lockmark.Call) -> bool:
        try:
            lock.release()
        except redis_lock.NotAcquired:
            return False
        return True


lockmark.run(PythonRedisLock())
