"""Usage: redis_py_loop.py HOST PORT THREADS WARMUP_SECONDS SECONDS

Makes the calls of clients/python/redis_py_adapter.py in a plain loop, with one key for each thread.
"""
# mypy: disable-error-code="import-not-found, import-untyped, no-untyped-call"

from __future__ import annotations

import json
import os
import statistics
import sys
import time
from concurrent.futures import ThreadPoolExecutor

import redis

LEASE_SECONDS = 30.0
WAIT_SECONDS = 1.0


def loop(client: redis.StrictRedis, name: str, start: int, end: int) -> list[int]:
    """Return the time of each acquire that began between `start` and `end`."""
    now = time.monotonic_ns
    latencies: list[int] = []
    while True:
        began = now()
        if began >= end:
            return latencies
        lock = client.lock(name, timeout=LEASE_SECONDS)
        is_granted = lock.acquire(blocking_timeout=WAIT_SECONDS)
        ended = now()
        if not is_granted:
            sys.exit(f"{name} was not granted")
        lock.release()
        if began >= start:
            latencies.append(ended - began)


def main(host: str, port: int, threads: int, warmup: float, seconds: float) -> None:
    client = redis.StrictRedis(host, port, 0, None)
    client.ping()
    start = time.monotonic_ns() + round(warmup * 1e9)
    end = start + round(seconds * 1e9)
    names = [f"loop:{os.getpid()}:{number}" for number in range(threads)]
    with ThreadPoolExecutor(threads) as pool:
        results = pool.map(lambda name: loop(client, name, start, end), names)
        latencies = [latency for result in results for latency in result]
    p50 = statistics.median_low(latencies)
    print(json.dumps({"cycles_per_s": len(latencies) / seconds, "p50_ns": p50}))


if __name__ == "__main__":
    if len(sys.argv) != 6:
        sys.exit(__doc__)
    main(sys.argv[1], int(sys.argv[2]), int(sys.argv[3]), float(sys.argv[4]), float(sys.argv[5]))
