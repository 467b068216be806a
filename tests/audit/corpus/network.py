"""Sockets with time limits and cancellation, and a connection pool."""

import select
import socket
import threading
from contextlib import contextmanager
from time import monotonic as now


class ErrorReply(OSError):
    """The server replied with an error. The correct locks do not assume that nothing happened."""


class Cancelled(OSError):
    pass


class Limit:
    """Ends I/O after `seconds`, or when the event `cancelled` is set."""

    def __init__(self, seconds, cancelled=None):
        self.end = now() + seconds
        self.cancelled = cancelled

    def left(self):
        if self.cancelled and self.cancelled.is_set():
            raise Cancelled("cancelled")
        seconds = self.end - now()
        if seconds <= 0:
            raise TimeoutError("no reply in time")
        return seconds


class Connection:
    def __init__(self, setup, limit):
        self.socket = socket.create_connection((setup.host, setup.port), min(limit.left(), 5))
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.buffer = b""
        self.last_used = now()
        try:
            self.log_in(setup, limit)
        except OSError:
            self.close()
            raise

    def log_in(self, setup, limit):
        raise NotImplementedError

    def close(self):
        self.socket.close()

    def _poll(self, events, seconds):
        descriptor = self.socket.fileno()
        if descriptor < 0:
            return True
        poll = select.poll()
        poll.register(descriptor, events)
        return bool(poll.poll(max(seconds, 0) * 1000))

    def closed(self, wait=0):
        """Whether either side has closed the connection, or does within `wait` seconds."""
        return self._poll(select.POLLRDHUP, wait)

    def readable(self, wait):
        return bool(self.buffer) or self._poll(select.POLLIN, wait)

    def send(self, data, limit):
        limit.left()
        self.socket.sendall(data)

    def _receive(self, limit):
        while not self._poll(select.POLLIN, min(limit.left(), 0.03)):
            pass
        data = self.socket.recv(65536)
        if not data:
            raise ConnectionError("the server closed the connection")
        self.buffer += data

    def read(self, size, limit):
        while len(self.buffer) < size:
            self._receive(limit)
        data, self.buffer = self.buffer[:size], self.buffer[size:]
        return data

    def read_line(self, limit):
        while b"\r\n" not in self.buffer:
            self._receive(limit)
        line, _, self.buffer = self.buffer.partition(b"\r\n")
        return line


class Pool:
    """Lends each connection to one request at a time, and never reuses one that failed."""

    def __init__(self, connection_type, setup):
        self.connect = lambda limit: connection_type(setup, limit)
        self.idle = []
        self.most_idle = setup.clients + 2
        self.mutex = threading.Lock()

    def get(self, limit):
        with self.mutex:
            while self.idle:
                connection = self.idle.pop()
                if not connection.closed():
                    connection.last_used = now()
                    return connection
                connection.close()
        return self.connect(limit)

    def put(self, connection):
        connection.last_used = now()
        with self.mutex:
            self.idle.append(connection)
            if len(self.idle) > self.most_idle:
                self.idle.pop(0).close()

    def failed(self, connection, error):
        connection.close()
        if isinstance(error, (Cancelled, ErrorReply)):
            return
        # The same fault has probably broken the connections that have been idle since then.
        with self.mutex:
            for other in self.idle:
                if other.last_used < connection.last_used:
                    other.close()

    @contextmanager
    def borrow(self, limit):
        connection = self.get(limit)
        try:
            yield connection
        except OSError as error:
            self.failed(connection, error)
            raise
        self.put(connection)

    def request(self, limit, *arguments):
        with self.borrow(limit) as connection:
            return connection.request(limit, *arguments)
