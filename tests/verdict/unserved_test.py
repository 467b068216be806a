"""Unserved intervals, excuses and recovery on real servers. tests/simulation has many more cases."""
import sys
from pathlib import Path

HERE = Path(__file__).resolve().parent
sys.path.insert(0, str(HERE.parent / "support"))
from support import Case, main  # noqa: E402

CLIENT = ["--on", "local:redis", "--client", HERE / "lapsing_lock.py"]
JOB = """
load: {clients: 8, think: exponential(40ms)}
keys: uniform(8)
hold: 10ms
wait: 500ms
lease: 3s
warmup: 0s
floor: 0s
stop: {duration: 12s}
"""


class Unserved(Case):
    def measure(self, lapse, *options, faults=""):
        (self.path / "job.yaml").write_text(JOB + faults)
        done, [run] = self.run_unstalled("job.yaml", *CLIENT, "--set", f"options.lapse={lapse}",
                                         *options)
        return done, {(f["kind"], f["key"]) for f in run["verdict"]["progress"]["unserved"]}

    def test_each_lapse_is_named(self):
        for lapse, expected in (("none", set()), ("lockout", {("starvation", None)}),
                                ("dead_key", {("blocked_key", 0)}),
                                ("leak", {("leak", 1), ("leak", 2), ("leak", 3)})):
            with self.subTest(lapse):
                done, found = self.measure(lapse)
                self.assertEqual(found, expected, done.text)

    def test_ignored_requests_are_no_leak(self):
        done, _ = self.measure("ignores_some", "--clients", "1", "--keys", "one", "--wait", "500ms",
                               "--lease", "500ms", "--set", "load.think=0s")
        self.assertIn("timed out", done.text)
        self.assertNotRegex(done.text, "leak|leave the key locked")

    def test_a_harmless_fault_excuses_no_error(self):
        done, _ = self.measure(
            "errors", faults="faults: [{do: delay, who: servers, by: 1ms, at: 11s, for: 100ms}]")
        self.assertEqual(done.returncode, 3, done.text)
        self.assertRegex(done.text, "no fault explains.*pool exhausted")

    def test_a_client_that_never_reconnects_does_not_pass(self):
        done = self.call("faults", "connection_cut", *CLIENT, "--repeats", "1")
        self.assertEqual(done.returncode, 3, done.text)
        self.assertIn("connection is closed", done.text)

    def test_an_adapter_that_exits_in_the_lock_probe_is_an_error(self):
        done = self.call("run", "contended", *CLIENT, "--set", "options.lapse=exit")
        self.assertEqual(done.returncode, 2, done.text)
        self.assertIn("status 7", done.text)

    def test_the_grant_of_another_key_is_no_recovery(self):
        (self.path / "job.yaml").write_text(
            "{load: {instances: 4}, participants: 4, keys: uniform(1000), hold: 1s, floor: 0s,"
            " stop: {duration: 3s}, faults: [{do: kill, who: holder, at: 1500ms}]}")
        for keys in ("uniform(1000)", "own"):
            done, _ = self.run_unstalled("job.yaml", "--on", "local:redis", "--lock", "redis/setnx",
                                         "--keys", keys, "--require", "recovery<1s")
            self.assertEqual(done.returncode, 1, done.text)

    def test_a_failover_after_the_load_is_undecided(self):
        done = self.call("faults", "replica_promoted", "--on", "local:postgres-replicated",
                         "--locks", "postgres/lease_row", "--duration", "3010ms", "--repeats", "1")
        self.assertEqual(done.returncode, 3, done.text)
        self.assertIn("lengthen the run", done.text)


if __name__ == "__main__":
    main()
