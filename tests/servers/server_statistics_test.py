"""lockmark interprets the settings and statistics of real servers as the servers mean them."""
import json
import signal
import socket
import subprocess
import sys
import time
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1] / "support"))
from administration import free_port, redis, sql, zookeeper_mode
from postgres_proxies import pgbouncer
from support import Case, Servers, main, wait_for

SHORT = ["--set", "stop.duration=200ms"]


def mntr(port):
    with socket.create_connection(("127.0.0.1", port)) as server:
        server.sendall(b"mntr")
        return dict(line.split("\t") for line in server.makefile().read().splitlines())


def work_of(run):
    return {work["name"]: work for work in run["server"]["work"]}


class Quick(Case):
    def measure(self, servers, *options):
        done, runs = self.run_unstalled("small.yaml", "--on", servers.url, *options)
        self.assertEqual(len(runs), 1, done.text)
        return runs[0]

    def durability(self, servers, *options):
        return self.measure(servers, *SHORT, *options)["provenance"]["server"]["server.durability"]

    def measure_during(self, url, action):
        """Calls `action` once the load has started, and then stops the run."""
        # On a busy machine, the action can stall the server for longer than a run waits by default.
        process = self.start("run", "small.yaml", "--on", url, "--set", "stop.duration=2m",
                             "--set", "give_up_after=2m", "--out", "out")
        self.assertTrue(any("measuring" in line for line in process.stderr))
        action()
        process.send_signal(signal.SIGINT)
        self.assertIn("interrupted before the measurement was complete", self.finish(process).text)
        [run] = self.runs("out")
        return run

    def test_mariadb_durability(self):
        with Servers("mysql?log_bin=bin") as servers:
            [name] = servers.ports
            for settings, expected in (
                    ("sync_binlog=0", "each commit (redo log only)"),
                    ("innodb_flush_log_at_trx_commit=3", "each commit"),
                    ("innodb_flush_log_at_trx_commit=2, GLOBAL innodb_flush_log_at_timeout=30",
                     "all but 30 s"),
                    ("sync_binlog=1", "all but 30 s (binary log synced)")):
                sql(servers, name, "SET GLOBAL " + settings)
                self.assertEqual(self.durability(servers, "--lock", "mysql/for_update"), expected)

    def test_a_commit_that_syncs_only_the_binary_log_is_marked(self):
        done = self.call("table", "--on", "local:mysql?log_bin=bin&sync_binlog=1"
                         "&innodb_flush_log_at_trx_commit=2", "--locks", "mysql/unique_key",
                         "--scenarios", "one_client", "--repeat", "1", "--out", "out")
        [row] = json.loads((self.path / "out/table.json").read_text())
        self.assertIs(row["syncs_to_disk"], True, done.text)

    def test_galera_commits_are_sampled(self):
        with Servers("mysql-galera") as servers:
            run = self.measure(servers, "--lock", "mysql/unique_key", "--set", "stop.duration=3s",
                               "--set", "load.clients=32", "--set", "load.think=0s",
                               "--set", "keys=uniform(1000)", "--set", "hold=0s")
            self.assertIn("the commit (its log sync and any replication)", work_of(run))

    def test_etcd_durability_without_a_sync(self):
        with Servers("etcd?unsafe-no-fsync=true") as servers:
            self.assertEqual(self.durability(servers), "as the kernel writes")

    def test_postgres_durability_follows_the_wal_writer(self):
        with Servers("postgres?synchronous_commit=off&wal_writer_delay=2s") as servers:
            self.assertEqual(self.durability(servers), "all but 6 s")

    def test_postgres_statistics_are_complete_or_left_out(self):
        def assert_complete(run):
            cost = run["cost_per_acquire"]
            self.assertEqual(cost["server"]["rows_deleted"], cost["grants"])
            self.assertEqual(run["server"]["items_per_grant"], 1)

        # Without pruning, each release leaves one dead row.
        job = ("--lock", "postgres/unique_key", "--keys", "own", "--set", "probe=false")
        with Servers("postgres?autovacuum=off") as servers:
            snapshot = self.enterContext(subprocess.Popen(
                ["psql", "-XAtq", servers.url], stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                text=True))
            self.addCleanup(snapshot.kill)
            print("BEGIN; SELECT txid_current();", file=snapshot.stdin, flush=True)
            snapshot.stdout.readline()
            assert_complete(self.measure(servers, *SHORT, *job))

            process = self.start("run", "small.yaml", "--on", servers.url, *job,
                                 "--set", "stop.duration=2m", "--out", "interrupted")
            self.assertTrue(any("measuring" in line for line in process.stderr))
            process.send_signal(signal.SIGINT)
            self.finish(process)
            cost = self.runs("interrupted")[0]["cost_per_acquire"]
            self.assertEqual(cost["server"]["rows_deleted"], cost["grants"])

            with pgbouncer(servers.url, "127.0.0.1", servers.port, "transaction", 20) as url:
                _, [run] = self.run_unstalled("small.yaml", "--on", url, *SHORT, *job)
            self.assertEqual(list(run["cost_per_acquire"]["server"]), ["wal_bytes"])
            self.assertIsNone(run["server"]["items_per_grant"])
            self.assertNotIn("connections", str(run["resources"]))

    def test_redis_durability_with_syncs_that_pause(self):
        with Servers("redis?appendonly=yes&appendfsync=always") as servers:
            redis(servers.port, "config", "set", "no-appendfsync-on-rewrite", "yes")
            self.assertEqual(self.durability(servers), "each change (except while saving)")

    def test_zookeeper_durability_without_a_sync(self):
        with Servers("zookeeper?forceSync=no") as servers:
            self.assertEqual(self.durability(servers), "as the kernel writes")

    def test_zookeeper_reports_the_timeout_of_the_runs_sessions(self):
        with Servers("zookeeper?minSessionTimeout=1400&maxSessionTimeout=14000") as servers:
            for asked, granted in (("30s", "14000"), ("1s", "1400"), ("5s", "5000")):
                run = self.measure(servers, *SHORT, "--set", f"session_timeout={asked}")
                self.assertEqual(run["provenance"]["server"]["zookeeper.grantedSessionTimeout"],
                                 granted)

    def test_the_commands_of_a_redis_lock_are_its_own(self):
        with Servers("redis") as servers:
            for lock in ("redisson_fair", "redisson_read", "redisson_fenced", "getset"):
                run = self.measure(servers, *SHORT, "--lock", "redis/" + lock, "--wait", "2ms")
                others = [name for name, work in work_of(run).items()
                          if work["kind"] == "other_clients"]
                self.assertEqual(others, [], lock)

    def test_redis_expiry_cycles_follow_hz(self):
        with Servers("redis?hz=100") as servers:
            def expire_keys():
                redis(servers.port, "eval",
                      "for i = 1, 100000 do redis.call('set', 's' .. i, 1, 'px', 1) end", 0)
                wait_for(lambda: int(redis(servers.port, "dbsize")) < 1000, "the keys to expire")

            run = self.measure_during(servers.url, expire_keys)
            cycles = work_of(run)["the removal of expired keys"]
            self.assertTrue(1e6 <= cycles["total_ns"] / cycles["events"] <= 2.5e6, cycles)

    def test_redis_expiry_cycles_overrun_their_limit_with_large_keys(self):
        with Servers("redis?hz=100") as servers:
            redis(servers.port, "eval", "for i = 1, 640 do for j = 1, 5000 do "
                  "redis.call('sadd', 's' .. i, 'm' .. j) end end", 0)

            def expire_keys():
                redis(servers.port, "eval",
                      "for i = 1, 640 do redis.call('pexpire', 's' .. i, 20) end", 0)
                wait_for(lambda: int(redis(servers.port, "dbsize")) < 10, "the keys to expire")

            cycles = work_of(self.measure_during(servers.url, expire_keys))[
                "the removal of expired keys"]
            stats = dict(line.split(":") for line in redis(servers.port, "info", "stats").split()
                         if ":" in line)
            self.assertGreater(cycles["total_ns"],
                               0.75e6 * int(stats["expire_cycle_cpu_milliseconds"]), cycles)

    def test_a_pause_of_the_jvm_is_one_event(self):
        port = free_port()
        (self.path / "zoo.cfg").write_text(
            f"dataDir={self.path}/data\nclientPort={port}\nclientPortAddress=127.0.0.1\n"
            "admin.enableServer=false\n4lw.commands.whitelist=*\njvm.pause.monitor=true\n")
        server = self.enterContext(subprocess.Popen(
            ["java", "-Xmx256m", "-cp", "/usr/share/java/zookeeper.jar",
             "org.apache.zookeeper.server.ZooKeeperServerMain", self.path / "zoo.cfg"],
            stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL))
        self.addCleanup(server.kill)
        wait_for(lambda: zookeeper_mode(port), "ZooKeeper to start")

        def pause():
            server.send_signal(signal.SIGSTOP)
            time.sleep(1.5)
            server.send_signal(signal.SIGCONT)
            wait_for(lambda: int(mntr(port)["zk_max_jvm_pause_time_ms"]) >= 900,
                     "the monitor to record the pause")

        run = self.measure_during(f"zookeeper://127.0.0.1:{port}", pause)
        pauses = work_of(run)["a pause of the JVM"]
        # A busy machine can add a pause in the reading before or after this one.
        self.assertLessEqual(pauses["events"], 2)
        self.assertGreaterEqual(pauses["total_ns"], 9e8)


if __name__ == "__main__":
    main()
