"""PostgreSQL locks modelled on public bug reports, written without knowledge of the audit."""

from entries import defect
from network import Pool
from postgres_locks import Advisory, LeaseRow
from postgres_wire import Postgres


class NoUnlockAfterTimeout(Postgres):
    def request(self, limit, sql):
        return None if "pg_advisory_unlock_all" in sql else super().request(limit, sql)


@defect(
    "postgres-reported-granted-at-timeout",
    "leftover wake-up release",
    "madelson/DistributedLock#147",
)
class GrantedAtTimeout(Advisory):
    """Takes a lock timeout as a refusal, although the server may have just granted the lock."""

    def __init__(self, setup):
        super().__init__(setup)
        self.pool = Pool(NoUnlockAfterTimeout, setup)


@defect(
    "postgres-reported-failed-insert-cached",
    "recovery leftover wake-up",
    "lukas-krecan/ShedLock#753",
)
class FailedInsertCached(LeaseRow):
    """Inserts a key's row only once, even if that fails, and takes a missing row as a busy lock."""

    def __init__(self, setup):
        super().__init__(setup)
        self.inserted = set()

    def query(self, sql, hold, limit):
        if sql != self.READ:
            return super().query(sql, hold, limit)
        if hold.name in self.inserted:
            select = sql.partition(";")[2]
            return super().query(select, hold, limit) or [None, "another client", None, "f"]
        try:
            return super().query(sql, hold, limit)
        finally:
            self.inserted.add(hold.name)
