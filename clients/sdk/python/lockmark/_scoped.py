"""Turns an adapter's hold(), which returns a context manager, into acquire and release."""

from __future__ import annotations

import contextlib
from types import AsyncGeneratorType, CoroutineType, GeneratorType
from typing import Any

from ._api import Adapter, AdapterError, Call, NoHandle
from ._worker import is_awaitable


class _Scope:
    """A `with` block that was entered. `value` is the handle that the adapter sees."""

    __slots__ = ("manager", "value")

    def __init__(self, manager: Any, value: object) -> None:
        self.manager = manager
        self.value = manager if value is None else value


def _context_manager(result: Any) -> Any:
    """Accept a generator without its decorator."""
    if type(result) is GeneratorType:
        return contextlib.contextmanager(lambda: result)()
    if type(result) is AsyncGeneratorType:
        return contextlib.asynccontextmanager(lambda: result)()
    return result


class ScopedLock:
    def __init__(self, adapter: Adapter) -> None:
        self.adapter = adapter
        # Python would close an abandoned generator, and that would release its lock.
        self.open: set[_Scope] = set()

    def acquire(self, call: Call) -> Any:
        try:
            manager = _context_manager(self.hold(call))
            if manager is None or manager is False:
                return None
            value = self.enter(manager)
        except BaseException as error:
            if self.is_refusal(error):
                return None
            raise
        if value is False:
            self.exit(manager)
            return None
        return self.entered(manager, value)

    def release(self, scope: _Scope, call: Call) -> Any:
        self.leave(scope)
        return self.exit(scope.manager)

    def exit(self, manager: Any) -> Any:
        try:
            manager.__exit__(None, None, None)
        except self.adapter.not_held:
            return False
        return None

    def renew(self, scope: _Scope, call: Call) -> Any:
        call.handle = scope.value
        try:
            return self.adapter.renew(scope.value, call)
        except self.adapter.not_held:
            return False
        finally:
            scope.value, call.handle = call.handle, scope

    def hold(self, call: Call) -> Any:
        if call.handle is not None:
            call.handle = call.handle.value if call.handle in self.open else None
        return self.adapter.hold(call)

    @staticmethod
    def enter(manager: Any) -> object:
        if hasattr(manager, "__enter__"):
            return manager.__enter__()
        if type(manager) is CoroutineType:
            manager.close()
            raise AdapterError("hold returned a coroutine; add `await`, and use `async def`")
        if hasattr(manager, "__aenter__"):
            raise AdapterError("hold returned an asynchronous lock; define it with `async def`")
        raise AdapterError(f"hold must return a context manager, not {type(manager).__name__}")

    def is_refusal(self, error: BaseException) -> bool:
        if type(error) is RuntimeError and str(error) == "generator didn't yield":
            return True
        return isinstance(error, self.adapter.not_held)

    def entered(self, manager: Any, value: object) -> object:
        if type(value) is CoroutineType:
            return value  # the caller reports the missing await
        scope = _Scope(manager, value)
        self.open.add(scope)
        return scope

    def leave(self, scope: _Scope) -> None:
        # An application cannot leave a block twice, even if the first attempt failed.
        if scope not in self.open:
            raise NoHandle("not_owner")
        self.open.remove(scope)


class AsyncScopedLock(ScopedLock):
    async def acquire(self, call: Call) -> Any:
        try:
            manager = self.hold(call)
            if type(manager) is CoroutineType:
                manager = await manager
            manager = _context_manager(manager)
            if manager is None or manager is False:
                return None
            is_async = hasattr(manager, "__aenter__")
            value = await manager.__aenter__() if is_async else self.enter(manager)
        except BaseException as error:
            if self.is_refusal(error):
                return None
            raise
        if value is False:
            await self.exit(manager)
            return None
        return self.entered(manager, value)

    async def release(self, scope: _Scope, call: Call) -> Any:
        self.leave(scope)
        return await self.exit(scope.manager)

    async def exit(self, manager: Any) -> bool | None:
        try:
            if hasattr(manager, "__aexit__"):
                await manager.__aexit__(None, None, None)
            else:
                manager.__exit__(None, None, None)
        except self.adapter.not_held:
            return False
        return None

    async def renew(self, scope: _Scope, call: Call) -> Any:
        call.handle = scope.value
        try:
            result: Any = self.adapter.renew(scope.value, call)
            return await result if is_awaitable(result) else result
        except self.adapter.not_held:
            return False
        finally:
            scope.value, call.handle = call.handle, scope
