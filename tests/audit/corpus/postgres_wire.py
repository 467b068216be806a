"""A PostgreSQL client: SCRAM authentication and simple queries."""

import functools
import hashlib
import hmac
import os
import struct
from base64 import b64decode, b64encode

from network import Connection, ErrorReply


class SqlError(ErrorReply):
    def __init__(self, body):
        fields = {field[:1]: field[1:] for field in body.decode().split("\0")}
        self.code = fields.get("C")
        self.fatal = fields.get("S") != "ERROR"
        super().__init__(f"{self.code}: {fields.get('M')}")


def quote(text):
    return "'" + text.replace("'", "''") + "'"


@functools.lru_cache
def _salted(password, salt, rounds):
    return hashlib.pbkdf2_hmac("sha256", password.encode(), b64decode(salt), int(rounds))


def _columns(body):
    values, at = [], 2
    while at < len(body):
        (size,) = struct.unpack_from("!i", body, at)
        values.append(None if size < 0 else body[at + 4 : at + 4 + size].decode())
        at += 4 + max(size, 0)
    return values


class Postgres(Connection):
    def _write(self, kind, body, limit):
        self.send(kind + struct.pack("!i", len(body) + 4) + body, limit)

    def _message(self, limit):
        kind, size = struct.unpack("!ci", self.read(5, limit))
        return kind, self.read(size - 4, limit)

    def log_in(self, setup, limit):
        # Unlike a process ID, this name never refers to a later session.
        self.name = "corpus-" + os.urandom(8).hex()
        settings = ("user", setup.user, "database", setup.path, "application_name", self.name)
        self._write(b"", b"\0\3\0\0" + "\0".join(settings).encode() + b"\0\0", limit)
        first = "n=,r=" + os.urandom(12).hex()
        while True:
            kind, body = self._message(limit)
            if kind == b"Z":
                return
            if kind == b"E":
                raise SqlError(body)
            step = struct.unpack_from("!i", body)[0] if kind == b"R" else 0
            if step == 10:
                size = struct.pack("!i", len(first) + 3)
                self._write(b"p", b"SCRAM-SHA-256\0" + size + b"n,," + first.encode(), limit)
            elif step == 11:
                self._write(b"p", self._proof(setup.password, first, body[4:].decode()), limit)
            elif step not in (0, 12):
                raise ConnectionError("the server asks for authentication other than SCRAM")

    @staticmethod
    def _proof(password, first, challenge):
        fields = dict(field.split("=", 1) for field in challenge.split(","))
        key = hmac.digest(_salted(password, fields["s"], fields["i"]), b"Client Key", "sha256")
        final = "c=biws,r=" + fields["r"]
        signed = f"{first},{challenge},{final}".encode()
        signature = hmac.digest(hashlib.sha256(key).digest(), signed, "sha256")
        return final.encode() + b",p=" + b64encode(bytes(a ^ b for a, b in zip(key, signature)))

    def request(self, limit, sql):
        """Run the statements in one transaction. Return the last row as text, or None."""
        self._write(b"Q", sql.encode() + b"\0", limit)
        row = error = None
        while True:
            kind, body = self._message(limit)
            if kind == b"D":
                row = _columns(body)
            elif kind == b"E":
                error = SqlError(body)
                if error.fatal:
                    raise error
            elif kind == b"Z":
                if error:
                    raise error
                return row
