"""Decorators that name a lock. The first line of its docstring describes it."""

from collections import namedtuple
from importlib import import_module
from importlib.machinery import PathFinder

BACKENDS = ("etcd", "mysql", "postgres", "redis", "zookeeper")
RULES = {
    *("exclusion", "harm", "renewal", "release", "validity", "tokens", "false-loss", "leftover"),
    *("wake-up", "early-refusal", "timeout", "order", "recovery", "watchdog", "leak"),
    "error",  # A call throws without a fault.
}

# `rules` is empty for a correct lock.
Entry = namedtuple("Entry", "name backend type description rules source")
LOCKS = {}


def _entry(name, rules, source):
    def add(lock):
        assert name not in LOCKS and rules <= RULES, name
        description = lock.__doc__.splitlines()[0]
        LOCKS[name] = Entry(name, name.split("-")[0], lock, description, rules, source)
        return lock

    return add


def correct(name):
    """Add a correct lock. Its name starts with its backend."""
    return _entry(name, set(), "")


def defect(name, rules, source=""):
    """Add a lock with one defect. `rules` lists the right reasons to fail it."""
    return _entry(name, set(rules.split()), source)


def modules(backend):
    """Return the names of the modules that define a backend's locks."""
    names = (f"{backend}_{kind}" for kind in ("locks", "defects", "reported"))
    return [name for name in names if PathFinder.find_spec(name)]


def find(name):
    """Return a lock's entry or None. Imports little, because an audit starts many processes."""
    backend = name.split("-")[0]
    if backend in BACKENDS:
        for module in modules(backend):
            import_module(module)
            if name in LOCKS:
                return LOCKS[name]
    return None
