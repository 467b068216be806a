"""A setting takes effect as given, or lockmark warns and records its effective value."""
import sys
from pathlib import Path
from urllib.parse import quote

sys.path.append(str(Path(__file__).resolve().parents[1] / "support"))
from support import Case, main


class Settings(Case):
    def check(self, topology, applied, changed, *arguments):
        """`changed` maps each name to the given value and the effective one."""
        given = applied | {name: values[0] for name, values in changed.items()}
        query = "&".join(f"{name}={quote(value)}" for name, value in given.items())
        done, runs = self.run_unstalled("small.yaml", "--on", f"local:{topology}?{query}",
                                        *arguments)
        self.assert_passed_or_noisy(done)
        [run] = runs
        provenance = run["provenance"]
        self.assertEqual({name: provenance["server"][f"server.setting.{name}"] for name in given},
                         applied | {name: values[1] for name, values in changed.items()})
        for name in given:
            warning = f"the server setting {name}="
            self.assertEqual(warning in str(provenance["preflight"]), name in changed, name)
            if name in changed:
                self.assertIn(warning, done.text)
        return run


class Quick(Settings):
    def test_redis(self):
        for topology in ("redis", "redis-tls"):
            self.check(topology,
                       {"maxmemory": "1GB", "notify-keyspace-events": "KEA", "save": "900 1",
                        "client-output-buffer-limit": "pubsub 64mb 16mb 90"},
                       {"hz": ("1000", "500"), "appendfsync": ("always", "always (inactive)"),
                        "repl-timeout": ("5", "5 (inactive)")})

    def test_mariadb(self):
        self.check("mysql",
                   {"innodb-buffer-pool-size": "64M", "innodb_deadlock_detect": "1",
                    "transaction_isolation": "read-committed", "long_query_time": "0.5"},
                   {"innodb_lock_wait_timeout": ("1", "100000000"),
                    "sync_binlog": ("1", "1 (inactive)"),
                    "join_buffer_size": ("200001", "199936"),
                    "external_locking": ("0", "0 (unconfirmed)")}, "--lock", "mysql/for_update")

    def test_an_override_can_depend_on_an_option(self):
        run = self.check("mysql", {},
                         {"innodb_lock_wait_timeout": ("7", "the job's wait in whole seconds")},
                         "--lock", "mysql/for_update", "--set", "options.rows=on_demand",
                         "--set", "options.isolation=read_committed")
        self.assertNotIn("100000000", str(run["provenance"]["preflight"]))

    def test_postgres_keeps_its_isolation_level(self):
        run = self.check("postgres",
                         {"default_transaction_isolation": "serializable", "work_mem": "8192",
                          "deadlock_timeout": "2000ms", "fsync": "false"},
                         {"wal_buffers": ("1", "4"), "commit_delay": ("10", "10 (inactive)"),
                          "synchronous_commit": ("on", "off")},
                         "--lock", "postgres/for_update", "--set", "options.synchronous_commit=off")
        self.assertEqual(run["provenance"]["server"]["server.default_transaction_isolation"],
                         "serializable")

    def test_an_isolation_level_works_behind_a_pooler_with_a_timeout(self):
        run = self.check("postgres-pgbouncer", {"idle_session_timeout": "1h"},
                         {"idle_in_transaction_session_timeout": ("60s", "0")}, "--wait", "30s",
                         "--lock", "postgres/for_update",
                         "--set", "options.isolation=repeatable_read")
        self.assertEqual((run["success_rate"], run["verdict"]["errors"]["total"]), (1, 0))
        self.assertEqual(run["provenance"]["server"]["server.default_transaction_isolation"],
                         "repeatable read")

    def test_etcd(self):
        self.check("etcd", {"max-txn-ops": "256", "auto-compaction-retention": "0"},
                   {"snapshot-count": ("0", "100000"),
                    "auto-compaction-mode": ("periodic", "periodic (inactive)")})

    def test_zookeeper(self):
        self.check("zookeeper", {"forceSync": "no"},
                   {"commitLogCount": ("10", "500"),
                    "maxWriteQueuePollTime": ("5", "5 (inactive)")})

    def test_up_and_the_commands_that_reuse_its_servers_warn(self):
        self.addCleanup(self.call, "down")
        for command in (("up", "redis?hz=1000"), ("doctor", "local:redis?hz=1000")):
            self.assertIn("hz=1000 has the effective value '500'", self.call(*command).text)


class Extended(Settings):
    def test_replicas_make_their_settings_active(self):
        self.check("redis-sentinel", {"repl-timeout": "50"}, {"hz": ("0", "1")})
        self.check("mysql-replicated", {"sync_binlog": "0", "rpl_semi_sync_master_timeout": "900"},
                   {})

    def test_the_runs_of_a_gate_record_the_effective_value(self):
        done = self.call("gate", "small.yaml", "--quick", "--on", "local:redis?hz=1000",
                         "--baseline", "hold=5ms", "--candidate", "hold=50ms", "--out", "gate")
        values = {run["provenance"]["server"]["server.setting.hz"] for run in self.runs("gate")}
        self.assertEqual(values, {"500"}, done.text)

    def test_the_timeout_factor_of_redsync_ends_a_try(self):
        job = ("run", "small.yaml", "--on", "local:redis", "--client", "redsync", "--lease", "10s",
               "--keys", "own", "--set", "rtt=200ms", "--set", "options.retries=off")
        timed_out = "deadline exceeded|i/o timeout"
        self.assertRegex(self.call(*job, "--set", "options.timeout_factor=0.005").text, timed_out)
        done = self.call(*job, "--set", "options.timeout_factor=0.5")
        self.assert_passed_or_noisy(done)
        self.assertNotRegex(done.text, timed_out)


if __name__ == "__main__":
    main()
