"""tooz's MySQL lock. A client that waits passes blocking=True, as a `with` statement does."""
# mypy: disable-error-code="import-not-found, import-untyped, misc"

from typing import Any

import lockmark
from tooz import coordination


class ToozLock(lockmark.Adapter):
    def connect(self, setup: lockmark.Setup) -> None:
        url = f"mysql://{setup.user}:{setup.password}@{setup.hosts[0]}/{setup.path}"
        self.coordinator = coordination.get_coordinator(url, setup.instance.encode())
        self.coordinator.start()
        setup.features |= {"session-bound", "no timeout"}

    def acquire(self, call: lockmark.Call) -> Any:
        lock = self.coordinator.get_lock(call.name.encode())
        return lock.acquire(blocking=call.wait > 0) and lock

    def release(self, lock: Any, call: lockmark.Call) -> bool | None:
        # tooz ignores the result of RELEASE_LOCK.
        return None if lock.release() else False


lockmark.run(ToozLock())
