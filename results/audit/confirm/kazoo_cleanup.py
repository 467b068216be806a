"""kazoo does not retry the deletion of a timed-out waiter's node, which then blocks the lock."""
# mypy: disable-error-code="import-not-found, import-untyped"

import sys
import uuid

from kazoo.client import KazooClient
from kazoo.exceptions import LockTimeout
from relay import Relay


def connect(address: str) -> KazooClient:
    client = KazooClient(address)
    client.start()
    return client


def acquires(client: KazooClient, seconds: float) -> bool:
    try:
        return bool(client.Lock(path).acquire(timeout=seconds))
    except LockTimeout:
        return False


path = f"/confirm-{uuid.uuid4()}"
relay = Relay(sys.argv[1])
direct, waiter = connect(sys.argv[1]), connect(f"127.0.0.1:{relay.port}")
with direct.Lock(path):
    relay.arm("reset", r"^.{8}\x00\x00\x00\x02")  # a request with the opcode of delete
    acquired = acquires(waiter, 1)
    print(f"the waiter acquired the lock: {acquired}")

# This is longer than the default session timeout of 10 s.
other = acquires(direct, 15)
print(f"after the holder's release, another client acquired the lock within 15 s: {other}")
print(f"the waiter is {waiter.state}; remaining nodes: {direct.get_children(path)}")
sys.exit(0 if not acquired and not other else 1)
