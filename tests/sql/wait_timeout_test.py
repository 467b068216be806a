"""A wait timeout ends the wait for a lock, but no commit, wait for a replica or rollback."""
import contextlib
import os
import re
import signal
import sys
import time
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1] / "support"))
from administration import folder_of, output_of, sql
from support import ROOT, Case, Servers, main, wait_for

LOGGING_POSTGRES = "postgres?log_min_messages=warning"
PATIENT = ("--set", "warmup=0s", "--set", "floor=0s", "--set", "give_up_after=5m")


class WaitTimeout(Case):
    @contextlib.contextmanager
    def load(self, url, lock, *arguments):
        """Runs `stock` during the block. The dict that it yields then gets run.json and `text`."""
        out = f"run-{len(list(self.path.glob('run-*')))}"
        process = self.start("run", "stock", "--on", url, "--lock", lock, "--out", out,
                             "--duration", "10m", *PATIENT, *arguments)
        self.assertTrue(any("measuring" in line for line in process.stderr), "no load")
        run = {}
        try:
            yield run
        finally:
            process.send_signal(signal.SIGINT)
            done = self.finish(process)
        [document] = self.runs(out)
        run.update(document, text=done.text)

    @staticmethod
    def commits_on(servers, name):
        table = sql(servers, name, "SHOW TABLES FROM lockmark LIKE '%stock'") or sql(
            servers, name, "SHOW TABLES FROM lockmark LIKE '%for_update'")
        return int(table and sql(servers, name, f"SELECT commits FROM lockmark.{table}") or 0)

    def fail_over_during_a_commit(self, lock, *arguments):
        with Servers("mysql-replicated?rpl_semi_sync_master_timeout=3600000") as servers:
            with self.load(servers.url, lock, *arguments) as run:
                wait_for(lambda: self.commits_on(servers, "mariadb-2") > 0, "a commit")
                # The replica that is promoted must be the one that acknowledged the last commit.
                sql(servers, "mariadb-3", "STOP SLAVE IO_THREAD")
                position = sql(servers, "mariadb-1", "SELECT @@gtid_binlog_pos")
                sql(servers, "mariadb-2",
                    f"SELECT MASTER_GTID_WAIT('{position}'); STOP SLAVE IO_THREAD")
                wait_for(lambda: sql(
                    servers, "mariadb-1", "SELECT 1 FROM information_schema.PROCESSLIST "
                    "WHERE STATE LIKE 'Waiting for semi-sync%' AND TIME >= 2"), "a long commit")
                os.kill(servers.pids["mariadb-1"], signal.SIGKILL)
                wait_for(lambda: sql(
                    servers, "mariadb-2", "SELECT 1 FROM information_schema.PROCESSLIST "
                    "WHERE STATE LIKE 'Slave has read all%'"), "the relay log")
                sql(servers, "mariadb-2", "STOP SLAVE; RESET SLAVE ALL")
                before = self.commits_on(servers, "mariadb-2")
                sql(servers, "mariadb-2", "SET GLOBAL read_only = 0")
                wait_for(lambda: self.commits_on(servers, "mariadb-2") > before, "the failover")
            self.assertEqual(run["writes"]["lost_updates"], 0, run["text"])
            self.assertGreater(run["writes"]["doubtful_updates"], 0, run["text"])

    def time_out_behind_a_locked_row(self, topology, name):
        with Servers(topology) as servers:
            with self.load(servers.url, "mysql/atomic_update", "--wait", "200ms",
                           "--set", "command_timeout=60s") as run:
                table = sql(servers, name, "SHOW TABLES FROM lockmark")
                sql(servers, name, f"BEGIN; SELECT 1 FROM lockmark.{table} FOR UPDATE; DO SLEEP(4)")
            self.assertGreater(run["counts"]["refused_deadline"], 0, run["text"])
            self.assertEqual(run["verdict"]["errors"]["total"], 0, run["text"])
            self.assertEqual(run["writes"]["stored_updates"], run["writes"]["acknowledged_updates"])
            self.assertIn("in whole seconds", run["text"])


class Quick(WaitTimeout):
    def test_an_atomic_update_waits_for_its_semi_synchronous_replica(self):
        self.fail_over_during_a_commit("mysql/atomic_update", "--wait", "200ms")

    def test_an_atomic_update_times_out_behind_a_locked_row(self):
        self.time_out_behind_a_locked_row("mysql", "mariadb")

    def test_a_commit_waits_for_its_synchronous_standby(self):
        servers = self.enterContext(Servers(LOGGING_POSTGRES))

        def require_standby(names):
            sql(servers, "postgres", f"ALTER SYSTEM SET synchronous_standby_names = '{names}'")
            sql(servers, "postgres", "SELECT pg_reload_conf()")

        for lock in ("postgres/atomic_update", "postgres/for_update"):
            with self.subTest(lock), self.load(servers.url, lock, "--wait", "5ms"):
                require_standby("absent")
                try:
                    wait_for(lambda: sql(
                        servers, "postgres", "SELECT 1 FROM pg_stat_activity WHERE wait_event = "
                        "'SyncRep' AND now() - query_start > '500 ms'"), "a long commit")
                finally:
                    require_standby("")
        log = folder_of(servers, "postgres.log").read_text()
        self.assertNotIn("canceling wait for synchronous replication", log)

    def test_a_busy_postgres_cancels_only_acquires(self):
        servers = self.enterContext(Servers(LOGGING_POSTGRES))
        for write in ("locked", "none"):
            with self.subTest(write):
                with self.load(servers.url, "postgres/for_update", "--wait", "1ms", "--hold", "0s",
                               "--set", "load.think=0s", "--set", "command_timeout=60s",
                               "--set", f"resource.write={write}") as run:
                    self.stall_repeatedly(sql(
                        servers, "postgres", "SELECT pid FROM pg_stat_activity "
                        "WHERE application_name LIKE 'lockmark %'").split())
                self.assertGreater(run["counts"]["refused_deadline"], 0)
                self.assertEqual(run["verdict"]["errors"]["texts"], [])
        log = folder_of(servers, "postgres.log").read_text()
        canceled = set(re.findall(r"STATEMENT: +(\w+)", log))
        self.assertIn("SELECT", canceled)
        # The cleanup's DROP TABLE has a lock timeout of its own.
        self.assertLessEqual(canceled, {"SELECT", "SET", "DROP"})

    @staticmethod
    def stall_repeatedly(pids):
        """Pauses the server's processes at arbitrary points, as a busy machine does."""
        for _ in range(400):
            for number in (signal.SIGSTOP, signal.SIGCONT):
                for pid in pids:
                    with contextlib.suppress(ProcessLookupError):
                        os.kill(int(pid), number)
                time.sleep(0.002)


class Extended(WaitTimeout):
    def test_every_other_write_waits_for_its_semi_synchronous_replica(self):
        for lock in ("for_update", "no_lock", "get_lock"):
            with self.subTest(lock):
                # A single client loses no updates, even without a lock.
                self.fail_over_during_a_commit(f"mysql/{lock}", "--wait", "200ms", "--clients", "1")

    def test_an_atomic_update_times_out_on_mysql_itself(self):
        output_of(ROOT / "deploy/conda-mysql")
        self.time_out_behind_a_locked_row("mysql@9.6", "mysql")


if __name__ == "__main__":
    main()
