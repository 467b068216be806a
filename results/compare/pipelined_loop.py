"""For pipelined.sh: the commands of redis/setnx from a loop that records and checks nothing.

Usage: pipelined_loop.py PORT SECONDS

Like the job peak, it keeps 16 commands in flight on each of 4 connections. Prints the cycles per
second.
"""

import socket
import sys
import time

CONNECTIONS = 4
CLIENTS = 16
KEYS = 10_000
ROUNDS = KEYS // (CONNECTIONS * CLIENTS)


def command(*words: bytes) -> bytes:
    return b"*%d\r\n" % len(words) + b"".join(b"$%d\r\n%s\r\n" % (len(w), w) for w in words)


def batches(connection: int) -> list[bytes]:
    """Acquires and releases in turn, on keys that no other connection uses."""
    prepared = []
    for first in range(connection * CLIENTS, KEYS, CONNECTIONS * CLIENTS)[:ROUNDS]:
        keys = [b"lockmark:000000000000:k%d" % n for n in range(first, first + CLIENTS)]
        prepared.append(b"".join(command(b"SETNX", key, b"1") for key in keys))
        prepared.append(b"".join(command(b"DEL", key) for key in keys))
    return prepared


def main() -> None:
    address = ("127.0.0.1", int(sys.argv[1]))
    servers = [socket.create_connection(address) for _ in range(CONNECTIONS)]
    steps = list(zip(*map(batches, range(CONNECTIONS)), strict=True))
    for server in servers:
        server.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        server.sendall(command(b"EXISTS", b"none") * CLIENTS)  # the replies that start the loop
    cycles, start = 0, time.monotonic()
    while time.monotonic() - start < float(sys.argv[2]):
        for step in steps:
            for server, batch in zip(servers, step, strict=True):
                server.recv(CLIENTS * len(b":1\r\n"), socket.MSG_WAITALL)
                server.sendall(batch)
        cycles += ROUNDS * CONNECTIONS * CLIENTS
    print(round(cycles / (time.monotonic() - start)))


if __name__ == "__main__":
    main()
