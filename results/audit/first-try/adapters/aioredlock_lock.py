"""aioredlock on one server. It limits retries only by number, so each call makes one attempt."""
# mypy: disable-error-code="import-not-found, import-untyped, misc"

from typing import Any

import aioredlock
import lockmark


class AioredlockLock(lockmark.Adapter):
    async def connect(self, setup: lockmark.Setup) -> None:
        server = {"host": setup.host, "port": setup.port, "password": setup.password or None}
        self.locks = aioredlock.Aioredlock([server], lock_timeout=setup.lease, retry_count=1)
        await self.locks.is_locked(setup.prefix)
        setup.features.discard("server-side wait")

    async def acquire(self, call: lockmark.Call) -> Any:
        try:
            return await self.locks.lock(call.name)
        except aioredlock.LockError:
            return None

    async def release(self, lock: Any, call: lockmark.Call) -> None:
        await self.locks.unlock(lock)


lockmark.run(AioredlockLock())
