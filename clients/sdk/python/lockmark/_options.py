"""Finds the options that an adapter never reads, which are probably misspelled."""

from __future__ import annotations

from typing import Any, Callable, Dict


def _reads_one(method: Callable[..., Any]) -> Any:
    def read(self: Options, name: str, *default: object) -> object:
        self.unread.discard(name)
        return method(self, name, *default)

    return read


def _reads_all(method: Callable[..., Any]) -> Any:
    def read(self: Options, *other: object) -> object:
        self.unread.clear()
        return method(self, *other)

    return read


class Options(Dict[str, str]):
    """A dict that remembers which of its names have not been read."""

    def __init__(self, *values: Any, **named: str) -> None:
        super().__init__(*values, **named)
        self.unread = set(dict.keys(self))

    __contains__ = _reads_one(dict.__contains__)
    __getitem__ = _reads_one(dict.__getitem__)
    get = _reads_one(dict.get)
    pop = _reads_one(dict.pop)
    setdefault = _reads_one(dict.setdefault)
    # Overriding __iter__ also makes dict(options) and **options call keys().
    __iter__ = _reads_all(dict.__iter__)
    __eq__ = _reads_all(dict.__eq__)
    copy = _reads_all(dict.copy)
    items = _reads_all(dict.items)
    keys = _reads_all(dict.keys)
    popitem = _reads_all(dict.popitem)
    values = _reads_all(dict.values)
