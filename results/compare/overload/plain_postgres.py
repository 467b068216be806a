"""An advisory lock, FOR UPDATE or a lease row (options.kind), with one connection per client."""
# mypy: disable-error-code="import-not-found, import-untyped, misc"

import random
import time

import lockmark
import psycopg2

RETRY_PAUSE = (0.001, 0.020)  # lockmark's default, in seconds
ACQUIRE = {
    "advisory": "SET statement_timeout = %(wait_ms)s; SELECT pg_advisory_lock(1)",
    "for_update": "BEGIN; SET LOCAL statement_timeout = %(wait_ms)s; SELECT 1 FROM {} FOR UPDATE",
    "lease_row": "INSERT INTO {} AS held VALUES (1, now() + %(lease)s, %(owner)s) "
                 "ON CONFLICT (id) DO UPDATE SET until = excluded.until, owner = excluded.owner "
                 "WHERE held.until <= now()",
}
RELEASE = {
    "advisory": "SELECT pg_advisory_unlock(1)",
    "for_update": "COMMIT",
    "lease_row": "UPDATE {} SET until = now() WHERE id = 1 AND owner = %(owner)s AND until > now()",
}


class PlainPostgres(lockmark.Adapter):
    def connect(self, setup: lockmark.Setup) -> None:
        self.kind = setup.options["kind"]
        self.table = f"lockmark_{setup.run}_plain"
        self.cursors = []
        for _ in range(max(setup.clients, 1)):
            link = psycopg2.connect(host=setup.host, port=setup.port, user=setup.user,
                                    password=setup.password, dbname=setup.path)
            link.autocommit = True
            self.cursors.append(link.cursor())
        if setup.instance == "prepare":
            self.cursors[0].execute(
                f"CREATE TABLE {self.table} (id int PRIMARY KEY, until timestamptz, owner int);"
                f"INSERT INTO {self.table} VALUES (1, now())")

    def query(self, statements: dict[str, str], call: lockmark.Call) -> bool:
        cursor = self.cursors[call.client]
        values = {"wait_ms": max(round(call.wait * 1000), 1), "lease": f"{call.lease} s",
                  "owner": call.client}
        cursor.execute(statements[self.kind].format(self.table), values)
        return bool(cursor.rowcount != 0)

    def acquire(self, call: lockmark.Call) -> bool:
        deadline = time.monotonic() + call.wait
        try:
            while not self.query(ACQUIRE, call):
                time.sleep(max(min(random.uniform(*RETRY_PAUSE), deadline - time.monotonic()), 0))
                if time.monotonic() >= deadline:
                    return False
        except psycopg2.errors.QueryCanceled:
            self.query(RELEASE, call)  # the timeout may have coincided with a grant
            return False
        return True

    def release(self, _handle: object, call: lockmark.Call) -> bool:
        return self.query(RELEASE, call)

    def wipe(self, _names: list[str]) -> None:
        self.cursors[0].execute(f"DROP TABLE IF EXISTS {self.table}")


lockmark.run(PlainPostgres())
