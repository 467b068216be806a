"""kazoo's ReadLock and WriteLock."""
# mypy: disable-error-code="import-not-found, import-untyped, misc"

from typing import Any

import lockmark
from kazoo.client import KazooClient, KazooState
from kazoo.exceptions import LockTimeout


class KazooReadWriteLock(lockmark.Adapter):
    def connect(self, setup: lockmark.Setup) -> None:
        self.zookeeper = KazooClient(",".join(setup.hosts) + setup.path, setup.session_timeout)
        self.zookeeper.add_listener(lambda state: setup.alive(state == KazooState.CONNECTED))
        self.zookeeper.start(timeout=setup.connect_timeout)
        setup.features |= {"fair", "shared mode"}

    def acquire(self, call: lockmark.Call) -> Any:
        lock = (self.zookeeper.ReadLock if call.shared else self.zookeeper.WriteLock)(call.name)
        try:
            return lock.acquire(timeout=call.wait) and lock
        except LockTimeout:
            return None

    def release(self, lock: Any, call: lockmark.Call) -> bool | None:
        # kazoo returns True even if the node no longer existed.
        return None if lock.release() else False

    def close(self) -> None:
        self.zookeeper.stop()


lockmark.run(KazooReadWriteLock())
