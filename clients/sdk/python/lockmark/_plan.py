"""The queues of planned cycles, and the events that wait for the next reply.

The clients share these with the thread that reads requests. No lock is needed, because each
operation on a list, a deque or a dict is atomic. See docs/reference/adapter-cycles.md.
"""

from __future__ import annotations

import collections
import contextlib
import itertools
import time
from typing import TYPE_CHECKING, Any

from ._cycles import SKIPPED, Cycles
from ._output import send

if TYPE_CHECKING:
    from ._session import Session
    from ._worker import Worker


class Plan:
    def __init__(self, session: Session, message: dict[str, Any]) -> None:
        self.epoch: int = message["epoch_ms"] * 1_000_000
        self.is_open: bool = message["open"]
        self.lease: float = message["lease_ms"] / 1000
        self.grace: float = message["grace_ms"] / 1000
        self.pauses = [itertools.cycle(row) for row in message.get("retry_ns", []) if row]
        self.events: list[Any] = []
        # Each discard starts a generation, and each cycle is marked with the one it arrived in.
        self.generation = 0
        self.first_unhurried = 0
        # By client: the workers that wait for a cycle, and those that wait for a time.
        self.idle: dict[int, Worker] = {}
        self.sleeping: dict[int, Worker] = {}
        self.next_turn = 0  # when a task next lets the others run, even if it could continue
        self._workers = session.workers
        count = session.setup.clients
        self._queues: list[collections.deque[list[Any]]] = [
            collections.deque() for _ in range(1 if self.is_open else count)
        ]
        self._workers.prepare_timers()
        clients = [session.client(number) for number in range(count)]
        for client in clients:
            queue = self._queues[0 if self.is_open else client.number]
            client.cycles = Cycles(session, self, client, queue)
        self._workers.wake(client.worker for client in clients)

    def update(self, message: dict[str, Any]) -> None:
        if message.get("discard") or message.get("hurry"):
            self._discard(hurry=message.get("hurry", False))
        queues, generation, cycles = self._queues, self.generation, message.get("cycles", ())
        for cycle in cycles:
            cycle.append(generation)
            queues[cycle[1]].append(cycle)  # an open plan has one queue, and its client is -1
        # Only the clients that now have something to do are woken.
        if self.is_open:
            clients = list(self.idle)[::-1][: len(queues[0])]
        else:
            clients = list({cycle[1] for cycle in cycles})
        self._workers.wake(filter(None, [self.idle.pop(client, None) for client in clients]))

    def _discard(self, *, hurry: bool) -> None:
        self.generation += 1
        if hurry:
            self.first_unhurried = self.generation
        now = time.monotonic_ns() - self.epoch
        for queue in filter(None, self._queues):
            with contextlib.suppress(IndexError):
                while True:
                    self.events.extend((SKIPPED, 0, now, queue.popleft()[0]))
        self._workers.wake(self.sleeping.copy().values())

    def reply(self, number: int) -> None:
        # The exclusion check needs the clock to be read before the events are taken.
        until = time.monotonic_ns() - self.epoch
        events = self.events[:]
        del self.events[: len(events)]
        send({"id": number, "until": until, "events": events})
