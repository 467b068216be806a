"""Every reported latency is a time that some attempt took, and no long wait is left out."""
import csv
import json
import sys
from pathlib import Path

HERE = Path(__file__).resolve().parent
sys.path.insert(0, str(HERE.parent / "support"))
from support import LOCKMARK, Case, Servers, main  # noqa: E402

MS = 1_000_000
BRIEF = ["--set", "floor=0s", "--set", "warmup=0s"]
REFUSING = ["contended", "--set", "retry=none", "--wait", "10s", "--hold", "20ms"]
SLOW_LOCK = ["--client", HERE / "slow_lock.py"]
# The waiters of the warm-up try again only after the measurement.
STARVING = """
load: {instances: 2, clients: 1, think: 0s}
keys: one
hold: 200ms
wait: 60s
retry: fixed(5s)
warmup: 300ms
floor: 0s
stop: {duration: 1500ms}
"""
MIX = """
load: {instances: 2, clients: 8}
keys: one
hold: 300ms
retry: fixed(2ms)
operations:
  hasty: {weight: 1, wait: 20ms}
  patient: {weight: 1, wait: 400ms}
"""


def nanoseconds(time):
    return int(str(time).removeprefix("> "))


class Measuring(Case):
    def measure(self, *arguments, duration="1s"):
        done, runs = self.run_unstalled(*arguments, *BRIEF, "--duration", duration)
        self.assertEqual(len(runs), 1, done.text)
        [run] = runs
        service = run["quantiles"]["service"]
        times = [service["mean_ns"], *(q["value_ns"] or 0 for q in service["quantiles"])]
        longest = run["fairness"]["longest_wait_ns"]
        # The longest wait of an agent is converted to the coordinator's clock.
        self.assertAlmostEqual(nanoseconds(service["max_ns"]), longest,
                               delta=MS if run["hosts"] else 0)
        self.assertLessEqual(max(map(nanoseconds, times)), 1.001 * longest)
        return run, done

    def table(self, *arguments):
        done = self.call("table", *arguments, *BRIEF, "--duration", "1s", "--repeats", "1",
                         "--out", "table")
        files = list(self.path.glob("table/table.csv"))
        self.assertEqual(len(files), 1, done.text)
        return {row["lock"]: row for row in csv.DictReader(files[0].read_text().splitlines())}, done

    def check_refusals(self, *arguments):
        run, done = self.measure(*REFUSING, *arguments, "--require", "p50<5s")
        self.assertEqual(done.returncode, 1, done.text)
        self.assertRegex(done.text, r"p50 was among refused attempts \(grants: p50 (<= )?\d")
        self.assertIn("highest client p99 refused", done.text)
        response = run["quantiles"]["response"]
        self.assertEqual(response["of_failures"]["count"], response["not_granted"])
        [folder] = self.path.glob(f"run-*/{run['run']['id']}*")
        for form, shown in (("text", "p50 refused"), ("md", "| refused |"), ("html", ">refused<")):
            report = self.call("report", folder, "--format", form).text
            self.assertIn(shown, report)
            self.assertNotIn("10.0 s", report)


class Quick(Measuring):
    def test_a_wait_from_the_warmup_breaks_a_limit_on_the_maximum(self):
        (self.path / "starving.yaml").write_text(STARVING)
        done, [run] = self.run_unstalled("starving.yaml", "--on", "local:redis",
                                         "--require", "max<1s")
        self.assertEqual(done.returncode, 1, done.text)
        self.assertGreaterEqual(run["fairness"]["longest_wait_ns"], 5000 * MS)
        self.assertIn("2 clients competed and 1 never acquired the lock", done.text)
        self.assertEqual(run["success_rate"], 1)
        self.assertLess(run["quantiles"]["response"]["of_grants"]["max_ns"], 5000 * MS)

    def test_every_attempt_counts_without_a_warmup(self):
        with Servers("redis") as servers:
            for how in ([], ["--set", "participants=2"]):
                run, done = self.measure("contended", "--on", servers.url, "--wait", "30s",
                                         "--set", "load.think=60s", *how)
                self.assertEqual(run["samples"], 16, done.text)
                self.assertGreaterEqual(run["quantiles"]["response"]["max_ns"], 5 * MS)

    def test_a_percentile_among_refusals_says_so_and_meets_no_limit(self):
        self.check_refusals("--on", "local:redis", "--set", "participants=2")

    def test_refusing_quickly_wins_no_table(self):
        rows, done = self.table("--locks", "redis/lua,redis/redisson_fair",
                                "--scenarios", *REFUSING)
        refuses, waits = rows["redis/lua"], rows["redis/redisson_fair"]
        self.assertIn("p50_ns", refuses["refused_metrics"].split())
        self.assertEqual(waits["refused_metrics"], "")
        self.assertLess(int(refuses["granted_p50_ns"]), int(waits["granted_p50_ns"]))
        self.assertRegex(done.text, r"Grants only, redis/lua: p50 (<= )?\d")
        self.assertNotRegex(done.text, r"(Lowest p\d+|Highest TPS)[^.]*redis/lua")
        self.assertIn("A lock that refused most attempts beats no lock that waited", done.text)

    def test_each_failure_of_a_mix_has_its_own_time(self):
        (self.path / "mix.yaml").write_text(MIX)
        run, _ = self.measure("mix.yaml", "--on", "local:redis")
        failed = {each["name"]: each["response"]["of_failures"] for each in run["operations"]}
        self.assertGreater(failed["patient"]["mean_ns"], 395 * MS)
        self.assertLess(failed["hasty"]["mean_ns"], failed["patient"]["mean_ns"])
        total = run["quantiles"]["response"]["of_failures"]
        self.assertAlmostEqual(sum(each["count"] * each["mean_ns"] for each in failed.values()),
                               total["count"] * total["mean_ns"], delta=MS)

    def test_deadlock_victims_conflicts_and_optimistic_locks(self):
        with Servers("mysql") as servers:
            run, done = self.measure("transfer", "--on", servers.url, "--keys", "uniform(2)",
                                     "--lock", "mysql/for_update", "--wait", "60s")
            self.assertGreater(run["deadlocks"]["aborted_attempts"], 0)
            self.assertRegex(done.text, r"p\d+ refused")

            _, done = self.measure(*REFUSING, "--on", servers.url,
                                   "--lock", "mysql/optimistic_version")
            self.assertIn("lost to conflicts", done.text)
            self.assertIn("p50 refused", done.text)
            self.assertNotIn("timed out", done.text)

            rows, _ = self.table("--locks", "mysql/for_update,mysql/optimistic_version", "--on",
                                 servers.url, "--scenarios", "uncontended", "--hold", "200ms")
            self.assertEqual([int(row["p50_ns"]) < 200 * MS for row in rows.values()], [True] * 2)

    def test_only_a_client_that_ignores_its_timeout_is_named(self):
        with Servers("redis") as servers:
            job = ["contended", "--on", servers.url, *SLOW_LOCK, "--clients", "4"]
            run, done = self.measure(*job, "--wait", "100ms", "--hold", "400ms",
                                     "--set", "options.cause=ignores_timeout",
                                     "--set", "command_timeout=30s")
            self.assertRegex(done.text, r"\d+ granted up to [\d.]+ m?s after the timeout")
            self.assertIn("does not keep its wait timeout", done.text)
            self.assertEqual(run["success_rate"], 1)

            # Each try is still in flight at the timeout.
            run, done = self.measure(*job, "--wait", "5ms", "--keys", "own", "--set", "rtt=100ms")
            self.assertEqual(run["late_grants"]["count"], run["samples"])
            self.assertNotIn("does not keep", done.text)


class Extended(Measuring):
    def test_agents_report_refusals(self):
        self.check_refusals("--on", "local:redis", "--agents", "2",
                            "--launch", f"{LOCKMARK} agent & {LOCKMARK} agent; wait")

    def test_capacity_plans_no_queue_for_clients_that_give_up_at_once(self):
        for retry in ("none", "fixed(20s)"):  # only the calibration can reveal the second
            done = self.call("capacity", *REFUSING, "--on", "local:redis", "--slo", "p50<200ms",
                             "--set", f"retry={retry}", "--want", "20/s", "--budget", "25s")
            self.assertIn("All of them are refused", done.text)
            self.assertNotIn("no key needs to be split", done.text)

    def test_refusing_quickly_wins_no_gate(self):
        done = self.call("gate", *REFUSING, "--on", "memory:", "--baseline", "lock=memory/lock",
                         "--candidate", "lock=memory/try_lock", "--metrics", "p50", "--out", "gate")
        self.assertEqual(done.returncode, 1, done.text)
        self.assertIn("among refused attempts (grants: p50", done.text)
        [file] = self.path.glob("gate/**/gate.json")
        [p50] = json.loads(file.read_text())["metrics"]
        self.assertEqual(p50["not_granted"], {"baseline": False, "candidate": True})
        self.assertLess(p50["candidate"], 5000 * MS)

    def test_a_gate_shows_no_gain_for_timing_out_quickly(self):
        done = self.call("gate", "contended", "--on", "memory:", "--hold", "20ms", "--baseline",
                         "wait=10s", "--candidate", "wait=2ms", "--metrics", "p50,success_rate",
                         "--out", "gate")
        [file] = self.path.glob("gate/**/gate.json")
        p50 = json.loads(file.read_text())["metrics"][0]
        self.assertTrue(p50["not_granted"]["candidate"], done.text)
        self.assertFalse(p50["change_known"])


if __name__ == "__main__":
    main()
