"""A correct Redis lock with one flaw at a time: --set options.flaw=NAME."""
import itertools
import os
import socket
import threading
import time
import uuid

import lockmark

RELEASE = "if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('del', KEYS[1]) end " \
          "return 0"


class FlawedLock(lockmark.Adapter):
    def connect(self, setup):
        self.address, self.local = (setup.host, setup.port), threading.local()
        self.flaw = setup.options.get("flaw", "none")
        self.acquires, self.releases = itertools.count(1), itertools.count(1)
        self.hangs = False

    def redis(self, *words):
        if not hasattr(self.local, "socket"):
            self.local.socket = socket.create_connection(self.address)
            self.local.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        body = "".join(f"${len(word)}\r\n{word}\r\n" for word in words)
        self.local.socket.sendall(f"*{len(words)}\r\n{body}".encode())
        return self.local.socket.recv(200)

    def hang_in_one_process(self):
        """Only the first process that gets here hangs, so most blocks of a gate are fast."""
        if not os.path.exists("has_hung"):
            os.mkdir("has_hung")
            self.hangs = True
        if self.hangs:
            time.sleep(0.7)

    def acquire(self, call):
        number = next(self.acquires)
        if self.flaw == "refuses_half" and number % 2 == 0:
            return None
        if self.flaw == "acquire_errors" and number % 30 == 0:
            raise RuntimeError("pool exhausted")
        if self.flaw == "many_errors" and number % 5 == 4:
            raise RuntimeError("pool exhausted")
        if self.flaw == "rare_hang" and number % 100 == 0:
            self.hang_in_one_process()
        owner, deadline = uuid.uuid4().hex, time.monotonic() + call.wait
        if_free = [] if self.flaw == "no_lock" else ["NX"]
        lease_ms = str(round(call.lease * 1000))
        while self.redis("SET", call.name, owner, "PX", lease_ms, *if_free) != b"+OK\r\n":
            if time.monotonic() > deadline:
                return None
            time.sleep(0.005)
        return owner

    def renew(self, owner, call):
        return self.flaw != "loses_renewals"

    def release(self, owner, call):
        if self.flaw == "never_releases":
            return True
        if self.flaw == "leaks" and next(self.releases) > 10:  # after the lock probe
            return True
        released = self.redis("EVAL", RELEASE, "1", call.name, owner) == b":1\r\n"
        if self.flaw == "release_errors" and next(self.releases) % 50 == 0:
            raise RuntimeError("release failed")
        if self.flaw == "loses_locks" and next(self.releases) % 10 == 9:
            return False
        return released


lockmark.run(FlawedLock())
