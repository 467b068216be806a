"""kazoo's Lock.

kazoo can count Curator's nodes (..-lock-<number>) as contenders, but Curator sorts kazoo's nodes
(..__lock__<number>) behind all of its own and so takes a lock that kazoo holds. This adapter
therefore uses Curator's node names, unless the option "nodes" is "kazoo".
"""
# mypy: disable-error-code="import-not-found, import-untyped, misc"

from __future__ import annotations

import contextlib
import functools

import lockmark
from kazoo.client import KazooClient, KazooState
from kazoo.exceptions import LockTimeout, NoNodeError
from kazoo.recipe.lock import Lock
from kazoo.version import __version__


class CuratorsLock(Lock):
    _NODE_NAME = "-lock-"


def retry_options(setup: lockmark.Setup) -> dict[str, object]:
    """Lock.acquire has a private retry policy, so these apply to reconnects and releases."""
    tries, delay, longest = map(setup.options.get, ("max_tries", "retry_delay", "retry_max_delay"))
    if not (tries or delay or longest):
        return {}
    # The fallbacks are the defaults of KazooClient, which differ from those of KazooRetry.
    pauses = {
        "delay": int(delay[:-2]) / 1000 if delay else 0.1,
        "max_delay": int(longest[:-2]) / 1000 if longest else 3600,
    }
    return {
        "connection_retry": {"max_tries": None, **pauses},
        "command_retry": {"max_tries": int(tries) if tries else None, **pauses},
    }


class Kazoo(lockmark.Adapter):
    def connect(self, setup: lockmark.Setup) -> None:
        self.setup = setup
        # A Lock object checks its parent node only once, so reusing it saves a request.
        self.recent_lock = functools.lru_cache(maxsize=256 * max(1, setup.clients))(self.new_lock)
        login = [("digest", f"{setup.user}:{setup.password}")]
        self.zookeeper = KazooClient(
            hosts=",".join(setup.hosts) + setup.path,
            timeout=max(1.0, setup.session_timeout),
            auth_data=login if setup.password else None,
            **retry_options(setup),
        )
        if setup.options.get("nodes") != "kazoo":
            self.check_node_names()
        self.zookeeper.add_listener(lambda state: setup.alive(state == KazooState.CONNECTED))
        self.zookeeper.start(timeout=max(1.0, setup.connect_timeout))
        setup.version = f"kazoo {__version__}"
        setup.features.add("fair")

    def check_node_names(self) -> None:
        """_NODE_NAME is private, so another version of kazoo may ignore the override."""
        if not getattr(self.new_lock(0, "/probe"), "create_path", "").endswith("-lock-"):
            raise RuntimeError(
                f"cannot make kazoo {__version__} use Curator's node names; use kazoo@2.10.0,"
                " or set the option nodes=kazoo if no Curator client shares the locks"
            )

    def new_lock(self, client: int, name: str) -> Lock:
        kind = Lock if self.setup.options.get("nodes") == "kazoo" else CuratorsLock
        identity = f"{self.setup.instance}:{client}"
        return kind(self.zookeeper, name, identity, extra_lock_patterns=["-lock-"])

    def acquire(self, call: lockmark.Call) -> Lock | None:
        lock = self.recent_lock(call.client, call.name)
        if lock.is_acquired:  # still held, or its release failed
            lock = self.new_lock(call.client, call.name)
        try:
            return lock if lock.acquire(call.wait > 0, call.wait or None) else None
        except LockTimeout:
            return None

    def release(self, lock: Lock, call: lockmark.Call) -> bool | None:
        # kazoo returns True even if the node no longer existed.
        return None if lock.release() else False

    def wipe(self, names: list[str]) -> None:
        with contextlib.suppress(NoNodeError):
            self.zookeeper.delete(self.setup.prefix.rstrip("/"), recursive=True)

    def close(self) -> None:
        self.zookeeper.stop()


lockmark.run(Kazoo())
