"""Accurate timers for an event loop. Those of asyncio are rounded up to a millisecond."""

from __future__ import annotations

import asyncio
import heapq
import itertools
import os
import sys
import time
from collections.abc import Callable

_TFD_TIMER_ABSTIME = 1


def _timerfd(loop: asyncio.AbstractEventLoop, expire: Callable[[], None]) -> Callable[[int], None]:
    """Return a function that sets the time of the next call of `expire`, or none for 0."""
    import ctypes  # os.timerfd_create() needs Python 3.13

    libc = ctypes.PyDLL(None, use_errno=True)  # these calls are too short to release the GIL
    descriptor = libc.timerfd_create(time.CLOCK_MONOTONIC, os.O_CLOEXEC | os.O_NONBLOCK)
    if descriptor < 0:
        raise OSError(os.strerror(ctypes.get_errno()))
    setting = (ctypes.c_long * 4)()  # struct itimerspec
    loop.call_soon_threadsafe(loop.add_reader, descriptor, expire)

    # Setting the timer also clears its expiry, so the descriptor is never read.
    def arm(at: int) -> None:
        setting[2], setting[3] = divmod(at, 1_000_000_000)
        libc.timerfd_settime(descriptor, _TFD_TIMER_ABSTIME, setting, None)

    return arm


class LoopTimers:
    def __init__(self, loop: asyncio.AbstractEventLoop) -> None:
        self._loop = loop
        self._heap: list[tuple[int, int, asyncio.Future[None]]] = []
        self._order = itertools.count()
        self._coarse: asyncio.TimerHandle | None = None
        try:
            self._arm = _timerfd(loop, self._expire)
        except (ImportError, OSError) as error:
            sys.stderr.write(f"lockmark: timers are only accurate to 1 ms: {error}\n")
            self._arm = self._arm_coarsely

    def add(self, at: int, future: asyncio.Future[None]) -> None:
        """Complete the future at a time on the monotonic clock, unless it is done by then."""
        heapq.heappush(self._heap, (at, next(self._order), future))
        if self._heap[0][2] is future:
            self._arm(at)

    def _expire(self) -> None:
        heap, now = self._heap, time.monotonic_ns()
        while heap and heap[0][0] <= now:
            future = heapq.heappop(heap)[2]
            if not future.done():
                future.set_result(None)
        self._arm(heap[0][0] if heap else 0)

    def _arm_coarsely(self, at: int) -> None:
        if self._coarse:
            self._coarse.cancel()
        if at:
            self._coarse = self._loop.call_later((at - time.monotonic_ns()) / 1e9, self._expire)
