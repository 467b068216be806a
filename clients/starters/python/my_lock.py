"""Connects this project's lock to lockmark.

The example is a lease lock on Redis that needs only the standard library.
Replace it with calls to your own lock. lockmark runs this file with the
project's code and virtual environment, so you can import both.
"""
# mypy: disable-error-code="import-not-found, misc"

from __future__ import annotations

import socket
import threading
import time
import uuid

import lockmark

RELEASE = """
if redis.call('GET', KEYS[1]) ~= ARGV[1] then return 0 end
return redis.call('DEL', KEYS[1])
"""


class MyLock(lockmark.Adapter):
    """The calls that lockmark measures and audits."""

    def connect(self, setup: lockmark.Setup) -> None:
        """Connect to the server that lockmark names."""
        self.redis = TinyRedis(setup)
        self.redis.call("PING")

    def acquire(self, call: lockmark.Call) -> str | None:
        """Return any object as the handle, or None without the lock."""
        owner, deadline = uuid.uuid4().hex, time.monotonic() + call.wait
        lease = ("PX", round(call.lease * 1000))
        while self.redis.call("SET", call.name, owner, "NX", *lease) != "+OK":
            if time.monotonic() >= deadline:
                return None
            time.sleep(0.01)
        return owner

    def release(self, owner: str, call: lockmark.Call) -> bool:
        """Return whether this client still had the lock."""
        return self.redis.call("EVAL", RELEASE, 1, call.name, owner) == ":1"

    def wipe(self, names: list[str]) -> None:
        """Delete the data of these keys after a run."""
        if names:
            self.redis.call("DEL", *names)


class TinyRedis(threading.local):
    """A connection for each thread. Delete this with the example."""

    def __init__(self, setup: lockmark.Setup) -> None:
        """Keep the address. The first call connects."""
        if setup.tls or setup.scheme != "redis":
            message = "the example needs redis://; call your own lock instead"
            raise ValueError(message)
        self.setup = setup
        self.socket: socket.socket | None = None

    def call(self, *words: object) -> str:
        """Send a command whose reply is one line, and return that line."""
        try:
            return self._exchange(self.socket or self._connect(), *words)
        except OSError:
            if self.socket:
                self.socket.close()
            self.socket = None
            raise

    def _connect(self) -> socket.socket:
        setup = self.setup
        address, timeout = (setup.host, setup.port), min(1, setup.lease / 2)
        self.socket = socket.create_connection(address, timeout)
        if setup.password:
            user = setup.user or "default"
            self._exchange(self.socket, "AUTH", user, setup.password)
        if setup.path:
            self._exchange(self.socket, "SELECT", setup.path)
        return self.socket

    @staticmethod
    def _exchange(server: socket.socket, *words: object) -> str:
        parts = [str(word).encode() for word in words]
        body = b"".join(b"$%d\r\n%s\r\n" % (len(part), part) for part in parts)
        server.sendall(b"*%d\r\n%s" % (len(parts), body))
        reply = b""
        while not reply.endswith(b"\n"):
            received = server.recv(4096)
            reply += received
            if not received or reply.startswith(b"-"):
                raise OSError(reply.decode().strip() or "connection closed")
        return reply.decode().strip()


if __name__ == "__main__":
    lockmark.run(MyLock())
