"""Correct locks on MySQL and MariaDB."""

import hashlib
import threading
import time
from time import monotonic as now

from base_lock import Lock, in_thread
from entries import correct
from mysql_wire import UNKNOWN_THREAD, Mysql, SqlError, quote
from network import ErrorReply, Limit, Pool


@correct("mysql-lease-row")
class LeaseRow(Lock):
    """A row that expires by the server's clock, with explicit renewal and fencing tokens."""

    features = {"lease", "renewable", "validity", "fencing token"}
    CREATE = """CREATE TABLE IF NOT EXISTS corpus_locks (name VARBINARY(255) PRIMARY KEY,
        owner VARBINARY(64), expires DATETIME(6), version BIGINT DEFAULT 0) ENGINE = InnoDB"""
    INSERT = "INSERT INTO corpus_locks (name) VALUES ({name}) ON DUPLICATE KEY UPDATE name = name"
    READ = """SELECT version, owner IS NULL OR expires < UTC_TIMESTAMP(6)
        FROM corpus_locks WHERE name = {name}"""
    CLAIM = """UPDATE corpus_locks SET owner = {owner}, expires = {expires}, version = version + 1
        WHERE name = {name} AND version = {version}"""
    EXTEND = """UPDATE corpus_locks SET expires = {expires}, version = version + 1
        WHERE name = {name} AND owner = {owner} AND expires > UTC_TIMESTAMP(6)"""
    FREE = """UPDATE corpus_locks SET owner = NULL, version = version + 1
        WHERE name = {name} AND owner = {owner}"""
    # The new version rejects a claim that is still on its way.
    ABANDON = """UPDATE corpus_locks SET owner = NULLIF(owner, {owner}), version = version + 1
        WHERE name = {name} AND (owner = {owner} OR version = {version})"""

    def __init__(self, setup):
        super().__init__(setup)
        self.pool = Pool(Mysql, setup)

    def start(self):
        self.pool.request(Limit(self.setup.connect_timeout), self.CREATE)

    def expires(self, hold):
        return f"UTC_TIMESTAMP(6) + INTERVAL {round(hold.lease * 1e6)} MICROSECOND"

    def new_hold(self, call):
        hold = super().new_hold(call)
        hold.version = None
        return hold

    def query(self, sql, hold, limit):
        values = {"name": quote(hold.name), "owner": quote(hold.owner), "version": hold.version}
        return self.pool.request(limit, sql.format(expires=self.expires(hold), **values))

    def take(self, hold, wait):
        # After a failed claim, only the version may have changed, so the row is read again.
        while True:
            row = self.query(self.READ, hold, wait.limit()).row
            if not row:
                self.query(self.INSERT, hold, wait.limit())
            version, free = map(int, row) if row else (0, True)
            if not free:
                return False
            hold.version, hold.token, hold.claim_sent = version, version + 1, now()
            if self.query(self.CLAIM, hold, wait.limit()).changed:
                return True

    def expiry(self, hold, sent):
        return super().expiry(hold, max(sent, hold.claim_sent))

    def extend(self, hold, limit):
        return self.query(self.EXTEND, hold, limit).changed > 0

    def free(self, hold, limit):
        return self.query(self.FREE, hold, limit).changed > 0

    def abandon(self, hold, limit):
        if hold.version is not None:
            self.query(self.ABANDON, hold, limit)

    def wipe(self, names):
        if names:
            listed = ", ".join(map(quote, names))
            self.pool.request(Limit(5), f"DELETE FROM corpus_locks WHERE name IN ({listed})")


class Session(Mysql):
    """A connection that another one can end on the server."""

    def log_in(self, setup, limit):
        super().log_in(setup, limit)
        # A restarted server uses the same IDs again, so the client's address must match too.
        self.address = self.address_of(self, limit)

    def address_of(self, session, limit):
        sql = f"SELECT host FROM information_schema.processlist WHERE id = {session.id}"
        return self.request(limit, sql).row

    def kill(self, session, limit):
        """Return when `session` has ended. KILL does not wait for that."""
        while self.address_of(session, limit) == session.address:
            try:
                self.request(limit, f"KILL {session.id}")
            except SqlError as error:
                if error.code != UNKNOWN_THREAD:
                    raise
            time.sleep(0.005)


@correct("mysql-get-lock")
class NamedLock(Lock):
    """GET_LOCK with the SHA-1 of the name, on a dedicated connection. Waiters block in SQL."""

    features = {"session-bound"}

    def __init__(self, setup):
        super().__init__(setup)
        self.pool = Pool(Session, setup)

    def new_hold(self, call):
        hold = super().new_hold(call)
        # MySQL limits a lock's name to 64 characters.
        hold.key = hashlib.sha1(call.name.encode()).hexdigest()
        hold.connection = None
        hold.mutex = threading.Lock()
        hold.watched = True
        return hold

    def take(self, hold, wait):
        hold.connection = self.pool.get(wait.limit(extra=2))
        try:
            taken = self.lock(hold, wait)
        except OSError as error:
            self.pool.failed(hold.connection, error)
            raise
        if not taken:
            self.refused(hold, wait)
        return taken

    def lock(self, hold, wait):
        # Short waits reveal a broken connection, and end soon after the client has gone.
        seconds = max(min(wait.left(), 0.4), 0)
        sql = f"SELECT GET_LOCK({quote(hold.key)}, {seconds:.3f})"
        row = hold.connection.request(wait.limit(extra=seconds), sql).row
        if row == [None]:
            raise ErrorReply("GET_LOCK was interrupted")
        return row == ["1"]

    def refused(self, hold, wait):
        self.pool.put(hold.connection)

    def pause(self, wait):
        return super().pause(wait) if wait.error else True

    def granted(self, hold):
        if hold.connection.closed():
            self.abandon_later(hold)
            raise ConnectionError("the session ended before the reply arrived")
        in_thread(self.watch, hold, hold.connection)
        return hold

    def watch(self, hold, connection):
        while hold.watched and not connection.closed(wait=0.2):
            pass
        with hold.mutex:
            if hold.watched:
                hold.lost = True
                hold.call.lost()
                self.abandon_later(hold)

    def free(self, hold, limit):
        with hold.mutex:
            first, hold.watched = hold.watched, False
        if hold.lost or not first:
            self.abandon(hold, limit)
            return False
        try:
            owned = self.unlock(hold, limit)
        except OSError as error:
            self.pool.failed(hold.connection, error)
            raise
        self.pool.put(hold.connection)
        hold.connection = None
        return owned

    def unlock(self, hold, limit):
        sql = f"SELECT RELEASE_LOCK({quote(hold.key)})"
        return hold.connection.request(limit, sql).row == ["1"]

    def abandon(self, hold, limit):
        if not hold.connection:
            return
        # The server may not learn that the connection was closed, so also end its session.
        hold.connection.close()
        with self.pool.borrow(limit) as other:
            other.kill(hold.connection, limit)

    def wipe(self, names):
        pass
