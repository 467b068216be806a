"""kazoo's Semaphore with one lease."""
# mypy: disable-error-code="import-not-found, import-untyped, misc"
# ruff: noqa: E402

from __future__ import annotations

import sys
from typing import Any
from unittest.mock import Mock

import lockmark

# These recipes use `async` as a name, which is a syntax error from Python 3.7, the oldest version
# that lockmark supports. kazoo's client imports them, but the semaphore does not use them.
sys.modules["kazoo.recipe.partitioner"] = sys.modules["kazoo.recipe.watchers"] = Mock()

from kazoo.client import KazooClient, KazooState
from kazoo.exceptions import LockTimeout


class KazooSemaphore(lockmark.Adapter):
    def connect(self, setup: lockmark.Setup) -> None:
        self.zookeeper = KazooClient(",".join(setup.hosts) + setup.path, setup.session_timeout)
        self.zookeeper.add_listener(lambda state: setup.alive(state == KazooState.CONNECTED))
        self.zookeeper.start(timeout=setup.connect_timeout)

    def acquire(self, call: lockmark.Call) -> Any:
        semaphore = self.zookeeper.Semaphore(call.name, max_leases=1)
        if call.wait == 0:
            return semaphore.acquire(blocking=False) and semaphore
        try:
            return semaphore.acquire(timeout=call.wait) and semaphore
        except LockTimeout:
            return None

    def release(self, semaphore: Any, call: lockmark.Call) -> bool | None:
        # kazoo returns True even if the node no longer existed.
        return None if semaphore.release() else False

    def close(self) -> None:
        self.zookeeper.stop()


lockmark.run(KazooSemaphore())
