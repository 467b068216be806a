"""Runs each client in an asyncio task."""

from __future__ import annotations

import asyncio
import sys
from collections.abc import Callable, Coroutine, Iterable
from typing import TYPE_CHECKING, Any

from ._session import Session
from ._worker import Worker, Workers, is_awaitable

if TYPE_CHECKING:
    from ._loop_timers import LoopTimers


class TaskWorker(Worker):
    task: asyncio.Task[None]

    def __init__(self, tasks: Tasks) -> None:
        self.tasks = tasks
        self.loop = tasks.loop
        self.is_woken = False
        self.sleeping: asyncio.Future[None] | None = None

    def start(self, work: Coroutine[Any, Any, None]) -> None:
        def create_task() -> None:
            self.task = self.loop.create_task(work)

        self.loop.call_soon_threadsafe(create_task)

    def wake(self) -> None:
        self.is_woken = True
        if self.sleeping and not self.sleeping.done():
            self.sleeping.set_result(None)

    async def sleep(self, until: int | None) -> None:
        if not self.is_woken:
            self.sleeping = self.loop.create_future()
            if until is not None:
                self.tasks.timers.add(until, self.sleeping)
            try:
                await self.sleeping
            except asyncio.CancelledError:  # by the library; the client must survive that
                self.uncancel()
        self.is_woken = False

    async def let_others_run(self) -> None:
        try:
            await asyncio.sleep(0)
        except asyncio.CancelledError:
            self.uncancel()

    def cancel(self, is_running: Callable[[], bool]) -> None:
        self.loop.call_soon_threadsafe(lambda: is_running() and self.task.cancel())

    def is_cancellation(self, error: BaseException) -> bool:
        return isinstance(error, asyncio.CancelledError)

    async def clear_cancellation(self) -> None:
        # A library that delays a cancellation cancels the task again before it returns.
        await self.let_others_run()
        self.uncancel()

    def uncancel(self) -> None:
        if sys.version_info >= (3, 11):
            while self.task.uncancel():
                pass


class Tasks(Workers):
    timers: LoopTimers

    def __init__(self, loop: asyncio.AbstractEventLoop) -> None:
        self.loop = loop

    def create(self) -> Worker:
        return TaskWorker(self)

    def wake(self, workers: Iterable[TaskWorker]) -> None:
        def wake_all() -> None:
            for worker in chosen:
                worker.wake()

        chosen = list(workers)
        if chosen:
            self.loop.call_soon_threadsafe(wake_all)

    def prepare_timers(self) -> None:
        from ._loop_timers import LoopTimers

        self.timers = LoopTimers(self.loop)


async def _settle(result: Any) -> None:
    if is_awaitable(result):
        await result


async def _serve(session: Session) -> None:
    loop = asyncio.get_running_loop()
    try:
        await _settle(session.adapter.connect(session.setup))
    except Exception as error:  # here, so that the trace has no frames of the event loop
        session.errors.abort(error)
    await loop.run_in_executor(None, session.serve, Tasks(loop))
    with session.closing():
        await _settle(session.adapter.close())


def serve(session: Session) -> None:
    # Unlike asyncio.run(), this does not wait for calls that are still in progress.
    loop = asyncio.new_event_loop()
    asyncio.set_event_loop(loop)
    loop.run_until_complete(_serve(session))
