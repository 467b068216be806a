"""An etcd client: one gRPC call at a time over HTTP/2.

Response headers are not decoded. A call that ends without a message counts as an error reply.
The field numbers are those of etcd's rpc.proto and kv.proto.
"""

import struct
from collections import defaultdict, namedtuple

from network import Connection, ErrorReply

DATA, HEADERS, RST_STREAM, SETTINGS, PING, GOAWAY, WINDOW_UPDATE = 0, 1, 3, 4, 6, 7, 8
END_STREAM, ACK, END_HEADERS = 1, 1, 4

Key = namedtuple("Key", "name created value")


def _varint(number):
    data = b""
    while number > 127:
        data += bytes([number & 127 | 128])
        number >>= 7
    return data + bytes([number])


def encode(*fields):
    """Encode (field number, value) pairs. A value is an integer, text or an encoded message."""
    data = b""
    for number, value in fields:
        if isinstance(value, int):
            data += _varint(number << 3) + _varint(value)
        else:
            body = value.encode() if isinstance(value, str) else value
            data += _varint(number << 3 | 2) + _varint(len(body)) + body
    return data


def _read_varint(data, at):
    number = shift = 0
    while True:
        number |= (data[at] & 127) << shift
        at, shift = at + 1, shift + 7
        if data[at - 1] < 128:
            return number - (number >> 63 << 64), at


def decode(data):
    """Return the list of values of each field number."""
    fields, at = defaultdict(list), 0
    while at < len(data):
        tag, at = _read_varint(data, at)
        value, at = _read_varint(data, at)
        if tag & 7 == 2:
            value, at = data[at : at + value], at + value
        fields[tag >> 3].append(value)
    return fields


def _frame(kind, flags, stream, body=b""):
    return len(body).to_bytes(3, "big") + struct.pack("!BBI", kind, flags, stream) + body


def _header(name, value):
    return bytes([0, len(name)]) + name.encode() + bytes([len(value)]) + value.encode()


class Grpc(Connection):
    def log_in(self, setup, limit):
        self.stream = -1
        window = _frame(WINDOW_UPDATE, 0, 0, struct.pack("!I", 1 << 30))
        self.send(b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + _frame(SETTINGS, 0, 0) + window, limit)

    def request(self, limit, method, message):
        self.stream += 2
        headers = {
            ":method": "POST",
            ":scheme": "http",
            ":path": "/etcdserverpb." + method,
            ":authority": "etcd",
            "content-type": "application/grpc",
            "te": "trailers",
        }
        block = b"".join(_header(*header) for header in headers.items())
        data = _frame(DATA, END_STREAM, self.stream, struct.pack("!BI", 0, len(message)) + message)
        self.send(_frame(HEADERS, END_HEADERS, self.stream, block) + data, limit)
        reply = b""
        while True:
            size = int.from_bytes(self.read(3, limit), "big")
            kind, flags, stream = struct.unpack("!BBI", self.read(6, limit))
            body = self.read(size, limit)
            if kind in (SETTINGS, PING) and not flags & ACK:
                self.send(_frame(kind, ACK, 0, body if kind == PING else b""), limit)
            elif kind == GOAWAY or (kind == RST_STREAM and stream == self.stream):
                raise ConnectionError("the server ended the call")
            elif kind in (DATA, HEADERS) and stream == self.stream:
                reply += body if kind == DATA else b""
                if flags & END_STREAM:
                    if not reply:
                        raise ErrorReply(f"{method} failed")
                    return decode(reply[5:])


def absent(key):
    return encode((2, 1), (3, key), (5, 0))


def has_value(key, value):
    return encode((2, 3), (3, key), (7, value))


def _prefix(prefix):
    return encode((1, prefix), (2, prefix[:-1] + chr(ord(prefix[-1]) + 1)))


def get_prefix(prefix):
    return encode((1, _prefix(prefix)))


def put(key, value, lease):
    return encode((2, encode((1, key), (2, value), (3, lease))))


def delete(key):
    return encode((3, encode((1, key))))


def delete_prefix(prefix):
    return encode((3, _prefix(prefix)))


def _keys(range_response):
    keys = [decode(key) for key in range_response[2]]
    found = [Key(key[1][0].decode(), key[2][0], b"".join(key[5]).decode()) for key in keys]
    return sorted(found, key=lambda key: key.created)


class Etcd:
    def __init__(self, pool):
        self.request = pool.request

    def transaction(self, limit, conditions, then, otherwise=()):
        """Return whether the conditions held, the revision, and the keys read, oldest first."""
        parts = (conditions, then, otherwise)
        fields = [(number, item) for number, part in enumerate(parts, 1) for item in part]
        reply = self.request(limit, "KV/Txn", encode(*fields))
        ranges = [decode(found) for response in reply[3] for found in decode(response)[1]]
        keys = [key for found in ranges for key in _keys(found)]
        return bool(sum(reply[2])), decode(reply[1][0])[3][0], keys

    def keys(self, limit, prefix):
        return _keys(self.request(limit, "KV/Range", _prefix(prefix)))

    def grant(self, limit, seconds):
        return self.request(limit, "Lease/LeaseGrant", encode((1, seconds)))[2][0]

    def keep_alive(self, limit, lease):
        return sum(self.request(limit, "Lease/LeaseKeepAlive", encode((1, lease)))[3]) > 0

    def revoke(self, limit, lease):
        try:
            self.request(limit, "Lease/LeaseRevoke", encode((1, lease)))
        except ErrorReply:
            # A lease that no longer exists has the TTL -1.
            if sum(self.request(limit, "Lease/LeaseTimeToLive", encode((1, lease)))[3]) != -1:
                raise
