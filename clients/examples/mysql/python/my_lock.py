"""A named lock on one MySQL server. Replace the method bodies with calls to your own lock.

Run it with: lockmark audit --on local:mysql --client my_lock.py
"""
# mypy: disable-error-code="import-not-found, import-untyped, misc"

from __future__ import annotations

import contextlib
import ssl
import time
from dataclasses import dataclass

import lockmark
from pymysql import Connection

# MySQL limits the name to 64 characters.
TRY_LOCK = "SELECT GET_LOCK(%s, 0)"
UNLOCK = "SELECT RELEASE_LOCK(%s)"


@dataclass
class Hold:
    """The lock belongs to a connection, so nothing else may use that until the release."""

    connection: Connection | None


def query(connection: Connection, sql: str, name: str) -> bool:
    try:
        with connection.cursor() as cursor:
            cursor.execute(sql, (name,))
            return bool(cursor.fetchall()[0][0])
    except Exception:
        # The connection may hold the lock now. Closing it frees the lock.
        with contextlib.suppress(Exception):
            connection.close()
        raise


class MyLock(lockmark.Adapter):
    def connect(self, setup: lockmark.Setup) -> None:
        self.setup = setup
        self.idle = [self.open()]
        setup.features.add("session-bound")

    def open(self) -> Connection:
        setup = self.setup
        tls = ssl.create_default_context(cafile=setup.tls_ca or None) if setup.tls else None
        if tls and not setup.tls_verify:
            tls.check_hostname, tls.verify_mode = False, ssl.CERT_NONE
        return Connection(
            host=setup.host, port=setup.port, user=setup.user, password=setup.password.encode(),
            database=setup.path or None, autocommit=True, connect_timeout=2, read_timeout=2,
            ssl=tls, ssl_disabled=not setup.tls,
        )

    def acquire(self, call: lockmark.Call) -> Hold | None:
        deadline = time.monotonic() + call.wait
        try:
            connection = self.idle.pop()
        except IndexError:
            connection = self.open()
        while not query(connection, TRY_LOCK, call.name):
            if time.monotonic() >= deadline:
                self.idle.append(connection)
                return None
            time.sleep(0.01)
        return Hold(connection)

    def release(self, hold: Hold, call: lockmark.Call) -> bool:
        connection, hold.connection = hold.connection, None
        if connection is None:
            return False
        owned = query(connection, UNLOCK, call.name)
        self.idle.append(connection)
        return owned


lockmark.run(MyLock())
