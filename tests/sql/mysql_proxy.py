"""An imitation of ProxySQL and MaxScale, which have no package. It works with MariaDB."""
import contextlib
import hashlib
import itertools
import re
import socket
import struct
import threading
from urllib.parse import urlsplit

from support import Balancer, with_hosts

CAPABILITIES = 0x0008A20D  # protocol 4.1, a database at login, authentication plugins
IN_TRANSACTION = 1
OK = b"\0\0\0\2\0\0\0"


def status_of(ok):
    """The flags of an OK packet, which follow two numbers of variable length."""
    at = 1
    for _ in range(2):
        at += {0xFC: 3, 0xFD: 4, 0xFE: 9}.get(ok[at], 1)
    return ok[at]


class Link:
    """A socket that carries MySQL packets."""

    def __init__(self, connected):
        connected.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.socket, self.input = connected, connected.makefile("rb")

    def read(self):
        head = self.input.read(4)
        if len(head) < 4:
            raise ConnectionResetError
        return self.input.read(int.from_bytes(head[:3], "little"))

    def write(self, first_number, *payloads):
        self.socket.sendall(b"".join(len(p).to_bytes(3, "little") + bytes([n % 256]) + p
                                     for n, p in enumerate(payloads, first_number)))

    def close(self):
        self.input.close()
        self.socket.close()


class Backend(Link):
    def __init__(self, port, login):
        super().__init__(socket.create_connection(("127.0.0.1", port)))
        self.in_transaction = self.has_user_lock = False
        self.settings = []
        greeting = self.read()
        rest = greeting[greeting.index(b"\0") + 5:]
        hashed = hashlib.sha1(login.password.encode()).digest()
        mask = hashlib.sha1(rest[:8] + rest[27:39] + hashlib.sha1(hashed).digest()).digest()
        self.write(1, struct.pack("<IIB23x", CAPABILITIES, 1 << 24, 45) + login.username.encode()
                   + b"\0\x14" + bytes(a ^ b for a, b in zip(hashed, mask))
                   + login.path[1:].encode() + b"\0mysql_native_password\0")
        assert self.read()[0] == 0

    def query(self, statement):
        """Returns the packets of the reply."""
        self.has_user_lock |= "GET_LOCK" in statement
        self.write(0, b"\3" + statement.encode("latin-1"))
        packets = [self.read()]
        if packets[0][0] == 0:
            self.in_transaction = bool(status_of(packets[0]) & IN_TRANSACTION)
        ends = 0 if packets[0][0] == 0 else 2  # of the columns, and of the rows
        while ends and packets[-1][0] != 0xFF:
            packets.append(self.read())
            if packets[-1][0] == 0xFE and len(packets[-1]) == 5:
                self.in_transaction = bool(packets[-1][3] & IN_TRANSACTION)
                ends -= 1
        return packets


class Pool:
    """Lends the latest idle connection, and opens new ones to each of `ports` in turn."""

    def __init__(self, ports, login, size):
        self._ports, self._login = itertools.cycle(ports), login
        self._room = threading.Semaphore(size)
        self._idle = []
        self._is_closed = False

    def borrow(self):
        self._room.acquire()
        try:
            return self._idle.pop()
        except IndexError:
            return Backend(next(self._ports), self._login)

    def give_back(self, backend):
        if backend.in_transaction or backend.has_user_lock or self._is_closed:
            backend.close()
        else:
            self._idle.append(backend)
        self._room.release()

    def close(self):
        self._is_closed = True
        while self._idle:
            self._idle.pop().close()


class Proxy(Balancer):
    """Sends statements that match `reads` to the readers, unless a transaction is open.

    A client keeps a server connection only during a transaction, or once it has called GET_LOCK.
    """

    def __init__(self, url, writers, readers=(), reads="(?!)", pool_size=100):
        self._writers = Pool(writers, urlsplit(url), pool_size)
        self._readers = Pool(readers, urlsplit(url), pool_size)
        self._reads = re.compile(reads)
        super().__init__(None)
        self.url = with_hosts(url, self.address)

    def _forward(self, client, _):
        kept = {}  # the client's server connection from each pool
        with contextlib.suppress(OSError), contextlib.closing(Link(client)) as link:
            self._accept_any_login(link)
            settings = []
            while (packet := link.read())[0] == 3:
                link.write(1, *self._execute(packet[1:].decode("latin-1"), kept, settings))
        for pool, backend in kept.items():
            pool.give_back(backend)
        self._open.discard(client)

    @staticmethod
    def _accept_any_login(link):
        link.write(0, b"\x0a5.5.5-10.11.0-MariaDB\0" + struct.pack(
            "<I8sxHBHHB10x13s", 1 << 30, b"12345678", CAPABILITIES & 0xFFFF, 45, 2,
            CAPABILITIES >> 16, 21, b"123456789012") + b"mysql_native_password\0")
        link.read()
        link.write(2, OK)

    def _execute(self, statement, kept, settings):
        in_transaction = self._writers in kept and kept[self._writers].in_transaction
        is_read = self._reads.match(statement) and not in_transaction
        pool = self._readers if is_read else self._writers
        if pool not in kept:
            kept[pool] = pool.borrow()
        backend = kept[pool]
        if backend.settings != settings:
            for setting in settings:
                backend.query(setting)
        reply = backend.query(statement)
        if statement.startswith("SET") and reply[0][0] == 0:
            settings.append(statement)
        backend.settings = list(settings)
        if not backend.in_transaction and not backend.has_user_lock:
            pool.give_back(kept.pop(pool))
        return reply

    def __exit__(self, *_):
        super().__exit__()
        self._writers.close()
        self._readers.close()
