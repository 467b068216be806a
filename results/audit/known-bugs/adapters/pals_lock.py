"""PALs' advisory lock on PostgreSQL, with SQLAlchemy's default connection pool."""
# mypy: disable-error-code="import-not-found, import-untyped, misc"

import math
from typing import Any

import lockmark
import pals


class PalsLock(lockmark.Adapter):
    def connect(self, setup: lockmark.Setup) -> None:
        url = f"postgresql://{setup.user}:{setup.password}@{setup.hosts[0]}/{setup.path}"
        self.locker = pals.Locker("lockmark", url)
        self.locker.engine.connect().close()
        setup.features.add("session-bound")

    def acquire(self, call: lockmark.Call) -> Any:
        lock = self.locker.lock(call.name)
        timeout = math.ceil(call.wait * 1000)
        return lock.acquire(blocking=timeout > 0, acquire_timeout=timeout) and lock

    def release(self, lock: Any, call: lockmark.Call) -> bool:
        return bool(lock.release())


lockmark.run(PalsLock())
