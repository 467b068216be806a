"""The server's settings apply to a run, its overrides are recorded, and a loss has a cause."""
import os
import re
import signal
import sys
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1] / "support"))
from administration import folder_of, sql
from postgres_proxies import pgbouncer
from support import ROOT, Case, Servers, main, wait_for, with_query

SHORT = ("--duration", "1s", "--set", "warmup=0s", "--set", "floor=0s")
EARLY_RELEASE = ("resource.write=early_release", "hold=0s")


def settings(*pairs):
    return [word for pair in pairs for word in ("--set", pair)]


def declared_overrides(backend):
    page = (ROOT / f"docs/reference/{backend}.md").read_text()
    table = page.split(f"overrides-{backend} -->")[1].split("<!-- end -->")[0]
    return set(re.findall(r"`(\w+)`", " ".join(re.findall(r"^\|([^|]*)", table, re.MULTILINE))))


class Settings(Case):
    def stock(self, url, lock, *pairs):
        done, runs = self.run_unstalled("stock", "--on", url, "--lock", lock, *SHORT,
                                         *settings(*pairs))
        self.assertEqual(len(runs), 1, done.text)
        return dict(runs[0], text=done.text)

    def guard(self, url, *pairs):
        return self.stock("local:redis", "redis/redisson", f"resource.target={url}", *pairs)

    def assert_protected(self, run, protection, words):
        self.assertEqual(run["writes"]["lost_updates"], 0, run["text"])
        self.assertEqual((run["writes"]["protection"] or {}).get("id"), protection, run["text"])
        self.assertIn(words, run["text"])

    def assert_lost(self, run, cause, words):
        self.assertEqual(run["writes"]["causes"], [cause], run["text"])
        self.assertIn(words, run["text"])
        self.assertIn(words, run["conclusion"]["headline"])

    def lose_commits_in_a_failover(self, servers, lock, names, cut_off, promote):
        primary, replica = names
        process = self.start("run", "stock", "--on", servers.url, "--lock", lock, "--out", "out",
                             "--duration", "10m", "--clients", "1",
                             *settings("warmup=0s", "floor=0s", "give_up_after=5m"))
        self.assertTrue(any("measuring" in line for line in process.stderr), "no load")
        table = ("lockmark." + sql(servers, primary, "SHOW TABLES FROM lockmark")
                 if lock.startswith("mysql") else
                 sql(servers, primary, "SELECT relname FROM pg_stat_user_tables"))

        def commits(name):
            try:
                return int(sql(servers, name, f"SELECT commits FROM {table}") or 0)
            except AssertionError:  # the table has not arrived
                return 0

        wait_for(lambda: commits(replica), "a replicated commit")
        for statement in cut_off:
            sql(servers, replica, statement)
        wait_for(lambda: commits(primary) > commits(replica) + 100, "commits that it lacks")
        os.kill(servers.pids[primary], signal.SIGKILL)
        before = commits(replica)
        sql(servers, replica, promote)
        wait_for(lambda: commits(replica) > before + 5, "the failover")
        process.send_signal(signal.SIGINT)
        done = self.finish(process)
        [run] = self.runs("out")
        self.assert_lost(dict(run, text=done.text), "failover", "because a failover")


class Quick(Settings):
    def test_a_serializable_postgres_rejects_a_stale_update_unless_the_job_lowers_the_level(self):
        servers = self.enterContext(Servers("postgres"))
        sql(servers, "postgres",
            "ALTER ROLE lockmark SET default_transaction_isolation = serializable; "
            "ALTER DATABASE lockmark SET idle_in_transaction_session_timeout = '9s'")
        run = self.guard(servers.url, *EARLY_RELEASE, "resource.control=true")
        self.assert_protected(run, "protected_by_server", "error 40001")
        self.assertIn("error 40001", str(run["conclusion"]))
        self.assertEqual(
            {name: value for name, value in run["writes"]["server"].items() if "override" in name},
            {"override.idle_in_transaction_session_timeout": "0 (server: 9000ms)",
             "override.statement_timeout": "set from the job's wait (server: 0)"})
        self.assertEqual(run["writes"]["server"]["server.idle_in_transaction_session_timeout"],
                         "9000")
        self.assertIn("separate transactions",
                      str(self.stock(servers.url, "postgres/advisory_xact")["provenance"]))
        with pgbouncer(servers.url, "127.0.0.1", servers.port, "transaction", 40) as pooled:
            for url in (servers.url, pooled):
                run = self.guard(url, *EARLY_RELEASE, "resource.isolation=read_committed")
                self.assert_lost(run, "early_release", "released before the commit")
                self.assertEqual(run["writes"]["server"]["override.default_transaction_isolation"],
                                 "read committed (server: serializable)")

    def test_overrides_are_compared_with_what_a_poolers_other_clients_get(self):
        servers = self.enterContext(Servers("postgres"))
        hosts = "127.0.0.1 connect_query='SET synchronous_commit = off'"
        with pgbouncer(servers.url, hosts, servers.port, "transaction", 40) as url:
            for chosen, recorded in (("server", None), ("on", "on (server: off)")):
                run = self.stock(url, "postgres/atomic_update",
                                 f"options.synchronous_commit={chosen}")
                self.assertEqual(run["writes"]["server"].get("override.synchronous_commit"),
                                 recorded)

    def test_an_early_release_or_a_control_always_says_why_it_lost_updates_or_not(self):
        url = self.enterContext(Servers("postgres")).url
        run = self.guard(url, *EARLY_RELEASE, "load.instances=1", "connections=pool(1)")
        self.assert_protected(run, "protected_by_pool", "one pooled connection")
        run = self.guard(url, *EARLY_RELEASE, "keys=own")
        self.assertIn("may not reveal a loss", str(run["conclusion"]))
        run = self.guard(url, *EARLY_RELEASE, "keys=own", "resource.isolation=serializable")
        self.assertIn("may not reveal a loss", str(run["conclusion"]))
        self.assertEqual(self.stock(url, "postgres/no_lock")["writes"]["causes"], ["no_lock"])

    def test_mariadb_protects_an_early_release_as_configured(self):
        servers = self.enterContext(Servers("mysql?innodb_snapshot_isolation=ON"))
        self.assert_protected(self.guard(servers.url, *EARLY_RELEASE),
                              "protected_by_server", "error 1020")
        run = self.guard(servers.url, *EARLY_RELEASE, "resource.isolation=read_committed")
        self.assert_lost(run, "early_release", "released before the commit")
        sql(servers, "mariadb", "SET GLOBAL innodb_snapshot_isolation = OFF")
        for level, protection in (("SERIALIZABLE", "waiting"), ("READ-UNCOMMITTED", "dirty")):
            sql(servers, "mariadb", f"SET GLOBAL tx_isolation = '{level}'")
            self.assert_protected(self.guard(servers.url, *EARLY_RELEASE),
                                  f"protected_by_{protection}_reads",
                                  level.lower().replace("-", " "))

    def test_two_isolation_levels_for_one_transaction_are_refused(self):
        done = self.call("run", "stock", "--on", "mysql://u@127.0.0.1:1/d", "--lock",
                         "mysql/for_update", *settings("resource.isolation=serializable",
                                                       "options.isolation=read_committed"))
        self.assertEqual(done.returncode, 2)
        self.assertIn("contradicts options.isolation", done.text)

    def test_mariadb_sessions_set_only_declared_variables_and_record_the_differences(self):
        servers = self.enterContext(Servers("mysql?wait_timeout=600&general_log=1&log_output=TABLE"))
        sql(servers, "mariadb", "SET GLOBAL init_connect = 'SET sql_select_limit = 0'")
        for lock in ("for_update", "atomic_update", "get_lock"):
            facts = self.stock(servers.url, f"mysql/{lock}", "resource.isolation=read_committed",
                               "load.think=50ms")["writes"]["server"]
            self.assertEqual(facts["override.wait_timeout"], "28800 (server: 600)")
            self.assertIn("(server: 0)", facts["override.sql_select_limit"])
            self.assertEqual(facts["session.isolation"], "read_committed")
            self.assertNotIn("override.sql_safe_updates", facts)
        statements = sql(servers, "mariadb", "SELECT DISTINCT argument FROM mysql.general_log WHERE "
                         "user_host LIKE '%lockmark%' AND argument RLIKE '^(/[*]M! )?SET '")
        assigned = set(re.findall(r"(?:SESSION|STATEMENT|,) (\w+)=", statements))
        self.assertIn("autocommit", assigned)
        self.assertLessEqual(assigned, declared_overrides("mysql"))

    def test_postgres_sessions_set_only_declared_settings(self):
        servers = self.enterContext(Servers("postgres?log_statement=all&log_min_messages=log"))
        for lock in ("for_update", "atomic_update", "advisory", "lease_row"):
            self.stock(servers.url, f"postgres/{lock}", "load.think=50ms")
        log = folder_of(servers, "postgres.log").read_text()
        assigned = set(re.findall(r"(?:: |; ?)SET (?:LOCAL )?(\w+) = ", log))
        self.assertIn("lock_timeout", assigned)
        self.assertLessEqual(assigned, declared_overrides("postgres"))

    def test_galera_keeps_its_causal_reads_and_a_stale_read_is_named(self):
        servers = self.enterContext(Servers("mysql-galera?wsrep_sync_wait=1"))
        url = with_query(servers.url, "writers=all")
        run = self.guard(url, "resource.write=locked", "hold=0s")
        self.assertEqual(run["writes"]["lost_updates"], 0, run["text"])
        run = self.stock(url, "mysql/for_update", "probe=false")
        self.assertEqual(run["verdict"]["errors"]["texts"], [])
        self.assertIn("error 1213", run["writes"]["conflicts"][0]["text"])
        for name in servers.ports:
            sql(servers, name, "SET GLOBAL wsrep_sync_wait = 0")
        # A node applies a commit within microseconds, so only some reads are too early.
        runs = []
        wait_for(lambda: runs.append(self.guard(url, "resource.write=locked", "hold=0s"))
                 or runs[-1]["writes"]["lost_updates"], "a stale read")
        self.assert_lost(runs[-1], "stale_read", "read was stale")

    def test_a_holder_that_outlives_its_lease_is_named(self):
        run = self.stock("local:redis", "redis/lua", "resource.target=local:postgres",
                         "resource.write=locked", "lease=20ms", "hold=50ms")
        self.assert_lost(run, "ended_lease", "lease, session or time limit ended")

    def test_a_careful_holder_whose_commit_outlasts_its_lease_is_a_second_holder(self):
        run = self.stock("local:redis", "redis/lua", "resource.write=locked", "holder=careful",
                         "resource.target=local:postgres", "lease=300ms", "rtt=100ms",
                         "retry=spin")
        self.assertGreater(run["safety"]["certain_violations"], 0, run["text"])

    def test_postgres_counts_are_complete(self):
        servers = self.enterContext(Servers("postgres?deadlock_timeout=20ms"))
        done, [run] = self.run_unstalled("transfer", "--on", servers.url, "--lock",
                                         "postgres/for_update", "--keys", "uniform(4)",
                                         "--set", "load.burst=64", "--wait", "60s")
        wait_for(lambda: not sql(servers, "postgres", "SELECT 1 FROM pg_stat_activity "
                                 "WHERE usename = 'lockmark'"), "the sessions' end")
        counted = int(sql(servers, "postgres", "SELECT sum(deadlocks) FROM pg_stat_database"))
        self.assertGreater(counted, 0)
        # A burst has no attempts outside the measurement.
        self.assertEqual(run["deadlocks"]["aborted_attempts"], counted, done.text)
        self.assertEqual(run["cost_per_acquire"]["server"]["deadlocks"], counted)

    def test_doctor_warns_of_writes_that_a_statement_log_refuses(self):
        servers = self.enterContext(Servers("mysql?log_bin=ON&binlog_format=STATEMENT"))
        for level, is_refused in (("read_committed", True), ("server", False)):
            done = self.call("doctor", servers.url, "--job", "stock",
                             *settings(f"resource.isolation={level}"))
            self.assertEqual("error 1665" in done.text, is_refused, done.text)

    def test_a_table_says_what_protected_its_control(self):
        done = self.call("table", "--scenarios", "stock", "--locks", "redis/lua", "--on",
                         "local:redis", "--repeats", "1", "--format", "md", *SHORT, *settings(
                             *EARLY_RELEASE, "resource.control=true",
                             "resource.isolation=serializable"))
        self.assertRegex(done.text, "For redis/lua.* read waits for the commit")

    def test_a_failover_that_loses_commits_is_named(self):
        with Servers("mysql-replicated?rpl_semi_sync_master_enabled=0") as servers:
            self.lose_commits_in_a_failover(
                servers, "mysql/atomic_update", ("mariadb-1", "mariadb-2"), ["STOP SLAVE"],
                "RESET SLAVE ALL; SET GLOBAL read_only = 0")


class Extended(Settings):
    def test_a_promoted_standby_that_lacks_commits_is_named(self):
        with Servers("postgres-replicated?synchronous_commit=local") as servers:
            self.lose_commits_in_a_failover(
                servers, "postgres/atomic_update", list(servers.ports)[:2],
                ["ALTER SYSTEM SET primary_conninfo = ''", "SELECT pg_reload_conf()"],
                "SELECT pg_promote()")


if __name__ == "__main__":
    main()
