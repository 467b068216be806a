"""Runs each client in a thread."""

from __future__ import annotations

import contextlib
import os
import threading
import time
from collections.abc import Callable, Coroutine, Iterable
from typing import Any

from ._api import AdapterError
from ._session import Session
from ._worker import Worker, Workers


class ThreadWorker(Worker):
    def __init__(self) -> None:
        self.wake_up = threading.Lock()  # released to wake the thread
        self.wake_up.acquire()

    def start(self, work: Coroutine[Any, Any, None]) -> None:
        def run() -> None:
            with contextlib.suppress(StopIteration):
                work.send(None)

        try:
            threading.Thread(target=run, daemon=True).start()
        except RuntimeError:
            work.close()
            raise AdapterError(
                f"cannot start more than {threading.active_count()} threads; "
                "use fewer clients for each instance, or raise the limit (ulimit -u)"
            ) from None

    async def sleep(self, until: int | None) -> None:
        seconds = -1 if until is None else max(0, until - time.monotonic_ns()) / 1e9
        self.wake_up.acquire(timeout=seconds)

    async def let_others_run(self) -> None:
        time.sleep(0)  # noqa: ASYNC251 (each client has a thread, and there is no event loop)

    def cancel(self, is_running: Callable[[], bool]) -> None:
        """A thread cannot be interrupted, so the adapter has to watch `cancelled`."""

    def is_cancellation(self, error: BaseException) -> bool:
        return False

    async def clear_cancellation(self) -> None:
        pass


class Threads(Workers):
    def create(self) -> Worker:
        return ThreadWorker()

    def wake(self, workers: Iterable[ThreadWorker]) -> None:
        for worker in workers:
            if worker.wake_up.locked():  # only this thread releases it
                worker.wake_up.release()

    def prepare_timers(self) -> None:
        # Linux delays each timer by 50 us by default. New threads inherit this setting.
        with contextlib.suppress(OSError):
            thread = os.readlink("/proc/thread-self").rpartition("/")[2]
            with open(f"/proc/{thread}/timerslack_ns", "w") as slack:
                slack.write("1000")


def serve(session: Session) -> None:
    session.adapter.connect(session.setup)
    session.serve(Threads())
    with session.closing():
        session.adapter.close()
