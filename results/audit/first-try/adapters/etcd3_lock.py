"""python-etcd3's Lock. Each hold has its own etcd lease, which is a whole number of seconds."""
# mypy: disable-error-code="import-not-found, import-untyped, misc"

import math
from typing import Any

import etcd3
import lockmark


class Etcd3Lock(lockmark.Adapter):
    def connect(self, setup: lockmark.Setup) -> None:
        self.etcd = etcd3.client(setup.host, setup.port)
        self.etcd.get(setup.prefix)
        self.ttl = math.ceil(setup.lease)
        setup.features.difference_update(("session-bound", "session timeout"))
        setup.features.add("lease")

    def acquire(self, call: lockmark.Call) -> Any:
        lock = self.etcd.lock(call.name, ttl=self.ttl)
        return lock.acquire(timeout=call.wait) and lock

    def release(self, lock: Any, call: lockmark.Call) -> bool:
        return bool(lock.release())


lockmark.run(Etcd3Lock())
