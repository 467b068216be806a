"""Reports the adapter's exceptions, and tells its own mistakes from failures of the lock."""

from __future__ import annotations

import json
import os
import sys
import threading
import warnings
from types import CoroutineType
from typing import Any, NoReturn

from ._api import Adapter, AdapterError, NoHandle, Refused, Setup
from ._output import send

_PACKAGE = os.path.dirname(__file__) + os.sep
_MAX_TEXT = 20_000
_MAX_CAUSES = 5
# Without KeyError, because code often turns a failed lookup into an error of its own on purpose.
_DEFECTS = (AttributeError, IndexError, NameError, TypeError, UnboundLocalError, ZeroDivisionError)


def _origin(error: BaseException) -> tuple[str, int]:
    """The innermost file and line outside this package, or an empty name."""
    place, entry = ("", 0), error.__traceback__
    while entry:
        file = entry.tb_frame.f_code.co_filename
        if not file.startswith(_PACKAGE):
            place = (file, entry.tb_lineno)
        entry = entry.tb_next
    return place


def _trace(error: BaseException) -> str:
    import traceback

    whole = traceback.TracebackException.from_exception(error)
    parts = [whole]
    for part in parts:
        part.stack[:] = [frame for frame in part.stack if not frame.filename.startswith(_PACKAGE)]
        parts += filter(None, (part.__cause__, part.__context__))
    return "".join(whole.format()).rstrip()


def _summary(error: BaseException) -> str:
    try:
        return f"{type(error).__name__}: {error}"
    except Exception:  # its __str__ is broken
        return type(error).__name__


def _defect_in(error: BaseException, depth: int = 0) -> BaseException | None:
    """The programming error that this one wraps, if any."""
    if type(error) in _DEFECTS:
        return error
    inner = getattr(error, "exceptions", ())  # of an ExceptionGroup
    parts = list(inner) if isinstance(inner, tuple) else []
    # A library may turn any error of a closed socket into its error for a lost connection.
    names = " ".join(kind.__name__ for kind in type(error).__mro__)
    if error.__cause__ and not any(word in names for word in ("Connection", "OSError", "Timeout")):
        parts.append(error.__cause__)
    found = (_defect_in(part, depth + 1) for part in parts if depth < _MAX_CAUSES)
    return next((defect for defect in found if defect is not None), None)


def _description(error: BaseException) -> str:
    defect = _defect_in(error)
    if defect is None or defect is error:
        return _summary(error)
    return f"{_summary(defect)} (wrapped in {type(error).__name__})"


class Errors:
    def __init__(self, adapter: Adapter, setup: Setup, file: str) -> None:
        self.returned: set[str] = set()  # the operations that have returned normally
        self._adapter = adapter
        self._file = file
        self._traced: dict[tuple[type, str, int], object] = {}
        self._failing = threading.Lock()
        self._unawaited: tuple[str, str] | None = None
        in_url = setup.url.partition("://")[2].rpartition("@")[0].partition(":")[2]
        plain = (setup.password, setup.sentinel_password, in_url)
        escaped = (repr(password)[1:-1] for password in plain)
        self._passwords = sorted({*plain, *escaped} - {""}, key=len, reverse=True)

    def _redact(self, text: str) -> str:
        for password in self._passwords:
            text = text.replace(password, "***")
        if len(text) > _MAX_TEXT:
            text = f"{text[: _MAX_TEXT // 2]} [...] {text[-_MAX_TEXT // 2 :]}"
        return text.encode(errors="replace").decode()  # lone surrogates are not valid JSON

    def fail(self, error: BaseException, op: str = "") -> None:
        """End the run. Only the first error is reported."""
        if not self._failing.acquire(blocking=False):
            return
        text = str(error) if isinstance(error, AdapterError) else _summary(error)
        detail = _trace(error) if _origin(error)[0] else self._definition(op) if op else ""
        send({"failed": self._redact(f"{text}\n{detail}".rstrip())})

    def abort(self, error: BaseException) -> NoReturn:
        """End the run, and exit only when lockmark has read the reason."""
        self.fail(error)
        for line in sys.stdin.buffer:
            if json.loads(line)["op"] == "close":
                break
        os._exit(1)

    def _definition(self, op: str) -> str:
        """The place of the adapter's method for an operation, as a line of a traceback."""
        for name in (op, "hold"):
            method = getattr(self._adapter, name, None)
            code = getattr(getattr(method, "__wrapped__", method), "__code__", None)
            if code and not code.co_filename.startswith(_PACKAGE):
                return f'  File "{code.co_filename}", line {code.co_firstlineno}, in {name}'
        return f'  File "{self._file}"'

    def _is_mistake(self, op: str, error: BaseException, file: str) -> bool:
        if not file:  # the method is missing, or could not be called
            return isinstance(error, (AdapterError, NotImplementedError, TypeError))
        if file != self._file:
            return False
        if type(error) is NameError or isinstance(error, ImportError):
            return True
        if not isinstance(error, (AttributeError, NameError, TypeError)):
            return False
        # A failed request can leave a value unset or None, even in the first call of a process.
        text = _summary(error)
        if isinstance(error, UnboundLocalError) or "NoneType" in text:
            return False
        return op not in self.returned or text.startswith("AttributeError: module ")

    def outcome(self, op: str, error: BaseException) -> dict[str, Any]:
        """The reply to a call that raised an exception."""
        self._unawaited = None  # an exception can abandon the coroutines of correct code
        if isinstance(error, NoHandle):
            return {"outcome": "refused", "why": error.why, "called": False}
        if isinstance(error, Refused):
            if error.why == "cancelled" and op == "release":
                return {"outcome": "doubt", "why": "lost", "cancelled": True}
            return {"outcome": "refused", "why": error.why}
        reply = {"outcome": "doubt", "why": "lost", "error": self._redact(_description(error))}
        file, line = _origin(error)
        if self._is_mistake(op, error, file):
            self.fail(error, op)
        elif self._traced.setdefault((type(error), file, line), reply) is reply:
            reply["trace"] = self.log(op, error)
        return reply

    def log(self, op: str, error: BaseException) -> str:
        """Print the error's trace, and return it."""
        trace = self._redact(_trace(error))
        sys.stderr.write(f"{op}: {trace}\n")
        return trace

    def watch_coroutines(self) -> None:
        """Note the coroutines that the adapter drops without awaiting them."""
        show = warnings.showwarning

        def note(message: Any, category: Any, file: str, line: int, *more: Any) -> None:
            text = str(message).partition("\n")[0]
            # Local variables are dropped when the method has already returned to this package.
            if text.endswith("was never awaited") and file.startswith((self._file, _PACKAGE)):
                place = f'  File "{file}", line {line}' if file == self._file else ""
                self._unawaited = (text, place)
                if not self.returned >= {"acquire", "release"}:
                    return  # check_result() reports it
            show(message, category, file, line, *more)

        warnings.showwarning = note  # type: ignore[assignment]

    def check_result(self, op: str, result: Any) -> None:
        """Look for a forgotten await in an operation's first result, or in a coroutine."""
        if type(result) is CoroutineType:
            result.close()
            raise AdapterError(
                f"{op} returned the coroutine '{result.__qualname__}' instead of its result; "
                "add `await`, and define the method with `async def`"
            )
        if op in self.returned:
            return
        # The handle of an acquire may well be a task that holds the lock.
        if op in ("release", "renew") and hasattr(result, "add_done_callback"):
            raise AdapterError(f"{op} returned a future instead of its result; add `await`")
        unawaited = self._unawaited
        if unawaited and op != "wipe":
            text, place = unawaited
            error = AdapterError(f"{op}: {text}; add `await`\n{place}".rstrip())
            self.fail(error, "" if place else op)
            raise error
        self.returned.add(op)
