"""The classes that an adapter uses."""

from __future__ import annotations

import threading
from typing import Any

from ._options import Options
from ._output import send


def _default_features(scheme: str) -> set[str]:
    if scheme.startswith("redis"):
        return {"server-side wait", "lease"}
    if scheme in ("zookeeper", "etcd"):
        return {"server-side wait", "session-bound", "session timeout"}
    return {"server-side wait"}


class Refused(Exception):
    """The call certainly had no effect: busy, deadline, not_owner, unavailable or cancelled."""

    def __init__(self, why: str) -> None:
        super().__init__(why)
        self.why = why


class AdapterError(Exception):
    """The adapter uses this package incorrectly, so the run cannot continue."""


class NoHandle(Refused):
    """The request was refused without a call to the library."""


class Setup:
    """The server and the settings of this process. Durations are in seconds.

    Adapter.connect() may change `features`, `version` and `label`. If the library ignores
    `call.lease`, set `fixed_lease` to the lease that it uses.
    """

    def __init__(self, hello: dict[str, Any]) -> None:
        server = hello["server"]
        self.url: str = hello.get("target", "")
        self.scheme: str = server.get("scheme", "")
        self.hosts: list[str] = server.get("hosts", [])
        host, _, port = (self.hosts or [":0"])[0].rpartition(":")
        self.host: str = host.strip("[]")
        self.port: int = int(port)
        self.user: str = server.get("user", "")
        self.password: str = server.get("password", "")
        self.path: str = server.get("path", "")
        self.sentinel_user: str = server.get("sentinel_user", "")
        self.sentinel_password: str = server.get("sentinel_password", "")
        self.tls: bool = server.get("tls", False)
        self.tls_verify: bool = server.get("tls_verify", True)
        self.tls_ca: str = server.get("tls_ca", "")
        self.tls_names: dict[str, str] = server.get("tls_names", {})
        self.nat: dict[str, str] = server.get("nat", {})
        self.options: dict[str, str] = Options(hello.get("options", {}))
        self.run: str = hello.get("run", "")
        self.prefix: str = hello.get("prefix", "")
        self.instance: str = hello.get("instance", "")
        self.clients: int = hello.get("clients", 0)
        self.lease: float = (hello.get("lease_ms") or 30_000) / 1000
        self.session_timeout: float = (hello.get("session_ms") or 10_000) / 1000
        self.connect_timeout: float = (hello.get("within_ms") or 5_000) / 1000
        self.features: set[str] = _default_features(self.scheme)
        self.version = ""
        self.label = ""
        self.fixed_lease: float | None = None

    def alive(self, alive: bool) -> None:
        """Report that the session was lost or is working again. Any thread may call this."""
        send({"alive": bool(alive)})


class Call:
    """One call of an adapter's method. Durations are in seconds.

    The adapter may set `token` and `valid` (the remaining lease). `handle` is the client's latest
    handle for this key, or None; renew() may replace it.
    """

    handle: Any = None
    token: int | None = None
    valid: float | None = None

    # Each cycle creates two calls, and keyword arguments would double the time that this takes.
    def __init__(
        self, key: str, name: str, client: int, shared: bool,
        lease: float, wait: float, grace: float, cancelled: threading.Event,
    ) -> None:
        self.key = key
        self.name = name
        self.client = client
        self.shared = shared
        self.lease = lease
        self.wait = wait
        self.grace = grace
        self.cancelled = cancelled

    def lost(self) -> None:
        """Report that the library said this lock was lost. Any thread may call this at any time."""


class Adapter:
    """A lock client. Define the methods with either `def` or `async def`.

    Define either acquire() and release(), or hold(). An exception other than Refused means that
    the outcome is unknown.
    """

    #: For hold(): the exceptions by which the library says that the client does not have the lock.
    not_held: type[BaseException] | tuple[type[BaseException], ...] = ()

    def connect(self, setup: Setup) -> object:
        """Connect to the server in `setup`, and raise an exception if that fails."""
        return None

    def acquire(self, call: Call) -> object:
        """Return a handle, which can be any object, or None or False without the lock."""
        raise NotImplementedError("the adapter has neither an acquire method nor a hold method")

    def release(self, handle: Any, call: Call) -> object:
        """Return whether the client still owned the lock, or None if the library does not say.

        A release that raises an exception keeps its handle. An audit may also pass a handle that
        was already released.
        """
        raise NotImplementedError("the adapter has no release method")

    def hold(self, call: Call) -> object:
        """Return a context manager that holds the lock, instead of acquire() and release().

        The lock was not acquired if entering raises one of `not_held` or gives False.
        """
        raise NotImplementedError("the adapter has no hold method")

    def renew(self, handle: Any, call: Call) -> object:
        """Optional: extend the lease to `call.lease` from now. The result is as for release()."""
        raise NotImplementedError("the adapter has no renew method")

    def wipe(self, names: list[str]) -> object:
        """Optional: delete the data of these keys from the server."""
        return None

    def close(self) -> object:
        """Optional: disconnect. The process exits after two seconds at most."""
        return None
