"""Imports every lock, which adds it to LOCKS."""

import etcd_defects  # noqa: F401
import postgres_defects  # noqa: F401
import redis_defects  # noqa: F401
from entries import LOCKS

__all__ = ["LOCKS"]
