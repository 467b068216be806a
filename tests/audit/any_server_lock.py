"""A Redis lock for tcp:// targets, in the variant that options.variant names.

options.only_in limits the variant to the process with that instance ID.
The lock writes each request in two segments, and sends heartbeats on another connection.
"""
# mypy: ignore-errors

import os
import socket
import threading
import time
import uuid

import lockmark


class Connection(threading.local):
    def __init__(self, host, port, password):
        self.address, self.password, self.socket = (host, port), password, None

    def send(self, *words):
        if not self.socket:
            self.socket = socket.create_connection(self.address)
            self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            self.replies = self.socket.makefile("rb")
            self.ask("AUTH", self.password)
        body = "".join(f"${len(word)}\r\n{word}\r\n" for word in map(str, words)).encode()
        self.socket.sendall(f"*{len(words)}\r\n".encode() + body[:-2])
        self.socket.sendall(body[-2:])

    def ask(self, *words):
        try:
            self.send(*words)
            line = self.replies.readline().decode().strip()
            if not line or line[0] == "-":
                raise ConnectionError(line or "connection closed")
            if line[0] == "$":
                return None if line == "$-1" else self.replies.readline().decode().strip()
            return int(line[1:]) if line[0] == ":" else line[1:]
        except OSError:
            self.socket = None
            raise


RELEASE = "if redis.call('GET', KEYS[1]) == ARGV[1] then return redis.call('DEL', KEYS[1]) end"


class AnyServerLock(lockmark.Adapter):
    def connect(self, setup):
        self.variant = setup.options.get("variant", "correct")
        if setup.options.get("only_in", setup.instance) != setup.instance:
            self.variant = "correct"
        self.given = Connection(setup.host, setup.port, setup.password)
        port = int(setup.options.get("direct_port", setup.port))
        self.redis = Connection(setup.host, port, setup.password)
        self.given.ask("PING")
        self.acquires = 0
        self.last_acquire = int(setup.options.get("last_acquire", 20))
        setup.version = "plain-lock 1.0"
        if self.variant == "no_features":
            setup.features.clear()
        else:
            setup.features.add("lease")
        threading.Thread(target=self.beat, daemon=True).start()

    def beat(self):
        while True:
            try:
                self.given.ask("PING")
            except OSError:
                pass
            time.sleep(0.05)

    def acquire(self, call):
        owner, deadline = uuid.uuid4().hex, time.monotonic() + call.wait
        expiry = [] if self.variant == "no_features" else ["PX", round(call.lease * 1000)]
        self.acquires += 1
        if self.variant == "no_request":
            return owner
        if self.variant == "no_reply":
            words = ("SET", call.name, owner, "NX", *expiry)
            threading.Thread(target=self.redis.ask, args=words, daemon=True).start()
            return owner
        if self.variant == "throws":
            raise LookupError("first line\nsecond line")
        if self.variant == "exits" and self.acquires >= self.last_acquire:
            os._exit(7)
        while not self.redis.ask("SET", call.name, owner, "NX", *expiry):
            if self.variant == "no_features" or time.monotonic() > deadline:
                return None
            time.sleep(0.02)
        return owner

    def release(self, owner, call):
        ask = self.redis.ask
        if self.variant == "gets_then_deletes":
            return bool(ask("EXISTS", call.name) and ask("GET", call.name) == owner
                        and ask("DEL", call.name))
        return bool(ask("EVAL", RELEASE, 1, call.name, owner))

    def wipe(self, names):
        if names:
            self.redis.ask("DEL", *names)


lockmark.run(AnyServerLock())
