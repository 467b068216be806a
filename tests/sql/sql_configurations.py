"""Generated configurations of SQL servers, and running servers that can switch between them."""
import contextlib
import itertools
import subprocess
from dataclasses import dataclass

import psycopg2
import pymysql
from administration import folder_of
from plain_client import Connection
from support import ROOT, Servers, wait_for, with_query

MYSQL = "mysql@9.6"


@dataclass(frozen=True)
class Configuration:
    topology: str
    isolation: str
    scope: str = "server"  # or database, role or init_connect
    snapshot_isolation: bool = False
    sync_wait: int = 0
    several_writers: bool = False

    def __str__(self):
        words = [self.topology, f"{self.isolation} ({self.scope})"]
        words += ["innodb_snapshot_isolation"] * self.snapshot_isolation
        words += [f"wsrep_sync_wait={self.sync_wait}"] * (self.topology == "mysql-galera")
        return ", ".join(words + ["writers=all"] * self.several_writers)


def configurations():
    """Single servers get every combination, and the other topologies those that differ most."""
    strict = ("repeatable read", "serializable")
    levels = ("read committed", *strict)
    both = (False, True)
    scopes = ("server", "database", "role")
    yield Configuration("postgres", "read committed")
    for level, scope in itertools.product(strict, scopes):
        yield Configuration("postgres", level, scope)
    for shift, topology in enumerate(("postgres-replicated", "postgres-pgbouncer")):
        for level, scope in zip(levels, scopes[shift:] + scopes[:shift]):
            yield Configuration(topology, level, scope)
    for level, snapshot in itertools.product(("read uncommitted", *levels), both):
        yield Configuration("mysql", level, snapshot_isolation=snapshot)
    yield Configuration("mysql", "serializable", "init_connect")
    for topology, snapshot in itertools.product(("mysql-replicated", "mysql-galera"), both):
        yield Configuration(topology, "repeatable read", snapshot_isolation=snapshot)
    for sync_wait, snapshot in ((0, False), (1, False), (0, True)):
        yield Configuration("mysql-galera", "repeatable read", snapshot_isolation=snapshot,
                            sync_wait=sync_wait, several_writers=True)
    for level in levels:
        yield Configuration(MYSQL, level)


class Server(contextlib.ExitStack):
    """A running topology, with a superuser's connections to observe and disturb its clients."""

    has_several_writers = False

    def __init__(self, topology):
        super().__init__()
        self.topology = topology

    def __enter__(self):
        with contextlib.ExitStack() as stack:
            if self.topology == MYSQL:
                subprocess.run([ROOT / "deploy/conda-mysql"], check=True, stdout=subprocess.DEVNULL)
            self.servers = stack.enter_context(Servers(self.topology))
            self.names = list(self.servers.ports)
            self.admin = stack.enter_context(self.superuser(self.names[0]))
            self.push(stack.pop_all())
        return self

    @property
    def url(self):
        url = self.servers.url
        return with_query(url, "writers=all") if self.has_several_writers else url

    def connect(self, client):
        name = self.names[client if self.has_several_writers else 0]
        return Connection.to(self.servers.url,
                             self.servers.ports.get("pgbouncer", self.servers.ports[name]))

    def replicate(self):
        """Waits until every writable node has applied every commit."""

    @contextlib.contextmanager
    def locking(self, query):
        """Locks the rows of the query without changing them."""
        with self.connect(0) as connection:
            connection.execute("BEGIN")
            connection.execute(query + " FOR UPDATE")
            yield
            connection.execute("ROLLBACK")


class Postgres(Server):
    def superuser(self, name):
        link = psycopg2.connect(host="127.0.0.1", port=self.servers.ports[name], user="postgres",
                                dbname="postgres",
                                passfile=folder_of(self.servers, name) / "logins")
        link.autocommit = True
        return Connection(link)

    def configure(self, configuration):
        setting = "default_transaction_isolation"
        for scope, owner in (("server", "SYSTEM"), ("database", "DATABASE lockmark"),
                             ("role", "ROLE lockmark")):
            change = (f"SET {setting} = '{configuration.isolation}'"
                      if scope == configuration.scope else f"RESET {setting}")
            self.admin.execute(f"ALTER {owner} {change}")
        self.admin.execute("SELECT pg_reload_conf()")
        # A pooler's sessions would keep the earlier settings of the database and the role.
        self.admin.execute("SELECT pg_terminate_backend(pid, 60000) FROM pg_stat_activity "
                           "WHERE usename = 'lockmark'")

        def applies():
            with self.connect(0) as connection:
                return connection.execute(f"SHOW {setting}") == [(configuration.isolation,)]
        wait_for(applies, configuration)

    def is_waiting(self, tag):
        return self.admin.execute(f"SELECT 1 FROM pg_stat_activity WHERE query LIKE '%{tag}' "
                                  "AND pg_blocking_pids(pid) <> '{}'")


class MySql(Server):
    def __enter__(self):
        super().__enter__()
        self.is_galera = self.topology == "mysql-galera"
        self.nodes = [self.admin]
        if self.is_galera:
            self.nodes += [self.enter_context(self.superuser(name)) for name in self.names[1:]]
        self.lagging_node = None
        return self

    def superuser(self, name):
        [socket] = (folder_of(self.servers, name) / "data").glob(f"{name.split('-')[0]}.sock")
        connection = Connection(pymysql.connect(unix_socket=str(socket), user="root",
                                                autocommit=True))
        if self.topology == "mysql-galera":
            connection.execute("SET wsrep_sync_wait = 0")
        return connection

    def configure(self, configuration):
        self.has_several_writers = configuration.several_writers
        self.sync_wait = configuration.sync_wait
        level = f"TRANSACTION ISOLATION LEVEL {configuration.isolation}"
        at_login = configuration.scope == "init_connect"
        default = "TRANSACTION ISOLATION LEVEL REPEATABLE READ" if at_login else level
        init_connect = f"SET SESSION {level}" if at_login else ""
        for node in self.nodes:
            node.execute(f"SET GLOBAL {default}")
            node.execute(f"SET GLOBAL init_connect = '{init_connect}'")
            if self.topology != MYSQL:
                node.execute(
                    f"SET GLOBAL innodb_snapshot_isolation = {configuration.snapshot_isolation}")
            if self.is_galera:
                node.execute(f"SET GLOBAL wsrep_sync_wait = {configuration.sync_wait}")

    def is_waiting(self, tag):
        if self.lagging_node:
            # Galera shows no state for a read that waits for replication.
            states = self.lagging_node.execute(
                f"SELECT state FROM information_schema.processlist WHERE info LIKE '%{tag}'")
            if any(self.sync_wait or state.startswith("Waiting for") for [state] in states):
                return True
        if self.topology == MYSQL:
            return self.admin.execute(
                "SELECT 1 FROM performance_schema.data_lock_waits JOIN performance_schema.threads "
                f"ON thread_id = requesting_thread_id WHERE processlist_info LIKE '%{tag}'")
        # information_schema.innodb_trx is cached, so it may show a wait that has ended.
        reports = (node.execute("SHOW ENGINE INNODB STATUS")[0][2] for node in self.nodes)
        return any("LOCK WAIT" in transaction and tag in transaction
                   for report in reports for transaction in report.split("---TRANSACTION")[1:])

    def replicate(self):
        for node in self.nodes if self.has_several_writers else ():
            if node is not self.lagging_node:
                node.execute("SET STATEMENT wsrep_sync_wait = 1 FOR SELECT 1")

    @contextlib.contextmanager
    def lagging(self):
        """Keeps the second Galera node from applying the others' commits, as a backup does."""
        node = self.nodes[1]
        node.execute("FLUSH TABLES WITH READ LOCK")
        self.lagging_node = node
        try:
            yield
        finally:
            self.lagging_node = None
            node.execute("UNLOCK TABLES")
        self.replicate()


def start(topology):
    return (MySql if topology.startswith("mysql") else Postgres)(topology)
