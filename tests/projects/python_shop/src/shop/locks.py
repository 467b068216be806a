"""The shop's own lease lock."""

import time
import uuid
from dataclasses import dataclass

from redis import Redis

RELEASE = """
if redis.call('GET', KEYS[1]) ~= ARGV[1] then return 0 end
return redis.call('DEL', KEYS[1])
"""


@dataclass(frozen=True)
class Ticket:
    name: str
    owner: str


class Locks:
    def __init__(self, redis: Redis) -> None:
        self._redis = redis

    def acquire(self, name: str, lease: float, wait: float) -> Ticket | None:
        ticket = Ticket(name, uuid.uuid4().hex)
        deadline = time.monotonic() + wait
        while not self._redis.set(name, ticket.owner, nx=True, px=round(lease * 1000)):
            if time.monotonic() >= deadline:
                return None
            time.sleep(0.005)
        return ticket

    def release(self, ticket: Ticket) -> bool:
        return bool(self._redis.eval(RELEASE, 1, ticket.name, ticket.owner))
