"""Reads lockmark's requests, and passes them to the clients or to the plan."""

from __future__ import annotations

import contextlib
import json
import os
import sys
import threading
import time
from collections.abc import Iterator
from typing import TYPE_CHECKING, Any

from ._api import Adapter, AdapterError, Setup
from ._client import Client, Request
from ._errors import Errors
from ._options import Options
from ._output import send
from ._worker import Workers

if TYPE_CHECKING:
    from ._plan import Plan

_PROTOCOL = 3
_CLOSE_SECONDS = 2.0
_LONGEST_LEASE_SECONDS = 24 * 3600
# Constants of inspect, which is slow to import.
_COROUTINE_FLAG = 0x80
_ASYNC_GENERATOR_FLAG = 0x200


def _flags(function: object) -> int:
    code = getattr(function, "__code__", None)
    return code.co_flags if code else 0


def _defines(adapter: Adapter, name: str) -> bool:
    method = getattr(adapter, name, None)
    return method is not None and getattr(method, "__func__", None) is not getattr(Adapter, name)


def _is_scoped(adapter: Adapter) -> bool:
    return _defines(adapter, "hold") and not _defines(adapter, "acquire")


def _is_async(adapter: Adapter) -> bool:
    methods: list[object] = [
        adapter.connect, adapter.acquire, adapter.release, adapter.renew, adapter.wipe,
    ]
    if _is_scoped(adapter):
        if _flags(getattr(adapter.hold, "__wrapped__", adapter.hold)) & _ASYNC_GENERATOR_FLAG:
            return True
        methods.append(adapter.hold)
    return any(_flags(method) & _COROUTINE_FLAG for method in methods)


def _fixed_lease_ms(seconds: object) -> int:
    if (
        isinstance(seconds, bool)
        or not isinstance(seconds, (int, float))
        or not 0.001 <= seconds <= _LONGEST_LEASE_SECONDS
    ):
        raise AdapterError(
            f"setup.fixed_lease is {seconds!r}; expected a number of seconds, from 1 ms to 24 hours"
        )
    return round(seconds * 1000)


class Session:
    workers: Workers
    plan: Plan
    fixed_lease_ms: int | None = None

    def __init__(self, adapter: Adapter, setup: Setup, errors: Errors) -> None:
        if isinstance(adapter, type) or not hasattr(adapter, "wipe"):
            raise AdapterError(
                "lockmark.run() needs an instance of a subclass of lockmark.Adapter, "
                "as in lockmark.run(MyLock())"
            )
        self.adapter = adapter
        self.setup = setup
        self.errors = errors
        self.is_async = _is_async(adapter)
        self.lock: Any = adapter  # has acquire(), release() and renew()
        self.clients: dict[int, Client] = {}
        self.cancellable: dict[int, Request] = {}
        self._options = setup.options  # connect() may replace it
        if type(adapter).renew is not Adapter.renew:
            setup.features.add("renewable")

    def serve(self, workers: Workers) -> None:
        """Reply to the handshake, and then to all requests until lockmark closes the adapter."""
        self.workers = workers
        if _is_scoped(self.adapter):
            from ._scoped import AsyncScopedLock, ScopedLock

            self.lock = (AsyncScopedLock if self.is_async else ScopedLock)(self.adapter)
        self.errors.watch_coroutines()
        self._send_ready()
        for line in sys.stdin.buffer:
            received = time.monotonic_ns()
            message = json.loads(line)
            if message["op"] == "close":
                break
            self._dispatch(message, received)
        threading.Timer(_CLOSE_SECONDS, os._exit, (0,)).start()

    @contextlib.contextmanager
    def closing(self) -> Iterator[None]:
        """An error in close() cannot change the result any more, so it is only logged."""
        try:
            yield
        except Exception as error:
            self.errors.log("close", error)
            os._exit(1)

    def _send_ready(self) -> None:
        setup = self.setup
        ready: dict[str, Any] = {"ready": True, "protocol": _PROTOCOL}
        if setup.fixed_lease is not None:
            ready["fixed_lease_ms"] = self.fixed_lease_ms = _fixed_lease_ms(setup.fixed_lease)
            setup.features = {*setup.features, "lease"}
        ready["features"] = sorted(setup.features)
        names = {"version": setup.version, "label": setup.label}
        ready.update((name, value) for name, value in names.items() if value)
        if isinstance(self._options, Options):
            ready["unread_options"] = sorted(self._options.unread)
        ready["wipes"] = getattr(self.adapter.wipe, "__func__", None) is not Adapter.wipe
        send(ready)

    def client(self, number: int) -> Client:
        if number not in self.clients:
            self.clients[number] = Client(self, number)
        return self.clients[number]

    def _dispatch(self, message: dict[str, Any], received: int) -> None:
        op = message["op"]
        if op == "cycles":
            self.plan.update(message)
            self.plan.reply(message["id"])
        elif op == "plan":
            from ._plan import Plan

            self.plan = Plan(self, message)
            self.plan.reply(message["id"])
        elif op == "cancel":
            waiting = self.cancellable.pop(message["id"], None)
            if waiting:
                self.clients[waiting.client].cancel(waiting)
        else:
            request = Request(message, self.setup, received)
            if op in ("acquire", "release"):
                self.cancellable[message["id"]] = request
            self.client(request.client).submit(request)
