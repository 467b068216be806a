"""An oracle: what happens when two ordinary SQL clients each sell one item from the same row?

The clients use PyMySQL or psycopg2, and change no session setting. A scheduler runs their
statements in chosen orders, so the result does not depend on timing. It asks the server, on a
separate connection, whether a statement is waiting for a lock.
"""
import contextlib
import itertools
import time
from concurrent.futures import ThreadPoolExecutor, wait
from dataclasses import dataclass, field
from urllib.parse import urlsplit

import psycopg2
import pymysql

READ = "SELECT sold FROM plain_stock WHERE id = 1"
WRITE = "UPDATE plain_stock SET sold = {} WHERE id = 1"
MOST_STEPS = 5  # fenced has this many, and the other strategies at most 3


@dataclass
class Outcome:
    loses_updates: bool = False
    errors: set = field(default_factory=set)  # SQLSTATEs on PostgreSQL, error numbers on MySQL

    def add(self, other):
        self.loses_updates |= other.loses_updates
        self.errors |= other.errors

    def includes(self, other):
        return self.loses_updates >= other.loses_updates and self.errors >= other.errors


class Connection:
    """Each statement commits by itself, unless it follows BEGIN."""

    def __init__(self, link):
        self.link = link
        self.is_mysql = isinstance(link, pymysql.Connection)

    @classmethod
    def to(cls, url, port):
        parts = urlsplit(url)
        login = {"host": "127.0.0.1", "port": port, "user": parts.username,
                 "password": parts.password, "database": parts.path[1:]}
        if url.startswith("mysql"):
            return cls(pymysql.connect(**login, autocommit=None))
        link = psycopg2.connect(**login)
        link.autocommit = True  # only stops the library from sending BEGIN
        return cls(link)

    def execute(self, statement):
        """Returns the rows of a query, or the number of rows that a statement changed."""
        with self.link.cursor() as cursor:
            cursor.execute(statement)
            return cursor.fetchall() if cursor.description else cursor.rowcount

    def begin(self, isolation):
        """The statements that start a transaction."""
        if not isolation:
            return ["BEGIN"]
        level = "ISOLATION LEVEL " + isolation.replace("_", " ")
        return [f"SET TRANSACTION {level}", "BEGIN"] if self.is_mysql else [f"BEGIN {level}"]

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.link.close()


class Lock:
    """Stands in for the Redis lock. If its lease `expires`, it excludes nobody."""

    def __init__(self, expires):
        self.expires = expires
        self.is_held = False
        self.token = 0

    def around(self, steps):
        while self.is_held and not self.expires:
            yield None
        self.is_held = True
        self.token += 1
        try:
            return (yield from steps(self.token))
        finally:
            self.is_held = False


# A strategy yields lists of statements, and receives the result of the last one in each list.
# It yields None while it waits for the lock, and returns whether it sold an item.

def for_update(begin, _lock):
    [[sold]] = yield [*begin, READ + " FOR UPDATE"]
    yield [WRITE.format(sold + 1)]
    yield ["COMMIT"]
    return True


def optimistic_version(_begin, _lock):
    [[sold, version]] = yield ["SELECT sold, version FROM plain_stock WHERE id = 1"]
    return (yield [WRITE.format(f"{sold + 1}, version = version + 1")
                   + f" AND version = {version}"])


def optimistic_update_time(_begin, _lock):
    [[sold, changed]] = yield ["SELECT sold, changed FROM plain_stock WHERE id = 1"]
    return (yield [WRITE.format(f"{sold + 1}, changed = CURRENT_TIMESTAMP(6)")
                   + f" AND changed = '{changed}'"])


def atomic_update(_begin, _lock):
    return (yield [WRITE.format("sold + 1")])


def no_lock(_begin, _lock):
    [[sold]] = yield [READ]
    yield [WRITE.format(sold + 1)]
    return True


def read_and_write(begin, condition=""):
    [[sold]] = yield [*begin, READ]
    return (yield [WRITE.format(sold + 1) + condition])


def locked(begin, lock):
    def steps(_token):
        yield from read_and_write(begin)
        yield ["COMMIT"]
        return True
    return lock.around(steps)


def early_release(begin, lock):
    yield from lock.around(lambda _token: read_and_write(begin))
    yield ["COMMIT"]
    return True


def fenced(begin, lock):
    def steps(token):
        claim = f"UPDATE plain_stock SET token = {token} WHERE id = 1 AND token < {token}"
        has_claimed = yield [*begin, claim]
        yield ["COMMIT"]
        if not has_claimed:
            return False
        has_sold = yield from read_and_write(begin, f" AND token = {token}")
        yield ["COMMIT"]
        return has_sold
    return lock.around(steps)


class Client:
    """Runs a strategy one step at a time. A step that waits in the server stays pending."""

    def __init__(self, name, connection, steps, server, threads):
        self.tag = f"/* client {name} */"
        self.connection, self.steps, self.server, self.threads = connection, steps, server, threads
        self.statements = self.pending = None
        self.has_ended = self.has_sold = False
        self.errors = set()

    def run(self, steps=MOST_STEPS):
        """Returns whether it completed that many steps."""
        return all(self._step() for _ in range(steps))

    def _step(self):
        if not self.has_ended and not self.statements:
            self.statements = next(self.steps)
        if self.has_ended or not self.statements:
            return False
        self.pending = self.pending or self.threads.submit(self._execute)
        while not wait([self.pending], timeout=0.002).done:
            if self.server.is_waiting(self.tag):
                return False
        pending, self.pending = self.pending, None
        try:
            self.statements = self.steps.send(pending.result())
        except StopIteration as end:
            self.has_ended, self.has_sold = True, bool(end.value)
        except (pymysql.Error, psycopg2.Error) as error:
            self.errors.add(str(error.args[0] if self.connection.is_mysql else error.pgcode))
            self.has_ended = True
            self.connection.execute("ROLLBACK")
            self.steps.close()
        self.server.replicate()
        return True

    def _execute(self):
        return [self.connection.execute(f"{text} {self.tag}") for text in self.statements][-1]


def one_after_another(first_steps, second_steps, interference=contextlib.nullcontext):
    def schedule(first, second):
        with interference():
            first.run(first_steps)
            second.run(second_steps)
    return schedule


def schedules(server, strategy):
    """The ways to start two clients. Afterwards, they take turns to run as far as they can."""
    counts = range(1, (MOST_STEPS if strategy is fenced else 3) + 1)
    for first, second in itertools.product(counts, counts):
        yield one_after_another(first, second)
    if server.has_several_writers:
        for first in counts:
            yield one_after_another(first, 1, server.lagging)
    else:
        # Both clients queue behind a third one, so that even single statements overlap.
        yield one_after_another(MOST_STEPS, MOST_STEPS, lambda: server.locking(READ))


def predict(server, strategy, isolation=None, lease_expires=False):
    """Everything that happens in at least one schedule. See sql_configurations.Server."""
    outcome = Outcome()
    with (ThreadPoolExecutor(2) as threads, server.connect(0) as one, server.connect(1) as other):
        one.execute("CREATE TABLE IF NOT EXISTS plain_stock (id INT PRIMARY KEY, sold INT, "
                    "version INT, token INT, changed TIMESTAMP(6))")
        for schedule in schedules(server, strategy):
            one.execute("DELETE FROM plain_stock")
            one.execute("INSERT INTO plain_stock VALUES (1, 0, 0, 0, '2020-01-01')")
            server.replicate()
            lock = Lock(lease_expires)
            clients = [Client(name, link, strategy(link.begin(isolation), lock), server, threads)
                       for name, link in enumerate((one, other))]
            schedule(*clients)
            deadline = time.monotonic() + 120
            while not all(client.has_ended for client in clients):
                assert time.monotonic() < deadline, "the plain clients are stuck"
                for client in clients:
                    client.run()
            [[sold]] = one.execute(READ)
            sales = sum(client.has_sold for client in clients)
            assert sold <= sales, "the row has a sale that no client made"
            outcome.add(Outcome(sold < sales, clients[0].errors | clients[1].errors))
    return outcome
