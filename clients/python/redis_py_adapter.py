"""redis-py's Lock from version 2.10 on."""
# mypy: disable-error-code="import-not-found, import-untyped, misc"

from __future__ import annotations

import inspect

import lockmark
import redis
from redis.exceptions import LockError
from redis.lock import Lock

CAN_REPLACE_TTL = "replace_ttl" in Lock.extend.__code__.co_varnames


def seconds(millis: str) -> float:
    """lockmark gives durations in milliseconds, as in "200ms"."""
    return int(millis[:-2]) / 1000


def client_options(setup: lockmark.Setup) -> dict[str, object]:
    chosen: dict[str, object] = {}
    if setup.options.get("socket_timeout"):
        chosen["socket_timeout"] = seconds(setup.options["socket_timeout"])
    if setup.options.get("max_connections"):
        if "max_connections" not in inspect.signature(redis.StrictRedis.__init__).parameters:
            raise RuntimeError(
                f"options.max_connections: redis-py {redis.__version__} has no such argument;"
                " remove the option, or use redis_py@8.2.1"
            )
        chosen["max_connections"] = int(setup.options["max_connections"])
    return chosen


class RedisPy(lockmark.Adapter):
    def connect(self, setup: lockmark.Setup) -> None:
        # Older versions lack these arguments, so pass only those that are needed.
        access: dict[str, object] = {"username": setup.user} if setup.user else {}
        if setup.tls:
            verify = "required" if setup.tls_verify else "none"
            access.update(ssl=True, ssl_cert_reqs=verify, ssl_ca_certs=setup.tls_ca or None)
        access.update(client_options(setup))
        sleep = setup.options.get("sleep")
        self.polling = {"sleep": seconds(sleep)} if sleep else {}
        database = int(setup.path or 0)
        self.redis = redis.StrictRedis(
            setup.host, setup.port, database, setup.password or None, **access
        )
        self.redis.ping()
        setup.version = f"redis-py {redis.__version__}"

    def acquire(self, call: lockmark.Call) -> Lock | None:
        lock = self.redis.lock(call.name, timeout=call.lease, **self.polling)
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
