"""A pooler's next client gets no setting of lockmark's, even if the pooler resets nothing."""
import sys
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1] / "support"))
from administration import output_of, sql
from postgres_proxies import pgbouncer, pgpool
from support import Case, Servers, main

# Defaults that lockmark's sessions override.
SERVER = "?statement_timeout=30s&idle_in_transaction_session_timeout=30s"
SESSION_STATE = (
    "/*NO LOAD BALANCE*/ SELECT pg_backend_pid(), concat_ws(',', "
    "(SELECT string_agg(name || '=' || setting, ',') FROM pg_settings "
    "WHERE source = 'session' AND name <> 'application_name'), "
    "(SELECT string_agg(name, ',') FROM pg_prepared_statements))")
# The last two guard rows on the same target.
LOCKS = ("atomic_update", "optimistic_version", "for_update", "advisory_xact", "lease_row")
NO_PGPOOL_RESET = "reset_query_list = 'ABORT'"
PGPOOL_CHILDREN = 24


class Poolers(Case):
    def run_stock(self, url, lock, *options):
        return self.call("run", "stock", "--on", url, "--lock", f"postgres/{lock}",
                         "--clients", "2", "--wait", "20ms", "--duration", "200ms",
                         "--set", "warmup=0s", "--set", "floor=0s", "--set", "stop.samples=20",
                         "--set", "command_timeout=20s", *options)

    def next_clients(self, url, locks, count):
        """Runs each lock, and returns the server processes that later clients got."""
        served_by = set()
        for lock in locks:
            with self.subTest(lock):
                done = self.run_stock(url, lock)
                self.assertNotEqual(done.returncode, 2, done.text)
                for _ in range(count):
                    pid, state = output_of("psql", "-XAtq", url, "-c", SESSION_STATE).split("|")
                    self.assertEqual(state, "")
                    served_by.add(pid)
        return served_by


class Quick(Poolers):
    def test_pgbouncer(self):
        size = 16
        for mode, locks in (("session", ("for_update",)), ("transaction", LOCKS),
                            ("statement", ("atomic_update",))):
            with (self.subTest(mode), Servers("postgres" + SERVER) as servers,
                  pgbouncer(servers.url, "127.0.0.1", servers.port, mode, size,
                            "server_reset_query =\nserver_round_robin = 1") as url):
                served_by = self.next_clients(url, locks, size)
                pooled = sql(servers, "postgres",
                             "SELECT pid FROM pg_stat_activity WHERE usename = 'lockmark'").split()
                self.assertLessEqual(set(pooled), served_by)


class Extended(Poolers):
    def test_pgpool_with_a_standby(self):
        with (Servers("postgres-replicated" + SERVER) as servers,
              pgpool(servers, more=NO_PGPOOL_RESET) as url):
            self.next_clients(url, ("atomic_update", "for_update"), PGPOOL_CHILDREN)

    def test_pgpool_without_a_standby(self):
        """It looks like a direct connection, but lends a session only to the same application."""
        with Servers("postgres" + SERVER) as servers, pgpool(servers, more=NO_PGPOOL_RESET) as url:
            self.next_clients(url, ("atomic_update",), PGPOOL_CHILDREN)
            # Later runs get the sessions of earlier ones, with their prepared statements.
            self.next_clients(url, ("for_update",) * 8, 1)

    def test_pgpool_with_native_replication(self):
        with (Servers("postgres") as servers,
              pgpool(servers, more="backend_clustering_mode = 'native_replication'") as url):
            for lock in LOCKS:
                done = self.run_stock(url, lock, "--out", lock)
                [run] = self.runs(lock)
                self.assertGreater(run["writes"]["stored_updates"], 0, done.text)
                self.assertEqual(run["writes"]["lost_updates"], 0, done.text)

    def test_pgpool_in_raw_mode_is_refused(self):
        with (Servers("postgres") as servers,
              pgpool(servers, more="backend_clustering_mode = 'raw'") as url):
            for lock in LOCKS:
                done = self.run_stock(url, lock)
                self.assertEqual(done.returncode, 2, done.text)
                self.assertIn("backend_clustering_mode other than raw", done.text)
            self.assertEqual(sql(servers, "postgres", "SELECT relname FROM pg_class "
                                 "WHERE relname LIKE 'lockmark%'"), "")

    def test_a_run_does_not_inherit_the_settings_of_an_earlier_one_from_pgpool(self):
        def run(out, *options):
            self.run_stock(url, "atomic_update", "--out", out, *options)
            return self.runs(out)[0]

        with Servers("postgres") as servers, pgpool(servers, more=NO_PGPOOL_RESET) as url:
            for n in range(6):
                run(f"strict{n}", "--set", "resource.isolation=serializable",
                    "--set", "options.synchronous_commit=off")
                plain = run(f"plain{n}")
                self.assertEqual(plain["writes"]["server"]["session.isolation"], "read_committed")
                self.assertEqual(plain["writes"]["server"]["server.durability"], "each commit")
                self.assertEqual(plain["writes"]["conflicts"], [])
                self.assertNotIn("rows_updated", plain["cost_per_acquire"]["server"])


if __name__ == "__main__":
    main()
