"""A lease lock on one Redis server. Replace the method bodies with calls to your own lock.

Run it with: lockmark audit --on local:redis --client my_lock.py
"""
# mypy: disable-error-code="import-not-found, import-untyped, misc"

import time
import uuid

import lockmark
import redis
from redis.backoff import NoBackoff
from redis.retry import Retry

IF_OWNER = "if redis.call('GET', KEYS[1]) ~= ARGV[1] then return 0 end "
RELEASE = IF_OWNER + "return redis.call('DEL', KEYS[1])"
RENEW = IF_OWNER + "return redis.call('PEXPIRE', KEYS[1], ARGV[2])"


class MyLock(lockmark.Adapter):
    def connect(self, setup: lockmark.Setup) -> None:
        # No automatic retries: a repeated SET NX would mistake its own key for another client's.
        self.redis = redis.Redis(
            setup.host, setup.port, int(setup.path or 0), setup.password or None,
            username=setup.user or None, ssl=setup.tls,
            socket_timeout=min(1, setup.lease / 2), retry=Retry(NoBackoff(), 0),
        )
        self.redis.ping()
        setup.features.add("validity")

    def acquire(self, call: lockmark.Call) -> "str | None":
        owner, deadline = uuid.uuid4().hex, time.monotonic() + call.wait
        while True:
            sent = time.monotonic()
            if self.redis.set(call.name, owner, nx=True, px=round(call.lease * 1000)):
                call.valid = sent + call.lease - time.monotonic()
                return owner
            if time.monotonic() >= deadline:
                return None
            time.sleep(0.01)

    def release(self, owner: str, call: lockmark.Call) -> bool:
        return bool(self.redis.eval(RELEASE, 1, call.name, owner))

    def renew(self, owner: str, call: lockmark.Call) -> bool:
        sent = time.monotonic()
        renewed = self.redis.eval(RENEW, 1, call.name, owner, round(call.lease * 1000))
        call.valid = sent + call.lease - time.monotonic()
        return bool(renewed)

    def wipe(self, names: "list[str]") -> None:
        if names:
            self.redis.delete(*names)


lockmark.run(MyLock())
