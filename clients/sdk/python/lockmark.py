"""Connect a lock client to lockmark: subclass Adapter and pass an instance to run().

Importing this module redirects standard output to standard error, because the protocol needs
standard output for itself. See docs/reference/adapter-helpers.md.
"""

from __future__ import annotations

import contextlib
import json
import os
import queue
import sys
import threading
import time
import traceback
from collections.abc import Awaitable, Callable
from typing import TYPE_CHECKING, Any, NoReturn

if TYPE_CHECKING:
    import asyncio

__all__ = ["Adapter", "Call", "Refused", "Setup", "run"]

_CLOSE_SECONDS = 2.0
_COROUTINE_FLAG = 0x80  # inspect.CO_COROUTINE; inspect is slow to import
_now = time.monotonic_ns
_writing = threading.Lock()
_losing = threading.Lock()  # protects Call._holds and Call._lost
_replies = os.fdopen(os.dup(1), "wb")
os.dup2(2, 1)
sys.stdout = sys.stderr


def _send(message: dict[str, Any]) -> None:
    line = json.dumps(message).encode() + b"\n"
    with _writing:
        try:
            _replies.write(line)
            _replies.flush()
        except BrokenPipeError:
            os._exit(0)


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


class Setup:
    """The server and the settings of this process. Durations are in seconds.

    Adapter.connect() may change `features`, `version` and `label`.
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
        self.nat: dict[str, str] = server.get("nat", {})
        self.options: dict[str, str] = hello.get("options", {})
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
        self._accepts_lost = "lost" in hello.get("accepts", [])

    def alive(self, alive: bool) -> None:
        """Report that the session was lost or is working again. Any thread may call this."""
        _send({"alive": bool(alive)})


class Call:
    """One request. Durations are in seconds.

    The adapter may set `token` and `valid` (the remaining lease). `handle` is the client's latest
    handle for this key, or None; renew() may replace it.
    """

    def __init__(self, request: dict[str, Any], setup: Setup, received: int) -> None:
        self.key: str = request.get("name", "")
        self.name: str = setup.prefix + self.key
        self.client: int = request["client"]
        self.shared: bool = request.get("shared", False)
        self.lease: float = request["lease_ms"] / 1000
        self.wait: float = request["wait_ms"] / 1000
        self.grace: float = request["grace_ms"] / 1000
        self.cancelled = threading.Event()
        self.handle: Any = None
        self.token: int | None = None
        self.valid: float | None = None
        self._request = request
        self._received = received
        self._place = (self.client, self.key, self.shared)
        self._accepts_lost = setup._accepts_lost
        self._holds = request["op"] != "acquire"  # an acquire: its grant has been sent
        self._lost = False

    def lost(self) -> None:
        """Report that the library said this lock was lost. Any thread may call this at any time."""
        with _losing:
            self._lost = True
            report = self._holds
        if report and self._accepts_lost:
            _send({"lost": self._request["key"], "client": self.client})

    def _grant_sent(self) -> None:
        with _losing:
            self._holds = True
            report = self._lost
        if report:
            self.lost()


class Adapter:
    """A lock client. Define the methods with either `def` or `async def`.

    An exception other than Refused means that the outcome is unknown.
    """

    def connect(self, setup: Setup) -> object:
        """Connect to the server in `setup`, and raise an exception if that fails."""
        return None

    def acquire(self, call: Call) -> object:
        """Return a handle, which can be any object, or None or False without the lock."""
        raise NotImplementedError("the adapter has no acquire method")

    def release(self, handle: Any, call: Call) -> object:
        """Return whether the client still owned the lock, or None if the library does not say.

        A release that raises an exception keeps its handle. An audit may also pass a handle that
        was already released.
        """
        raise NotImplementedError("the adapter has no release method")

    def renew(self, handle: Any, call: Call) -> object:
        """Optional: extend the lease to `call.lease` from now. The result is as for release()."""
        raise NotImplementedError("the adapter has no renew method")

    def wipe(self, names: list[str]) -> object:
        """Optional: delete the data of these keys from the server."""
        return None

    def close(self) -> object:
        """Optional: disconnect. The process exits after two seconds at most."""
        return None


class _NoHandle(Refused):
    """The request was refused without a call to the adapter."""


class _Session:
    """Turns requests into adapter calls and their results into replies."""

    def __init__(self, adapter: Adapter, setup: Setup) -> None:
        self.adapter = adapter
        self.setup = setup
        self.handles: dict[tuple[int, str, bool], list[Any]] = {}
        # The place and the handle of each client's latest release.
        self.released: dict[int, tuple[tuple[int, str, bool], Any]] = {}
        self.cancellable: dict[int, Call] = {}

    def describe(self, error: BaseException) -> str:
        text = f"{type(error).__name__}: {error}"
        for password in filter(None, (self.setup.password, self.setup.sentinel_password)):
            text = text.replace(password, "***")
        return text

    def ready(self) -> None:
        setup = self.setup
        names = {"version": setup.version, "label": setup.label}
        given = {name: value for name, value in names.items() if value}
        _send({"ready": True, "protocol": 2, "features": sorted(setup.features), **given})

    def read(self, start: Callable[[Call], object], cancel: Callable[[Call], object]) -> None:
        for line in sys.stdin.buffer:
            received = _now()
            request = json.loads(line)
            if request["op"] == "close":
                return
            if request["op"] == "cancel":
                waiting = self.cancellable.pop(request["id"], None)
                if waiting:
                    waiting.cancelled.set()
                    cancel(waiting)
                continue
            call = Call(request, self.setup, received)
            if request["op"] in ("acquire", "release"):
                self.cancellable[request["id"]] = call
            start(call)

    def invoke(self, call: Call) -> object:
        op = call._request["op"]
        if op == "wipe":
            return self.adapter.wipe([self.setup.prefix + key for key in call._request["names"]])
        held = self.handles.get(call._place)
        if held:
            call.handle = held[-1]
        elif op != "acquire":
            call.handle = self.old_handle(call)
        if call.cancelled.is_set():
            raise Refused("cancelled")
        if op == "acquire":
            return self.adapter.acquire(call)
        method = self.adapter.renew if op == "renew" else self.adapter.release
        return method(call.handle, call)

    def old_handle(self, call: Call) -> object:
        place, handle = self.released.get(call.client, (None, None))
        if place != call._place or not call._request.get("old_handle"):
            raise _NoHandle("not_owner")
        return handle

    def failure(self, call: Call, error: BaseException) -> dict[str, Any]:
        if isinstance(error, _NoHandle):
            return {"outcome": "refused", "why": error.why, "called": False}
        if isinstance(error, Refused):
            if error.why == "cancelled" and call._request["op"] == "release":
                return {"outcome": "doubt", "why": "lost", "cancelled": True}
            return {"outcome": "refused", "why": error.why}
        text = self.describe(error)
        print(f"{call._request['op']}: {text}", file=sys.stderr)
        return {"outcome": "doubt", "why": "lost", "error": text}

    def outcome(self, call: Call, result: object) -> dict[str, Any]:
        op, place = call._request["op"], call._place
        if op == "wipe":
            return {"outcome": "granted"}
        if op == "acquire":
            return self._acquired(call, result)
        held = self.handles.get(place)
        if not held:
            self.released[call.client] = (place, call.handle)
        elif op == "renew":
            held[-1] = call.handle
        else:
            self.released[call.client] = (place, held.pop())
            if not held:
                del self.handles[place]
        if result is not None and not result:
            return {"outcome": "refused", "why": "not_owner"}
        reply = self._grant(call) if op == "renew" else {"outcome": "granted"}
        if result is None:
            reply["confirmed"] = False
        return reply

    def _acquired(self, call: Call, handle: object) -> dict[str, Any]:
        features = self.setup.features
        if handle is None or handle is False:
            why = "deadline" if "server-side wait" in features else "busy"
            return {"outcome": "refused", "why": "cancelled" if call.cancelled.is_set() else why}
        held = self.handles.setdefault(call._place, [])
        if "reentrant" not in features:
            held.clear()
        held.append(handle)
        return self._grant(call)

    def _grant(self, call: Call) -> dict[str, Any]:
        reply: dict[str, Any] = {"outcome": "granted"}
        if call.token is not None:
            reply["token"] = int(call.token)
        if call.valid is not None:
            reply["valid_ms"] = int(call.valid * 1000)
        elif "lease" in self.setup.features and "watchdog" not in self.setup.features:
            reply["valid_ms"] = call._request["lease_ms"]
        return reply

    def reply(self, call: Call, began: int, reply: dict[str, Any]) -> None:
        ended, number = _now(), call._request["id"]
        self.cancellable.pop(number, None)
        reply.update(id=number, received=call._received, began=began, ended=ended, sent=_now())
        _send(reply)
        if call._request["op"] == "acquire" and reply["outcome"] == "granted":
            call._grant_sent()

    def fail(self, error: BaseException) -> NoReturn:
        _send({"failed": self.describe(error)})
        self.read(lambda _: None, lambda _: None)
        os._exit(1)


def _limit_closing() -> None:
    threading.Timer(_CLOSE_SECONDS, os._exit, (0,)).start()


def _serve_in_threads(session: _Session) -> None:
    queues: dict[int, queue.SimpleQueue[Call]] = {}

    def serve(calls: queue.SimpleQueue[Call]) -> None:
        while True:
            call = calls.get()
            began = _now()
            try:
                reply = session.outcome(call, session.invoke(call))
            except BaseException as error:
                reply = session.failure(call, error)
            session.reply(call, began, reply)

    def start(call: Call) -> None:
        if call.client not in queues:
            queues[call.client] = queue.SimpleQueue()
            threading.Thread(target=serve, args=(queues[call.client],), daemon=True).start()
        queues[call.client].put(call)

    try:
        session.adapter.connect(session.setup)
    except Exception as error:
        session.fail(error)
    session.ready()
    session.read(start, lambda _: None)
    _limit_closing()
    session.adapter.close()


async def _settled(result: object) -> object:
    return await result if isinstance(result, Awaitable) else result


async def _clear_cancellation(task: asyncio.Task[None]) -> None:
    import asyncio

    # A library that delays a cancellation cancels the task again before it returns.
    with contextlib.suppress(asyncio.CancelledError):
        await asyncio.sleep(0)
    if sys.version_info >= (3, 11):
        while task.uncancel():
            pass


async def _serve_in_tasks(session: _Session) -> None:
    import asyncio

    loop = asyncio.get_running_loop()
    queues: dict[int, asyncio.Queue[Call]] = {}
    tasks: dict[int, asyncio.Task[None]] = {}
    running: set[Call] = set()

    # A client keeps one task for all its calls, because libraries may identify owners by task.
    async def serve(calls: asyncio.Queue[Call]) -> None:
        while True:
            call = await calls.get()
            began = _now()
            running.add(call)
            try:
                reply = session.outcome(call, await _settled(session.invoke(call)))
            except asyncio.CancelledError as error:
                asked = call.cancelled.is_set()
                reply = session.failure(call, Refused("cancelled") if asked else error)
            except Exception as error:
                reply = session.failure(call, error)
            running.remove(call)
            if call.cancelled.is_set():
                await _clear_cancellation(tasks[call.client])
            session.reply(call, began, reply)

    def start(call: Call) -> None:
        if call.client not in queues:
            queues[call.client] = asyncio.Queue()
            tasks[call.client] = loop.create_task(serve(queues[call.client]))
        queues[call.client].put_nowait(call)

    def cancel(call: Call) -> None:
        if call in running:
            tasks[call.client].cancel()

    def read() -> None:
        session.read(
            lambda call: loop.call_soon_threadsafe(start, call),
            lambda call: loop.call_soon_threadsafe(cancel, call),
        )
        _limit_closing()

    try:
        await _settled(session.adapter.connect(session.setup))
    except Exception as error:
        session.fail(error)
    session.ready()
    await loop.run_in_executor(None, read)
    await _settled(session.adapter.close())


def _is_async(adapter: Adapter) -> bool:
    methods = (adapter.connect, adapter.acquire, adapter.release, adapter.renew, adapter.wipe)
    codes = (getattr(method, "__code__", None) for method in methods)
    return any(code and code.co_flags & _COROUTINE_FLAG for code in codes)


def run(adapter: Adapter) -> NoReturn:
    """Serve lockmark's requests until it closes the adapter, then exit the process."""
    hello = sys.stdin.buffer.readline()
    if not hello:
        os._exit(0)
    session = _Session(adapter, Setup(json.loads(hello)))
    if type(adapter).renew is not Adapter.renew:
        session.setup.features.add("renewable")
    try:
        if _is_async(adapter):
            import asyncio

            # Unlike asyncio.run(), this does not wait for calls that are still in progress.
            loop = asyncio.new_event_loop()
            asyncio.set_event_loop(loop)
            loop.run_until_complete(_serve_in_tasks(session))
        else:
            _serve_in_threads(session)
    except Exception:
        traceback.print_exc()
        os._exit(1)
    os._exit(0)
