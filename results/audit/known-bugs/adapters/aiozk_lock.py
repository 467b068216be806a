"""aiozk's Lock, whose acquire returns a context manager that releases it."""
# mypy: disable-error-code="import-not-found, import-untyped, misc"

from typing import Any

import aiozk
import lockmark

# With a timeout of 0, the library gives up before it checks whether the lock is free.
MINIMUM_WAIT = 0.5


class AiozkLock(lockmark.Adapter):
    async def connect(self, setup: lockmark.Setup) -> None:
        self.zookeeper = aiozk.ZKClient(",".join(setup.hosts), setup.path, setup.session_timeout)
        await self.zookeeper.start()

    async def acquire(self, call: lockmark.Call) -> Any:
        lock = self.zookeeper.recipes.Lock(call.name)
        try:
            return await lock.acquire(timeout=max(call.wait, MINIMUM_WAIT))
        except aiozk.exc.TimeoutError:
            return None

    async def release(self, context: Any, call: lockmark.Call) -> None:
        await context.__aexit__(None, None, None)

    async def close(self) -> None:
        await self.zookeeper.close()


lockmark.run(AiozkLock())
