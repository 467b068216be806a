"""A MySQL and MariaDB client: mysql_native_password authentication and text queries."""

import hashlib
import struct
from collections import namedtuple

from network import Connection, ErrorReply

UNKNOWN_THREAD, LOCK_WAIT_TIMEOUT, DEADLOCK = 1094, 1205, 1213

_OK, _NULL, _EOF, _ERROR = 0x00, 0xFB, 0xFE, 0xFF
# LONG_PASSWORD, CONNECT_WITH_DB, PROTOCOL_41, TRANSACTIONS, SECURE_CONNECTION and PLUGIN_AUTH
_CAPABILITIES = 0x1 | 0x8 | 0x200 | 0x2000 | 0x8000 | 0x80000
_UTF8MB4 = 45

# `row` is the last row as text, or None. `changed` counts the rows that the statement changed.
Result = namedtuple("Result", "row changed")


class SqlError(ErrorReply):
    def __init__(self, packet):
        self.code = int.from_bytes(packet[1:3], "little")
        message = packet[9:] if packet[3:4] == b"#" else packet[3:]
        super().__init__(f"{self.code}: {message.decode(errors='replace')}")


def quote(text):
    return "'" + text.replace("\\", "\\\\").replace("'", "''") + "'"


def _proof(password, salt):
    if not password:
        return b""
    hashed = hashlib.sha1(password.encode()).digest()
    mask = hashlib.sha1(salt + hashlib.sha1(hashed).digest()).digest()
    return bytes(a ^ b for a, b in zip(hashed, mask))


def _integer(packet, at):
    """Return a length-encoded integer and the position after it."""
    if packet[at] < _NULL:
        return packet[at], at + 1
    end = at + 1 + {0xFC: 2, 0xFD: 3, 0xFE: 8}[packet[at]]
    return int.from_bytes(packet[at + 1 : end], "little"), end


def _columns(packet):
    values, at = [], 0
    while at < len(packet):
        if packet[at] == _NULL:
            values.append(None)
            at += 1
        else:
            size, at = _integer(packet, at)
            values.append(packet[at : at + size].decode())
            at += size
    return values


class Mysql(Connection):
    def _write(self, sequence, packet, limit):
        self.send(len(packet).to_bytes(3, "little") + bytes([sequence]) + packet, limit)

    def _packet(self, limit):
        packet = self.read(int.from_bytes(self.read(4, limit)[:3], "little"), limit)
        if packet[0] == _ERROR:
            raise SqlError(packet)
        return packet

    def _until_eof(self, limit):
        packets = []
        while (packet := self._packet(limit))[0] != _EOF:
            packets.append(packet)
        return packets

    def log_in(self, setup, limit):
        _, _, greeting = self._packet(limit).partition(b"\0")
        self.id, salt_start, salt_end = struct.unpack_from("<I8s19x12s", greeting)
        proof = _proof(setup.password, salt_start + salt_end)
        login = struct.pack("<IIB23x", _CAPABILITIES, 1 << 24, _UTF8MB4)
        login += f"{setup.user}\0".encode() + bytes([len(proof)]) + proof
        self._write(1, login + f"{setup.path}\0mysql_native_password\0".encode(), limit)
        if self._packet(limit)[0] != _OK:
            raise ConnectionError("the account does not use mysql_native_password")

    def request(self, limit, sql):
        """Run one statement, and return its Result."""
        self._write(0, b"\3" + sql.encode(), limit)
        first = self._packet(limit)
        if first[0] == _OK:
            return Result(None, _integer(first, 1)[0])
        self._until_eof(limit)  # The column definitions
        rows = self._until_eof(limit)
        return Result(_columns(rows[-1]) if rows else None, 0)
