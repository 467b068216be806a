"""The problems of docs/application-workloads.md appear on real servers, and go with their fixes."""
import sys
from pathlib import Path

HERE = Path(__file__).resolve().parent
sys.path.insert(0, str(HERE.parent / "support"))
from support import LOCKMARK, Case, Servers, main  # noqa: E402

BRIEF = ["--set", "warmup=0s", "--set", "floor=0s"]
# With two keys, opposite orders meet almost at once.
TRANSFER = ["transfer", "--keys", "uniform(2)", "--clients", "4", "--set", "guard=register"]
SORTED = ["--set", "key_order=sorted", "--wait", "10s"]


class Quick(Case):
    def measure(self, *arguments, duration="1s", samples=12):
        """Returns the run, and the output without line breaks.

        On a slow machine, the run lasts beyond `duration` until it has `samples` attempts.
        """
        length = ["--duration", duration] if duration else []
        if samples:
            length += ["--set", f"stop.samples={samples}", "--set", "stop.at_most=60s"]
        done, runs = self.run_unstalled(*arguments, *BRIEF, *length)
        self.assertEqual(len(runs), 1, done.text)
        [run] = runs
        self.assertTrue(run["run"]["complete"], done.text)
        self.assertEqual(run["verdict"]["violations"], 0, done.text)
        return run, done.text

    def check_transfer(self, *target):
        run, text = self.measure(*TRANSFER, *target, "--wait", "500ms")
        self.assertGreater(run["deadlocks"]["cycles"], 0, text)
        self.assertRegex(text, r"held k(\d) and waited for k(\d); client \d held k\2 and waited")
        self.assertEqual(run["verdict"]["progress"]["state"], "ok", text)
        fixed, text = self.measure(*TRANSFER, *target, *SORTED, duration="300ms")
        self.assertIsNone(fixed["deadlocks"], text)
        self.assertEqual(fixed["success_rate"], 1, text)
        return run

    def test_random_orders_deadlock_on_every_backend(self):
        for backend in ("redis", "zookeeper", "etcd"):
            with self.subTest(backend), Servers(backend) as servers:
                self.check_transfer("--on", servers.url)

    def test_a_sql_server_sees_the_deadlock_because_keys_share_a_connection(self):
        for topology, locks in (("mysql", ("for_update", "get_lock")),
                                ("postgres?deadlock_timeout=20ms", ("for_update", "advisory"))):
            with Servers(topology) as servers:
                for lock in locks:
                    with self.subTest(lock):
                        name = f"{topology.partition('?')[0]}/{lock}"
                        run = self.check_transfer("--on", servers.url, "--lock", name)
                        self.assertGreater(run["deadlocks"]["aborted_attempts"], 0)
                        self.assertEqual(run["verdict"]["errors"]["total"], 0)

    def test_adapters_pools_and_agents_take_several_keys(self):
        with Servers("redis") as servers:
            self.check_transfer("--on", servers.url, "--client", HERE / "slow_lock.py")
            for pool in ("same_pool", "other_pool"):
                run, text = self.measure(*TRANSFER, *SORTED, "--on", servers.url, "--connections",
                                         "pool(1)", "--set", f"work={pool}", duration="300ms")
                self.assertEqual(run["success_rate"], 1, text)
                pings = run["cost_per_acquire"]["server"]["cmd.ping"]
                self.assertGreater(pings, run["samples"] / 2)
            run, text = self.measure("mixed", "--on", servers.url, "--agents", "2",
                                     "--launch", f"{LOCKMARK} agent & {LOCKMARK} agent; wait")
            self.assertEqual(sum(o["samples"] for o in run["operations"]), run["samples"], text)

    def test_a_second_connection_from_the_same_pool_starves_the_holder(self):
        for backend in ("postgres", "mysql"):
            with self.subTest(backend), Servers(backend) as servers:
                job = ["contended", "--on", servers.url, "--set", "load.instances=1",
                       "--clients", "8", "--connections", "pool(4)"]
                run, text = self.measure(*job, "--set", "work=same_pool", "--wait", "500ms")
                self.assertIn("Take it from another pool", text)
                self.assertLess(run["success_rate"], 0.9)
                fixed, text = self.measure(*job, "--set", "work=other_pool", "--wait", "10s")
                self.assertEqual(fixed["success_rate"], 1, text)

    def test_rows_on_demand_deadlock_only_with_gap_locks(self):
        job = ["uncontended", "--set", "options.rows=on_demand", "--wait", "10s"]
        with Servers("mysql") as servers:
            mysql = [*job, "--on", servers.url, "--lock", "mysql/for_update", "--keys", "unique"]
            run, text = self.measure(*mysql)
            self.assertEqual(run["verdict"]["bottleneck"]["kind"], "deadlock", text)
            self.assertEqual(run["verdict"]["errors"]["total"], 0, text)
            fixed, text = self.measure(*mysql, "--set", "options.isolation=read_committed")
            self.assertEqual(fixed["success_rate"], 1, text)
        with Servers("postgres") as servers:
            postgres = [*job, "--on", servers.url, "--lock", "postgres/for_update"]
            run, text = self.measure(*postgres, "--keys", "uniform(20)", "--hold", "5ms",
                                     "--set", "options.isolation=repeatable_read")
            self.assertEqual(run["success_rate"], 1, text)
            self.assertTrue(run["verdict"]["held"], text)
            run, text = self.measure(*postgres, "--keys", "unique",
                                     "--set", "options.isolation=serializable")
            self.assertEqual(run["verdict"]["errors"]["total"], 0, text)

    def test_undetected_gap_lock_deadlocks_are_no_stuck_lock(self):
        run, text = self.measure("uncontended", "--on", "local:mysql?innodb_deadlock_detect=OFF",
                                 "--lock", "mysql/for_update", "--set", "options.rows=on_demand",
                                 "--keys", "unique", "--wait", "300ms")
        self.assertFalse(run["verdict"]["stuck"], text)
        self.assertIn("options.isolation: read_committed", text)

    def test_a_burst_gets_its_clients_and_is_drained(self):
        run, text = self.measure("flash_sale", "--on", "local:redis", "--wait", "60s",
                                 "--hold", "2ms", duration=None, samples=0)
        self.assertEqual(run["counts"]["granted"], 200, text)
        self.assertEqual(run["run"]["instances"] * run["run"]["clients_per_instance"], 200)
        self.assertGreaterEqual(run["burst"]["length_ns"], 400_000_000)

    def test_a_burst_ends_without_the_requests_of_a_killed_participant(self):
        kill = ["participants=4", "faults.1.do=kill", "faults.1.who=holder", "faults.1.at=200ms"]
        run, text = self.measure("flash_sale", "--on", "local:redis", "--wait", "60s",
                                 "--lease", "1s", "--set", "load.burst=100",
                                 *(word for each in kill for word in ("--set", each)),
                                 duration=None, samples=0)
        self.assertFalse(run["verdict"]["incomplete"], text)
        self.assertLess(run["samples"], 100, text)
        self.assertLessEqual(run["longest_gap"]["length_ns"], run["burst"]["length_ns"])

    def test_a_stage_counts_the_attempts_that_never_left_the_backlog(self):
        stages = ["300ms:10/s", "0s:1000/s", "300ms:1000/s", "0s:500/s", "300ms:500/s"]
        self.call("run", "contended", "--on", "memory:", "--clients", "1", "--hold", "20ms",
                  "--wait", "100ms", "--rate", "10/s", *BRIEF, "--out", "out",
                  *(word for each in stages for word in ("--stage", each)))
        [run] = self.runs("out")
        self.assertEqual(sum(stage["attempts"] for stage in run["stages"]), run["samples"])
        self.assertLess(run["stages"][1]["success_rate"], 0.7)
        self.assertEqual(run["stages"][2]["success_rate"], 0)

    def test_a_standby_takes_over_when_the_lease_ends(self):
        run, text = self.measure("standby", "--on", "local:redis", "--lease", "3s",
                                 "--set", "faults.1.at=500ms", duration="5s", samples=0)
        self.assertIn("a standby got the lock", text)
        self.assertGreater(run["standby"]["takeover_ns"], 1e9)

    def test_the_takeover_belongs_to_the_fault_that_caused_it(self):
        harmless = ["do=delay", "who=servers", "by=1ms", "for=100ms", "at=100ms"]
        faults = [f"faults.1.{each}" for each in harmless]
        faults += ["faults.2.do=kill", "faults.2.who=holder", "faults.2.at=1s"]
        run, text = self.measure("standby", "--on", "local:redis", "--lease", "3s",
                                 *(word for each in faults for word in ("--set", each)),
                                 duration="5s", samples=0)
        self.assertEqual([each["recovery_ns"] for each in run["faults"]],
                         [None, run["standby"]["takeover_ns"]], text)
        self.assertRegex(text, r"after the fault at 1\.\d s")

    def standby(self, target, *faults, more=()):
        settings = [f"faults.{n}.{key}" for n, fault in enumerate(faults, 1) for key in fault.split()]
        return self.call("run", "standby", "--on", target, *BRIEF, *more,
                         *(word for each in settings for word in ("--set", each)))

    def test_a_later_fault_does_not_restart_the_takeover_clock(self):
        done = self.standby("local:redis", "do=pause at=500ms for=4s", "do=kill who=holder at=2s",
                            more=["--duration", "5s", "--require", "recovery<1600ms"])
        self.assertEqual(done.returncode, 1, done.text)
        self.assertRegex(done.text, r"after the fault at 0\.\d s")

    def test_a_fast_takeover_does_not_hide_a_fault_without_one(self):
        three = ["--set", "load.instances=3", "--set", "participants=3", "--set", "renew=false"]
        for kind in ("pause", "stall"):
            done = self.standby("local:postgres", "at=300ms", f"do={kind} who=holder at=1500ms for=2s",
                                more=[*three, "--duration", "4s", "--require", "recovery<1500ms"])
            self.assertEqual(done.returncode, 1, done.text)
            self.assertIn("lasted, and the holder kept the lock", done.text)

    def test_a_takeover_is_not_green_for_a_lucky_moment_of_the_fault(self):
        # The first renewal would be due after 2 s, so the takeover takes about 5 s.
        done = self.standby("local:redis", "at=1s",
                            more=["--lease", "6s", "--duration", "7s", "--require", "recovery<5.9s"])
        self.assertEqual(done.returncode, 3, done.text)
        self.assertIn("a takeover can take 6.1 s", done.text)

    def test_the_seed_moves_the_fault_within_the_renewal_period(self):
        # The third seed moves it by 0.83 of the 1.5 s that this job allows.
        self.standby("local:redis", "at=2s", more=["--lease", "1m", "--duration", "2500ms",
                                                   "--seed", "3", "--out", "out"])
        [run] = self.runs("out")
        self.assertGreater(run["faults"][0]["at_s"], 0.75)
        self.assertLess(run["faults"][0]["at_s"], 2)

    def test_a_total_deadlock_is_the_reason_that_nothing_was_measured(self):
        done = self.call("run", *TRANSFER, "--on", "local:redis", "--wait", "5s", "--set",
                         "warmup=1s", "--set", "floor=0s", "--duration", "300ms")
        self.assertIn("INVALID: nothing was measured: no attempt finished, because of a deadlock",
                      done.text)

    def test_a_lost_lock_that_no_standby_takes_is_no_takeover(self):
        # The standby tries once, and then not again within the run.
        job = ["run", "standby", "--on", "local:redis", *BRIEF, "--duration", "4s",
               "--lease", "600ms", "--wait", "1m", "--require", "recovery<30s"]
        for each in ("retry=fixed(5s)", "faults.1.do=pause", "faults.1.at=500ms", "faults.1.for=1s"):
            job += ["--set", each]
        for holder, expected in (("careless", "although the holder lost it"),
                                 ("careful", "the holder got the lock again")):
            done = self.call(*job, "--set", f"holder={holder}")
            self.assertEqual(done.returncode, 3, done.text)
            self.assertIn(expected, done.text)

    def test_a_standby_that_has_not_taken_over_is_never_green(self):
        job = ["run", "standby", "--on", "local:redis", *BRIEF, "--set", "faults.1.at=500ms",
               "--duration", "1500ms", "--wait", "1s", "--lease", "60s"]
        # The healthy holder of the other key releases it when the run ends.
        shards = ["--keys", "uniform(2)", "--set", "load.instances=4", "--set", "participants=4"]
        for more, status in ((["--require", "recovery<30s"], 3), (["--require", "recovery<1ms"], 1),
                             ([*shards, "--require", "recovery<30s"], 3)):
            done = self.call(*job, *more)
            self.assertEqual(done.returncode, status, done.text)
            self.assertNotIn("a standby got the lock", done.text)

    def test_limits_cover_each_operation(self):
        job = ["run", "mixed", "--on", "memory:", *BRIEF, "--duration", "1s",
               "--set", "load.loop=closed", "--set", "load.rate=none", "--clients", "4",
               "--set", "operations.batch.weight=10", "--set", "operations.batch.hold=5ms"]
        done = self.call(*job, "--require", "batch.samples>100000")
        self.assertIn("FAILED: batch.samples was", done.text)
        self.assertEqual(done.returncode, 1, done.text)
        done = self.call(*job, "--require", "checkout.success_rate>50%")
        self.assertIn("checkout.success_rate>50% was met", done.text)
        done = self.call(*job, "--require", "batch.success_rate>99.999%")
        self.assertIn("needs 100000 attempts, but batch had", done.text)

    def test_a_job_that_cannot_run_is_refused_before_any_load(self):
        for arguments, expected in (
                (["run", "mixed", "--require", "chekout.p99<1s"], "unknown operation 'chekout'"),
                (["gate", "mixed", "--candidate", "seed=2", "--fail", "x.p99>1s"], "unknown operation"),
                (["run", "mixed", "--set", "operations.batch.weight=0"], "must be above 0"),
                (["run", "transfer", "--keys", "one"], "cannot take 2 different keys"),
                (["run", "transfer", "--set", "workload=mutex"], "takes one key"),
                (["run", "transfer", "--lock", "memory/optimistic"], "is optimistic"),
                (["capacity", "flash_sale", "--slo", "p99<20ms"], "cannot model load.burst")):
            done = self.call(*arguments, "--on", "memory:", "--out", "out")
            self.assertEqual(done.returncode, 2, done.text)
            self.assertIn(expected, done.text)
        self.assertEqual(self.runs("out"), [])


if __name__ == "__main__":
    main()
