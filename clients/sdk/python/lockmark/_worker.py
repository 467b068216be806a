"""What a client needs from its thread or its asyncio task.

The code of a client is written once, as coroutines. In a thread they block instead of suspending.
"""

from __future__ import annotations

from abc import ABC, abstractmethod
from collections.abc import Awaitable, Callable, Coroutine, Iterable
from types import CoroutineType
from typing import Any


def is_awaitable(result: object) -> bool:
    return type(result) is CoroutineType or isinstance(result, Awaitable)


class Worker(ABC):
    """A client keeps one worker for life, because libraries identify owners by thread or task."""

    @abstractmethod
    def start(self, work: Coroutine[Any, Any, None]) -> None: ...

    @abstractmethod
    async def sleep(self, until: int | None) -> None:
        """Wait for a time on the monotonic clock, or for a wake-up. This may return early."""

    @abstractmethod
    async def let_others_run(self) -> None: ...

    @abstractmethod
    def cancel(self, is_running: Callable[[], bool]) -> None:
        """Interrupt a call whose `cancelled` is set, if it is still running."""

    @abstractmethod
    def is_cancellation(self, error: BaseException) -> bool: ...

    @abstractmethod
    async def clear_cancellation(self) -> None: ...


class Workers(ABC):
    """The thread that reads requests calls these methods."""

    @abstractmethod
    def create(self) -> Worker: ...

    @abstractmethod
    def wake(self, workers: Iterable[Any]) -> None:
        """End the current or the next sleep of each worker."""

    @abstractmethod
    def prepare_timers(self) -> None:
        """Make the sleeps of new workers accurate to about 0.1 ms."""
