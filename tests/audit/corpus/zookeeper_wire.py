"""A ZooKeeper client: one session that many threads share, and that outlives its connections."""

import math
import socket
import struct
import threading
from collections import deque
from contextlib import contextmanager, suppress
from time import monotonic as now

from base_lock import in_thread
from network import Connection, ErrorReply, Limit

PERSISTENT, EPHEMERAL, SEQUENTIAL, CONTAINER = 0, 1, 2, 4

_CREATE, _DELETE, _GET_DATA, _GET_CHILDREN, _PING, _CREATE_CONTAINER = 1, 2, 4, 8, 11, 19
_CLOSE_SESSION = -11
_EVENT_XID, _PING_XID = -1, -2
_ALL_PERMISSIONS = 31


class ZooKeeperError(ErrorReply):
    def __init__(self, code):
        self.code = code
        super().__init__(f"ZooKeeper error {code}")


class NoNode(ZooKeeperError):
    pass


class NodeExists(ZooKeeperError):
    pass


class NotEmpty(ZooKeeperError):
    pass


class SessionEnded(ConnectionError):
    pass


class EndOfStream(ConnectionError):
    """The server closed the connection without a reset. The session may still be alive."""


_ERRORS = {-101: NoNode, -110: NodeExists, -111: NotEmpty}


def _integer(value):
    return struct.pack("!i", value)


def _sized(data):
    return _integer(len(data)) + data


def _text(body, at=0):
    """Return a string and the position after it."""
    end = at + 4 + max(struct.unpack_from("!i", body, at)[0], 0)
    return body[at + 4 : end].decode(), end


class _Request:
    def __init__(self, xid):
        self.xid = xid
        self.sent = now()
        self.done = threading.Event()
        self.reply = self.error = None


class Channel(Connection):
    """One connection of a session. The server executes its requests and replies in order."""

    def __init__(self, session, limit):
        self.session = session
        self.mutex = threading.RLock()
        self.pending = deque()
        self.watches = {}
        self.xid = 0
        self.error = None
        super().__init__(session.setup, limit)
        in_thread(self._read_replies)

    def _frame(self, limit):
        return self.read(int.from_bytes(self.read(4, limit), "big"), limit)

    def log_in(self, setup, limit):
        session = self.session
        header = struct.pack("!iqiq", 0, session.zxid, round(session.timeout * 1000), session.id)
        self.send(_sized(header + _sized(session.password) + b"\0"), limit)
        timeout, session_id, password = struct.unpack_from("!4xiq4x16s", self._frame(limit))
        if timeout <= 0:
            session.expired()
            raise SessionEnded("the session expired")
        session.timeout, session.id, session.password = timeout / 1000, session_id, password

    def _read_replies(self):
        try:
            while True:
                if not self.readable(60):
                    continue
                if not self.buffer and not self.socket.recv(1, socket.MSG_PEEK):
                    raise EndOfStream("the server closed the connection")
                self._dispatch(self._frame(Limit(math.inf)))
        except OSError as error:
            self.fail(error)
            self.close()

    def _dispatch(self, frame):
        xid, zxid, code = struct.unpack_from("!iqi", frame)
        with self.mutex:
            if xid == _EVENT_XID:
                if changed := self.watches.pop(_text(frame, 24)[0], None):
                    changed.set()
                return
            if not self.pending or self.pending[0].xid != xid:
                raise ConnectionError("a reply arrived out of order")
            request = self.pending.popleft()
            self.session.zxid = max(self.session.zxid, zxid)
        request.reply = frame[16:]
        if code:
            request.error = _ERRORS.get(code, ZooKeeperError)(code)
        request.done.set()

    def fail(self, error):
        """End the connection, fail its requests and trigger its watches."""
        with self.mutex:
            if self.error:
                return
            self.error = error
            with suppress(OSError):
                self.socket.shutdown(socket.SHUT_RDWR)
            while self.pending:
                request = self.pending.popleft()
                request.error = error
                request.done.set()
            for changed in self.watches.values():
                changed.set()

    def _submit(self, operation, body):
        with self.mutex:
            if self.error:
                raise self.error
            self.xid += 1
            request = _Request(_PING_XID if operation == _PING else self.xid)
            self.pending.append(request)
            try:
                self.socket.sendall(_sized(struct.pack("!ii", request.xid, operation) + body))
            except OSError as error:
                # Only one call sees a reset. Keep the mutex, or the reader may report EndOfStream.
                self.fail(error)
            return request

    def request(self, limit, operation, body=b""):
        limit.left()
        request = self._submit(operation, body)
        try:
            while not request.done.wait(min(limit.left(), 0.03)):
                pass
        except TimeoutError as error:
            # One caller's short time limit is no reason to fail the requests of other threads.
            with self.mutex:
                silence = now() - self.pending[0].sent if self.pending else 0
            if silence > min(0.9, self.session.timeout / 4):
                self.fail(error)
            raise
        if request.error:
            raise request.error
        return request.reply

    def watch(self, limit, path):
        with self.mutex:
            changed = self.watches.setdefault(path, threading.Event())
        try:
            # Unlike `exists`, this leaves no watch on a node that is already gone.
            self.request(limit, _GET_DATA, _sized(path.encode()) + b"\1")
        except NoNode:
            with self.mutex:
                self.watches.pop(path, changed).set()
        return changed


class Session:
    """Reconnects when needed, but never repeats a request. Its owner must call ping() regularly.

    The server closes the old connection when a session reconnects. A request that failed therefore
    takes effect before the next request or never.
    """

    def __init__(self, setup, limit):
        self.setup = setup
        self.timeout = setup.session_timeout
        self.id, self.password, self.zxid = 0, bytes(16), 0
        # The client no longer uses an `ended` session, and the server has dropped a `gone` one.
        self.ended = self.gone = False
        self.connecting = threading.Lock()
        self.channel = Channel(self, limit)

    def expired(self):
        self.ended = self.gone = True

    @contextmanager
    def _exclusively(self, limit):
        while not self.connecting.acquire(timeout=min(limit.left(), 0.03)):
            pass
        try:
            yield
        finally:
            self.connecting.release()

    def connected(self, limit):
        with self._exclusively(limit):
            if self.ended:
                raise SessionEnded("the session has ended")
            if self.channel.error:
                self.channel = Channel(self, limit)
            return self.channel

    def request(self, limit, operation, body=b""):
        return self.connected(limit).request(limit, operation, body)

    def ping(self, limit):
        self.request(limit, _PING)

    def close(self, limit):
        """End the session on the server, which deletes its ephemeral nodes."""
        self.ended = True
        with self._exclusively(limit), suppress(SessionEnded):
            self.channel.fail(SessionEnded("the session has ended"))
            if not self.gone:
                self.channel = Channel(self, limit)
                self.channel.request(limit, _CLOSE_SESSION)
                self.gone = True

    def create(self, limit, path, mode, data=""):
        """Return the path of the new node."""
        acl = _integer(1) + _integer(_ALL_PERMISSIONS) + _sized(b"world") + _sized(b"anyone")
        body = _sized(path.encode()) + _sized(data.encode()) + acl + _integer(mode)
        operation = _CREATE_CONTAINER if mode == CONTAINER else _CREATE
        return _text(self.request(limit, operation, body))[0]

    def create_with_parents(self, limit, path, mode):
        """Missing parents become containers, which the server deletes once they are empty."""
        while True:
            with suppress(NoNode):
                return self.create(limit, path, mode)
            with suppress(NodeExists):
                self.create_with_parents(limit, path.rpartition("/")[0], CONTAINER)

    def delete(self, limit, path):
        """Return whether the node existed."""
        try:
            self.request(limit, _DELETE, _sized(path.encode()) + _integer(-1))
        except NoNode:
            return False
        return True

    def children(self, limit, path):
        """Return the names of a node's children. A missing node has none."""
        try:
            reply = self.request(limit, _GET_CHILDREN, _sized(path.encode()) + b"\0")
        except NoNode:
            return []
        names, at = [], 4
        while at < len(reply):
            name, at = _text(reply, at)
            names.append(name)
        return names

    def watch(self, limit, path):
        """Return an event that is set when the node changes or is gone, or the connection ends."""
        return self.connected(limit).watch(limit, path)
