"""A Redis lock that stops serving some requests during the load: --set options.lapse=NAME."""
import itertools
import os
import socket
import threading
import time

import lockmark


class LapsingLock(lockmark.Adapter):
    def connect(self, setup):
        self.address, self.local = (setup.host, setup.port), threading.local()
        self.lapse = setup.options.get("lapse", "none")
        self.acquires = itertools.count(1)
        self.since = self.victim = None
        self.to_leak = ["k1", "k2", "k3"]

    def redis(self, command):
        """Never connects again."""
        if not hasattr(self.local, "socket"):
            self.local.socket = socket.create_connection(self.address)
        try:
            self.local.socket.sendall(command.encode() + b"\r\n")
            if reply := self.local.socket.recv(200):
                return reply
        except OSError:
            time.sleep(0.05)
        raise RuntimeError("connection is closed")

    def is_lapsing(self, name, seconds):
        return self.lapse == name and self.since and time.monotonic() < self.since + seconds

    def acquire(self, call):
        number = next(self.acquires)
        if number == 100:  # after the lock probe
            self.since, self.victim = time.monotonic(), threading.get_ident()
        if self.is_lapsing("errors", 5) and number % 3 == 0:
            raise RuntimeError("pool exhausted")
        is_ignored = (
            (self.is_lapsing("lockout", 60) and threading.get_ident() == self.victim)
            or (self.is_lapsing("dead_key", 7) and call.name.endswith("k0"))
            or (self.is_lapsing("ignores_some", 60) and number % 20 == 0))
        deadline = time.monotonic() + call.wait
        command = f"SET {call.name} x NX PX {round(call.lease * 1000)}"
        while is_ignored or self.redis(command) != b"+OK\r\n":
            if time.monotonic() > deadline:
                return None
            time.sleep(0.01)
        return True

    def release(self, handle, call):
        if self.lapse == "exit":
            os._exit(7)
        if self.is_lapsing("leak", 60) and call.name[-2:] in self.to_leak:
            self.to_leak.remove(call.name[-2:])
            return True
        return self.redis(f"DEL {call.name}") == b":1\r\n"


lockmark.run(LapsingLock())
