"""kazoo starts a waiter's timeout again whenever the waiter ahead of it leaves."""
# mypy: disable-error-code="import-not-found, import-untyped"

import contextlib
import sys
import threading
import time
import uuid

from kazoo.client import KazooClient
from kazoo.exceptions import LockTimeout

TIMEOUT = 3


def wait(seconds: float) -> float:
    start = time.monotonic()
    with contextlib.suppress(LockTimeout):
        client.Lock(path).acquire(timeout=seconds)
    return time.monotonic() - start


path = f"/confirm-{uuid.uuid4()}"
client = KazooClient(sys.argv[1])
client.start()
with client.Lock(path):
    # Three waiters queue first, and leave in reverse order.
    for contenders, seconds in enumerate((6, 4, 2), start=2):
        threading.Thread(target=wait, args=(seconds,)).start()
        while len(client.get_children(path)) < contenders:
            time.sleep(0.01)
    waited = wait(TIMEOUT)
print(f"acquire(timeout={TIMEOUT}) gave up after {waited:.1f} s")
sys.exit(0 if waited > 2 * TIMEOUT else 1)
