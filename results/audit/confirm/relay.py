"""A TCP relay that injects one fault at a time.

`python3 relay.py HOST:PORT` prints the loopback port on which it listens. Each input line
`FAULT PATTERN` applies a fault to the next request that matches the regular expression:

    reset        close the connection without forwarding the request
    lose-reply   forward the request, and close the connection instead of forwarding the reply
    delay=N      forward the request, and delay the connection's replies for N seconds

The relay prints "armed" after each line, and "injected" when the request arrives.
"""

from __future__ import annotations

import contextlib
import re
import socket
import sys
import threading
import time

LOST_REPLY_SECONDS = 0.1


class Relay:
    def __init__(self, server: str) -> None:
        host, _, port = server.rpartition(":")
        self.server = (host, int(port))
        self.listener = socket.create_server(("127.0.0.1", 0))
        self.port: int = self.listener.getsockname()[1]
        self.armed: tuple[str, bytes] | None = None
        self.arming = threading.Lock()
        threading.Thread(target=self.accept, daemon=True).start()

    def arm(self, fault: str, pattern: str) -> None:
        with self.arming:
            self.armed = (fault, pattern.encode())
            print("armed", fault, flush=True)

    def fault_for(self, request: bytes) -> str | None:
        with self.arming:
            if not self.armed or not re.search(self.armed[1], request, re.DOTALL):
                return None
            fault, self.armed = self.armed[0], None
            print("injected", fault, flush=True)
            return fault

    def accept(self) -> None:
        while True:
            client, _ = self.listener.accept()
            ends = (client, socket.create_connection(self.server), threading.Lock())
            threading.Thread(target=self.forward_requests, args=ends, daemon=True).start()
            threading.Thread(target=self.forward_replies, args=ends, daemon=True).start()

    def forward_requests(
        self, client: socket.socket, server: socket.socket, replying: threading.Lock
    ) -> None:
        with contextlib.suppress(OSError):
            while request := client.recv(65536):
                fault = self.fault_for(request)
                if fault == "reset":
                    break
                if fault == "lose-reply":
                    replying.acquire()
                    server.sendall(request)
                    time.sleep(LOST_REPLY_SECONDS)
                    break
                if fault:
                    replying.acquire()
                    threading.Timer(float(fault.removeprefix("delay=")), replying.release).start()
                server.sendall(request)
        disconnect(client, server)

    def forward_replies(
        self, client: socket.socket, server: socket.socket, replying: threading.Lock
    ) -> None:
        with contextlib.suppress(OSError):
            while reply := server.recv(65536):
                with replying:
                    client.sendall(reply)
        disconnect(client, server)


def disconnect(*ends: socket.socket) -> None:
    for end in ends:
        with contextlib.suppress(OSError):
            end.shutdown(socket.SHUT_RDWR)


if __name__ == "__main__":
    relay = Relay(sys.argv[1])
    print(relay.port, flush=True)
    for line in sys.stdin:
        relay.arm(*line.strip().split(maxsplit=1))
