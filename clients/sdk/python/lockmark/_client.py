"""One lock owner, which keeps its handles and serves lockmark's requests for single calls."""

from __future__ import annotations

import collections
import threading
import time
from types import CoroutineType
from typing import TYPE_CHECKING, Any

from ._api import AdapterError, Call, NoHandle, Refused, Setup
from ._output import send
from ._worker import is_awaitable

if TYPE_CHECKING:
    from ._cycles import Cycles
    from ._session import Session

_now = time.monotonic_ns
_losing = threading.Lock()  # protects Request._holds and Request._lost


def token_of(call: Call) -> int:
    try:
        return int(call.token or 0)
    except (TypeError, ValueError):
        kind = type(call.token).__name__
        raise AdapterError(f"call.token must be an integer, but it is a {kind}") from None


class Request(Call):
    """A call that lockmark requested by itself. Its additions are hidden from the adapter."""

    def __init__(self, message: dict[str, Any], setup: Setup, received: int) -> None:
        key = message.get("name", "")
        super().__init__(
            key, setup.prefix + key, message["client"], message.get("shared", False),
            message["lease_ms"] / 1000, message["wait_ms"] / 1000, message["grace_ms"] / 1000,
            threading.Event(),
        )
        self._message = message
        self._received = received
        self._place = (key, self.shared)
        self._holds = message["op"] != "acquire"  # an acquire: its grant has been sent
        self._lost = False

    def lost(self) -> None:
        with _losing:
            self._lost = True
            report = self._holds
        if report:
            send({"lost": self._message["key"], "client": self._message["client"]})

    def _grant_sent(self) -> None:
        with _losing:
            self._holds = True
            report = self._lost
        if report:
            self.lost()


class Client:
    def __init__(self, session: Session, number: int) -> None:
        self.number = number
        self.requests: collections.deque[Request] = collections.deque()
        self.handles: dict[tuple[str, bool], list[Any]] = {}  # by key and mode
        self.cycles: Cycles | None = None
        self.worker = session.workers.create()
        self._session = session
        self._released: tuple[object, Any] = (None, None)  # the latest place and handle
        self._running: Request | None = None
        self.worker.start(self._work())

    def submit(self, request: Request) -> None:
        self.requests.append(request)
        self._session.workers.wake([self.worker])

    def cancel(self, request: Request) -> None:
        request.cancelled.set()
        self.worker.cancel(lambda: self._running is request)

    def keep(self, place: tuple[str, bool], handle: object) -> None:
        held = self.handles.setdefault(place, [])
        if "reentrant" not in self._session.setup.features:
            held.clear()
        held.append(handle)

    def forget(self, place: tuple[str, bool]) -> None:
        held = self.handles[place]
        self._released = (place, held.pop())
        if not held:
            del self.handles[place]

    async def _work(self) -> None:
        try:
            while True:
                if self.requests:
                    await self._serve(self.requests.popleft())
                elif self.cycles:
                    await self.cycles.run()
                else:
                    await self.worker.sleep(None)
        except Exception as error:  # lockmark would otherwise wait for this client for ever
            self._session.errors.fail(error)

    async def _serve(self, call: Request) -> None:
        session, op, number = self._session, call._message["op"], call._message["id"]
        self._running = call
        began = _now()
        try:
            result = self._invoke(op, call)
            if session.is_async and is_awaitable(result):
                result = await result
            if op not in session.errors.returned or type(result) is CoroutineType:
                session.errors.check_result(op, result)
            reply = self._outcome(op, call, result)
        except BaseException as error:
            is_cancelled = call.cancelled.is_set() and self.worker.is_cancellation(error)
            reply = session.errors.outcome(op, Refused("cancelled") if is_cancelled else error)
            if isinstance(error, NoHandle) and call._place in self.handles:
                self.forget(call._place)  # a block that has ended must not hide an outer one
        self._running = None
        if call.cancelled.is_set():
            await self.worker.clear_cancellation()
        ended = _now()
        session.cancellable.pop(number, None)
        reply.update(id=number, received=call._received, began=began, ended=ended, sent=_now())
        send(reply)
        if op == "acquire" and reply["outcome"] == "granted":
            call._grant_sent()

    def _invoke(self, op: str, call: Request) -> Any:
        session = self._session
        if op == "wipe":
            names = [session.setup.prefix + key for key in call._message["names"]]
            return session.adapter.wipe(names)
        held = self.handles.get(call._place)
        if held:
            call.handle = held[-1]
        elif op != "acquire":
            place, call.handle = self._released
            if place != call._place or not call._message.get("old_handle"):
                raise NoHandle("not_owner")
        if call.cancelled.is_set():
            raise Refused("cancelled")
        if op == "acquire":
            return session.lock.acquire(call)
        method = session.lock.renew if op == "renew" else session.lock.release
        return method(call.handle, call)

    def _outcome(self, op: str, call: Request, result: object) -> dict[str, Any]:
        if op == "wipe":
            return {"outcome": "granted"}
        if op == "acquire":
            return self._acquired(call, result)
        held = self.handles.get(call._place)
        if not held:
            self._released = (call._place, call.handle)
        elif op == "renew":
            held[-1] = call.handle
        else:
            self.forget(call._place)
        if result is not None and not result:
            return {"outcome": "refused", "why": "not_owner"}
        reply: dict[str, Any] = self._grant(call) if op == "renew" else {"outcome": "granted"}
        if result is None:
            reply["confirmed"] = False
        return reply

    def _acquired(self, call: Request, handle: object) -> dict[str, Any]:
        if handle is None or handle is False:
            why = "deadline" if "server-side wait" in self._session.setup.features else "busy"
            return {"outcome": "refused", "why": "cancelled" if call.cancelled.is_set() else why}
        self.keep(call._place, handle)
        return self._grant(call)

    def _grant(self, call: Request) -> dict[str, Any]:
        features = self._session.setup.features
        reply: dict[str, Any] = {"outcome": "granted"}
        if call.token is not None:
            reply["token"] = token_of(call)
        if call.valid is not None:
            reply["valid_ms"] = int(call.valid * 1000)
        elif "lease" in features and "watchdog" not in features:
            reply["valid_ms"] = self._session.fixed_lease_ms or call._message["lease_ms"]
        return reply
