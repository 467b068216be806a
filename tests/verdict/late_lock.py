"""A SET NX lock with one acquire that returns long after its timeout.

options.late says what that call has done by then:

nothing   It reports a grant without having asked the server.
before    It took the lock first, so a short lease has expired.
after     It took the lock last.
"""

import itertools
import socket
import threading
import time
import uuid

import lockmark

RELEASE = "return redis.call('get', KEYS[1]) == ARGV[1] and redis.call('del', KEYS[1]) or 0"
LATE_CALL = 5
DELAY_S = 1.25


class LateLock(lockmark.Adapter):
    def connect(self, setup):
        self.address, self.own = (setup.host, setup.port), threading.local()
        self.late, self.calls = setup.options.get("late"), itertools.count()

    def send(self, *words):
        if not hasattr(self.own, "stream"):
            self.own.stream = socket.create_connection(self.address).makefile("rwb")
        parts = "".join(f"${len(str(word))}\r\n{word}\r\n" for word in words)
        self.own.stream.write(f"*{len(words)}\r\n{parts}".encode())
        self.own.stream.flush()
        return self.own.stream.readline().strip()

    def acquire(self, call):
        token, deadline = uuid.uuid4().hex, time.monotonic() + call.wait
        late = self.late if next(self.calls) == LATE_CALL else None
        if late in ("nothing", "after"):
            time.sleep(call.wait + DELAY_S)
        if late == "nothing":
            return token
        while self.send("SET", call.name, token, "NX", "PX", int(call.lease * 1000)) != b"+OK":
            if not late and time.monotonic() >= deadline:
                return None
            time.sleep(0.002)
        if late == "before":
            time.sleep(call.wait + DELAY_S)
        return token

    def release(self, token, call):
        return self.send("EVAL", RELEASE, 1, call.name, token) == b":1"


lockmark.run(LateLock())
