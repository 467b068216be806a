"""walrus's Lock. It has no renewal, and its blocking acquire has no timeout."""
# mypy: disable-error-code="import-not-found, import-untyped, misc"

from typing import Any

import lockmark
import walrus


class WalrusLock(lockmark.Adapter):
    def connect(self, setup: lockmark.Setup) -> None:
        self.database = walrus.Database(setup.host, setup.port, password=setup.password or None)
        self.database.ping()
        setup.features.add("no timeout")

    def acquire(self, call: lockmark.Call) -> Any:
        lock = self.database.lock(call.name, ttl=round(call.lease * 1000))
        return lock.acquire() and lock

    def release(self, lock: Any, call: lockmark.Call) -> bool:
        return bool(lock.release())


lockmark.run(WalrusLock())
