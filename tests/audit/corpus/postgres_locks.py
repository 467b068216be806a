"""Correct locks on PostgreSQL."""

import hashlib
import threading
from collections import namedtuple
from time import monotonic as now

from base_lock import Lock, in_thread
from entries import correct
from network import Limit, Pool
from postgres_wire import Postgres, SqlError, quote
from watchdog import Watched

LOCK_TIMEOUT = "55P03"

Row = namedtuple("Row", "version owner expires expired")


class PostgresLock(Lock):
    def __init__(self, setup):
        super().__init__(setup)
        self.pool = Pool(Postgres, setup)

    def wipe(self, names):
        pass


class RowLock(PostgresLock):
    """Reads the lock's row, and claims it if its version is still the same."""

    CREATE = """SELECT pg_advisory_xact_lock(0, 0);
        CREATE TABLE IF NOT EXISTS corpus_locks (name text PRIMARY KEY, owner text,
            expires timestamptz, version bigint DEFAULT 0, token bigint DEFAULT 0)"""
    READ = """INSERT INTO corpus_locks (name) VALUES ({name}) ON CONFLICT DO NOTHING;
        SELECT version, owner, expires, expires < clock_timestamp()
        FROM corpus_locks WHERE name = {name}"""
    CLAIM = """UPDATE corpus_locks
        SET owner = {owner}, expires = {expires}, version = version + 1, token = token + 1
        WHERE name = {name} AND version = {version} RETURNING token"""
    # The new version rejects a claim that is still on its way.
    ABANDON = """UPDATE corpus_locks SET owner = NULLIF(owner, {owner}), version = version + 1
        WHERE name = {name} AND (owner = {owner} OR version = {version})"""

    def start(self):
        self.pool.request(Limit(self.setup.connect_timeout), self.CREATE)

    def expires(self, hold):
        return f"clock_timestamp() + interval '{hold.lease} s'"

    def new_hold(self, call):
        hold = super().new_hold(call)
        hold.version = None
        return hold

    def query(self, sql, hold, limit):
        values = {"name": quote(hold.name), "owner": quote(hold.owner), "version": hold.version}
        return self.pool.request(limit, sql.format(expires=self.expires(hold), **values))

    def take(self, hold, wait):
        found = self.query(self.READ, hold, wait.limit())
        if not found:
            raise ConnectionError("the row was deleted")
        row = Row(*found)
        if row.owner and not self.expired(row, wait):
            return False
        hold.version = row.version
        hold.claim_sent = now()
        claimed = self.query(self.CLAIM, hold, wait.limit())
        if not claimed:
            # Only the version may have changed, so the lock is not known to be busy.
            return self.take(hold, wait)
        hold.token = int(claimed[0])
        return True

    def expiry(self, hold, sent):
        return super().expiry(hold, max(sent, hold.claim_sent))

    def extend(self, hold, limit):
        return self.query(self.EXTEND, hold, limit) is not None

    def free(self, hold, limit):
        return self.query(self.FREE, hold, limit) == ["t"]

    def abandon(self, hold, limit):
        if hold.version is not None:
            self.query(self.ABANDON, hold, limit)

    def wipe(self, names):
        if names:
            listed = ", ".join(map(quote, names))
            self.pool.request(Limit(5), f"DELETE FROM corpus_locks WHERE name IN ({listed})")


@correct("postgres-lease-row")
class LeaseRow(RowLock):
    """A row that expires by the server's clock, with explicit renewal and fencing tokens."""

    features = {"lease", "renewable", "validity", "fencing token"}
    EXTEND = """UPDATE corpus_locks SET expires = {expires}, version = version + 1
        WHERE name = {name} AND owner = {owner} AND expires > clock_timestamp() RETURNING true"""
    FREE = """UPDATE corpus_locks SET owner = NULL, version = version + 1
        WHERE name = {name} AND owner = {owner} RETURNING expires > clock_timestamp()"""

    def expired(self, row, wait):
        return row.expired == "t"


@correct("postgres-heartbeat")
class Heartbeat(Watched, RowLock):
    """A row with heartbeats. A waiter takes over after it has seen none for its own lease."""

    features = {"lease", "watchdog", "fencing token"}
    # Here, `expires` is only a value that changes with every heartbeat.
    EXTEND = """UPDATE corpus_locks SET expires = {expires}, version = version + 1
        WHERE name = {name} AND owner = {owner} RETURNING true"""
    FREE = """UPDATE corpus_locks SET owner = NULL, version = version + 1
        WHERE name = {name} AND owner = {owner} RETURNING true"""

    def new_wait(self, call):
        wait = super().new_wait(call)
        wait.seen = wait.seen_at = None
        return wait

    def heartbeat(self, row):
        return row.owner, row.expires

    def expired(self, row, wait):
        if self.heartbeat(row) != wait.seen:
            wait.seen, wait.seen_at = self.heartbeat(row), now()
        return now() - wait.seen_at >= wait.call.lease


@correct("postgres-advisory")
class Advisory(PostgresLock):
    """A shared or exclusive advisory lock on a dedicated connection. Waiters block in SQL."""

    features = {"session-bound", "shared mode"}

    def new_hold(self, call):
        hold = super().new_hold(call)
        hold.connection = None
        hold.mutex = threading.Lock()
        hold.watched = True
        return hold

    def function(self, name, hold):
        number = int.from_bytes(hashlib.sha256(hold.name.encode()).digest()[:7], "big")
        return f"SELECT {name}{'_shared' if hold.shared else ''}({number})"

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
        request = hold.connection.request
        # Short waits reveal a broken connection, and end soon after the client has gone.
        seconds = min(wait.left(), 0.4)
        if seconds < 0.01:
            return request(wait.limit(), self.function("pg_try_advisory_lock", hold)) == ["t"]
        timeout = f"SET LOCAL lock_timeout = {round(seconds * 1000)}; "
        try:
            request(wait.limit(extra=seconds), timeout + self.function("pg_advisory_lock", hold))
            return True
        except SqlError as error:
            if error.code != LOCK_TIMEOUT:
                raise
        # The server can report the timeout after it has granted the lock.
        request(wait.limit(), "SELECT pg_advisory_unlock_all()")
        return False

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
        if hold.lost:
            return False
        if not first:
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
        return hold.connection.request(limit, self.function("pg_advisory_unlock", hold)) == ["t"]

    def abandon(self, hold, limit):
        if not hold.connection:
            return
        # The server may not learn that the connection was closed, so also end its session.
        hold.connection.close()
        self.pool.request(
            limit,
            "SELECT pg_terminate_backend(pid, 500) FROM pg_stat_activity "
            f"WHERE application_name = {quote(hold.connection.name)}",
        )
