"""redis-py resends SET NX after a lost or late reply, and mistakes its own key for another's."""
# mypy: disable-error-code="import-not-found, import-untyped"

import sys
import uuid

import redis
from relay import Relay

relay = Relay(sys.argv[1])
direct = redis.Redis.from_url(f"redis://{sys.argv[1]}")


def leaves_lock_taken(fault: str) -> bool:
    name = f"confirm-{uuid.uuid4()}"
    lock = redis.Redis("127.0.0.1", relay.port).lock(name, timeout=60)
    relay.arm(fault, name)
    acquired = lock.acquire(blocking_timeout=1)
    other = direct.lock(name, timeout=60).acquire(blocking_timeout=2)
    print(f"acquire returned {acquired}; another client's acquire returned {other}")
    print(f"the key expires in {direct.pttl(name)} ms")
    return not acquired and not other


# The default socket timeout is 5 s.
results = [leaves_lock_taken("lose-reply"), leaves_lock_taken("delay=6")]
sys.exit(0 if all(results) else 1)
