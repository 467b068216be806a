"""redis-py's Lock with the client's default settings, from version 2.10 on."""
# mypy: disable-error-code="import-not-found, import-untyped, misc"

from __future__ import annotations

import lockmark
import redis
from redis.exceptions import LockError
from redis.lock import Lock

CAN_REPLACE_TTL = "replace_ttl" in Lock.extend.__code__.co_varnames


class RedisPy(lockmark.Adapter):
    def connect(self, setup: lockmark.Setup) -> None:
        # Older versions lack these arguments, so pass only those that are needed.
        access: dict[str, object] = {"username": setup.user} if setup.user else {}
        if setup.tls:
            verify = "required" if setup.tls_verify else "none"
            access.update(ssl=True, ssl_cert_reqs=verify, ssl_ca_certs=setup.tls_ca or None)
        database = int(setup.path or 0)
        self.redis = redis.StrictRedis(
            setup.host, setup.port, database, setup.password or None, **access
        )
        self.redis.ping()
        setup.version = f"redis-py {redis.__version__}"

    def acquire(self, call: lockmark.Call) -> Lock | None:
        lock = self.redis.lock(call.name, timeout=call.lease)
        return lock if lock.acquire(blocking_timeout=call.wait) else None

    def release(self, lock: Lock, call: lockmark.Call) -> bool:
        try:
            lock.release()
        except LockError:
            return False
        return True

    def renew(self, lock: Lock, call: lockmark.Call) -> bool:
        try:
            if CAN_REPLACE_TTL:
                return bool(lock.extend(call.lease, replace_ttl=True))
            remaining = max(0, self.redis.pttl(call.name)) / 1000
            return bool(lock.extend(call.lease - remaining))
        except LockError:
            return False

    def wipe(self, names: list[str]) -> None:
        if names:
            self.redis.delete(*names)


lockmark.run(RedisPy())
