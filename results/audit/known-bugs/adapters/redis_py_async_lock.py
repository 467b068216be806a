"""redis-py's asyncio Lock. lockmark cancels a call by cancelling its task."""
# mypy: disable-error-code="import-not-found, import-untyped, misc"

from typing import Any

import lockmark
import redis.asyncio


class RedisPyAsyncLock(lockmark.Adapter):
    async def connect(self, setup: lockmark.Setup) -> None:
        password = setup.password or None
        self.redis = redis.asyncio.Redis(host=setup.host, port=setup.port, password=password)
        await self.redis.ping()
        self.lease = setup.lease
        setup.features.add("cancel")

    async def acquire(self, call: lockmark.Call) -> Any:
        lock = self.redis.lock(call.name, timeout=self.lease)
        return await lock.acquire(blocking_timeout=call.wait) and lock

    async def renew(self, lock: Any, call: lockmark.Call) -> bool:
        try:
            await lock.reacquire()
        except redis.exceptions.LockError:
            return False
        return True

    async def release(self, lock: Any, call: lockmark.Call) -> bool:
        try:
            await lock.release()
        except redis.exceptions.LockError:
            return False
        return True


lockmark.run(RedisPyAsyncLock())
