"""tooz's Redis lock, with the coordinator's heartbeat. Its lease is a whole number of seconds."""
# mypy: disable-error-code="import-not-found, import-untyped, misc"

import math
from typing import Any

import lockmark
from tooz import coordination


class ToozLock(lockmark.Adapter):
    def connect(self, setup: lockmark.Setup) -> None:
        self.coordinator = coordination.get_coordinator(
            setup.url, str(setup.instance).encode(), lock_timeout=math.ceil(setup.lease)
        )
        self.coordinator.start(start_heart=True)
        setup.features.add("watchdog")

    def acquire(self, call: lockmark.Call) -> Any:
        lock = self.coordinator.get_lock(call.name)
        return lock.acquire(blocking=call.wait or False) and lock

    def release(self, lock: Any, call: lockmark.Call) -> bool:
        return bool(lock.release())


lockmark.run(ToozLock())
