"""Runs the planned cycles of one client. See docs/reference/adapter-cycles.md."""

from __future__ import annotations

import threading
import time
from types import CoroutineType
from typing import TYPE_CHECKING, Any

from ._api import Call
from ._client import token_of
from ._worker import is_awaitable

if TYPE_CHECKING:
    import collections

    from ._client import Client
    from ._plan import Plan
    from ._session import Session

START, GRANTED, FAILED, GAVE_UP, RELEASING, RELEASED, SKIPPED = range(7)

_MS = 1_000_000
_UNAVAILABLE_PAUSE = 10 * _MS
_LONGEST_TURN = 2 * _MS
_BUSY = {"outcome": "refused", "why": "busy"}
_DEADLINE = {"outcome": "refused", "why": "deadline"}
_NOT_OWNER = {"outcome": "refused", "why": "not_owner"}
_now = time.monotonic_ns


class Cycles:
    def __init__(
        self, session: Session, plan: Plan, client: Client, queue: collections.deque[list[Any]]
    ) -> None:
        self._session = session
        self._plan = plan
        self._client = client
        self._queue = queue
        self._never_cancelled = threading.Event()
        self._ended = 0  # the previous cycle

    async def run(self) -> None:
        """Run cycles until the client has a request to serve.

        This is one function with local variables, because it is on the measured path.
        """
        session, plan, client, queue = self._session, self._plan, self._client, self._queue
        lock, errors, is_async = session.lock, session.errors, session.is_async
        returned, prefix = errors.returned, session.setup.prefix
        me, requests, kept, cancelled = (
            client.number, client.requests, client.handles, self._never_cancelled,
        )
        record, epoch, lease, grace = plan.events.extend, plan.epoch, plan.lease, plan.grace
        failure: dict[str, Any] | int

        while not requests:
            if is_async and self._ended > plan.next_turn:  # the library may never suspend
                plan.next_turn = self._ended + _LONGEST_TURN
                await client.worker.let_others_run()
            try:
                number, _, due, key, hold, wait_ms, shared, generation = queue.popleft()
            except IndexError:
                number = None
            if number is None:  # outside the handler, whose exception would appear in traces
                await self._wait_for_cycle()
                continue
            if due:
                due += epoch if plan.is_open else self._ended or _now()
                await self._sleep(due, generation, "generation")
            if generation < plan.generation:
                record((SKIPPED, me, _now() - epoch, number))
                continue

            name, tries = prefix + key, 0
            call = Call(key, name, me, shared, lease, wait_ms / 1000, grace, cancelled)
            if kept:
                call.handle = kept.get((key, shared), (None,))[-1]
            started = _now()
            record((START, me, started - epoch, number))
            while True:
                now = 0
                try:
                    handle = lock.acquire(call)
                    if is_async and is_awaitable(handle):
                        handle = await handle
                    now = _now()
                    if "acquire" not in returned or type(handle) is CoroutineType:
                        errors.check_result("acquire", handle)
                    if handle is not None and handle is not False:
                        token = 0 if call.token is None else token_of(call)
                        record((GRANTED, me, now - epoch, token))
                        break
                    failure = _DEADLINE if "server-side wait" in session.setup.features else _BUSY
                except BaseException as error:
                    now = now or _now()
                    failure = errors.outcome("acquire", error)
                record((FAILED, me, now - epoch, failure))
                deadline = started + wait_ms * _MS
                if not await self._pause(failure["why"], tries, now, deadline, generation):
                    handle = None
                    break
                tries += 1
                wait = max(0, (deadline - _now()) // _MS) / 1000
                call = Call(key, name, me, shared, lease, wait, grace, cancelled)
                if kept:
                    call.handle = kept.get((key, shared), (None,))[-1]
            if handle is None:
                self._ended = _now()
                record((GAVE_UP, me, self._ended - epoch, 0))
                continue

            call = Call(key, name, me, shared, lease, grace, 0.0, cancelled)
            call.handle = handle
            if hold:
                await self._sleep(now + hold, generation, "first_unhurried")
            # The exclusion check needs this event to be recorded before the library is called.
            record((RELEASING, me, _now() - epoch, 0))
            now = 0
            try:
                result = lock.release(handle, call)
                if is_async and is_awaitable(result):
                    result = await result
                now = _now()
                if "release" not in returned or type(result) is CoroutineType:
                    errors.check_result("release", result)
                failure = 0 if result is None or result else _NOT_OWNER
                if kept:  # as after requests, this replaces the handle of a failed release
                    client.keep((key, shared), handle)
                    client.forget((key, shared))
            except BaseException as error:
                now = now or _now()
                failure = errors.outcome("release", error)
                client.keep((key, shared), handle)
            record((RELEASED, me, now - epoch, failure))
            self._ended = now

    async def _wait_for_cycle(self) -> None:
        client, idle = self._client, self._plan.idle
        idle[client.number] = client.worker
        if not self._queue:  # a cycle may have arrived before the client was listed
            await client.worker.sleep(None)
        idle.pop(client.number, None)

    async def _sleep(self, until: int, generation: int, limit: str) -> None:
        """Wait for a time, or until the plan's attribute `limit` exceeds the generation."""
        plan, client = self._plan, self._client
        plan.sleeping[client.number] = client.worker
        while generation >= getattr(plan, limit) and _now() < until:
            await client.worker.sleep(until)
        del plan.sleeping[client.number]

    async def _pause(self, why: str, tries: int, now: int, deadline: int, generation: int) -> bool:
        """Wait before the next try, or return False if there is none."""
        plan = self._plan
        if why != "unavailable" and (why != "busy" or not plan.pauses):
            return False
        pause = next(plan.pauses[min(tries, len(plan.pauses) - 1)]) if plan.pauses else 0
        if why == "unavailable":
            pause = max(pause, _UNAVAILABLE_PAUSE)
        if now + pause >= deadline:
            return False
        if _now() < now + pause:
            await self._sleep(now + pause, generation, "first_unhurried")
        else:
            await self._client.worker.let_others_run()
        return generation >= plan.first_unhurried
