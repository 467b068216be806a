"""Imports every lock, which adds it to LOCKS."""

from importlib import import_module

from entries import BACKENDS, LOCKS, modules

__all__ = ["LOCKS"]

for backend in BACKENDS:
    for module in modules(backend):
        import_module(module)
