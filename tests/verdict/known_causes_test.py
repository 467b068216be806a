"""Locks that are slow for a known reason get that reason, and lose it with the fix."""
import sys
from pathlib import Path

HERE = Path(__file__).resolve().parent
sys.path.insert(0, str(HERE.parent / "support"))
from backends import BACKENDS  # noqa: E402
from support import Case, main  # noqa: E402

CLIENT = ["--on", "local:redis", "--client", HERE / "slow_lock.py"]
BRIEF = ["--set", "warmup=300ms", "--set", "floor=0s", "--set", "stop.samples=0"]
MANY_KEYS = ["uncontended", "--set", "load.instances=1", "--clients", "16", "--keys", "unique",
             "--wait", "10s", "--set", "load.think=1ms", *CLIENT]


def cause(name):
    return ["--set", f"options.cause={name}"]


class Quick(Case):
    def measure(self, *arguments, duration="2s"):
        """Returns the run, its bottleneck's kind, and the output without line breaks."""
        out = f"out{len(list(self.path.iterdir()))}"
        done = self.call("run", *arguments, *BRIEF, "--duration", duration, "--out", out)
        [run] = self.runs(out)
        return run, run["verdict"]["bottleneck"]["kind"], " ".join(done.text.split())

    def test_a_slow_request_is_shown_with_its_server(self):
        run, kind, text = self.measure("uncontended", *CLIENT, *cause("slow_request"))
        self.assertEqual(kind, "slow_acquire", text)
        self.assertRegex(text, r'"BLPOP nothing 0.05" on 127.0.0.1:\d+ takes')
        self.assertNotIn("Raise --clients", text)
        requests = run["waits"]["requests"]
        self.assertEqual([each["text"].split()[0] for each in requests["lone"]],
                         ["BLPOP", "SET", "EVAL"])
        self.assertEqual({each["call"] for each in requests["handoff"]}, {"acquire", "release"})

    def test_slow_code_in_the_client_is_not_blamed_on_a_request(self):
        for name, expected in (("slow_code", "slow_acquire"), ("slow_release", "slow_release")):
            _, kind, text = self.measure("one_client", *CLIENT, *cause(name))
            self.assertEqual(kind, expected, text)
            self.assertIn("the rest is spent inside the client", text)

    def test_traffic_that_cannot_be_read_is_reported(self):
        _, kind, text = self.measure("one_client", "--on", "memory:", "--lock", "faulty/lock",
                                     "--set", "options.delay=20ms")
        self.assertEqual(kind, "slow_acquire", text)
        self.assertIn("the traffic cannot be read", text)

    def test_waiters_that_wake_late_are_told_from_a_hot_key(self):
        job = ["contended", "--clients", "4", "--hold", "40ms", "--wait", "5s", *CLIENT,
               "--set", "load.think=exponential(150ms)"]
        _, kind, text = self.measure(*job, *cause("polls_rarely"), duration="6s")
        self.assertEqual(kind, "late_wake", text)
        self.assertIn("the waiter woke late", text)
        _, _, text = self.measure(*job, *cause("lazy_release"), "--set", "probe=false", duration="4s")
        self.assertRegex(text, r'the holder sent "EVAL .* after its release began')
        self.assertNotEqual(self.measure(*job)[1], "late_wake")

    def test_a_hidden_pool_is_found_and_its_advice_helps(self):
        for name, size in (("pool", 4), ("stripes", 16)):
            job = [*MANY_KEYS, *cause(name), "--hold", "exponential(40ms)",
                   "--set", f"options.size={size}"]
            slow, kind, text = self.measure(*job)
            self.assertEqual(kind, "hidden_pool", text)
            for remedy in (["--set", "options.size=100000"], ["--set", "load.instances=4"]):
                fixed, kind, text = self.measure(*job, *remedy)
                self.assertLess(fixed["waits"]["mean_ns"], slow["waits"]["mean_ns"] / 2, text)
                if "size" in remedy[1]:
                    self.assertNotEqual(kind, "hidden_pool", text)

    def test_delays_without_a_visible_cause_get_no_advice(self):
        _, kind, text = self.measure(*MANY_KEYS, *cause("random_delays"), "--hold", "10ms")
        self.assertIn(kind, ("unknown", "load_generator"), text)

    def test_errors_that_the_library_only_logs_are_quoted(self):
        _, kind, text = self.measure(*MANY_KEYS, *cause("logs_errors"))
        self.assertEqual(kind, "errors", text)
        self.assertRegex(text, r"\d+ x root:no slot is free for \S+, raise slotCount")

    def test_a_hang_in_the_client_is_not_blamed_on_the_server(self):
        run, kind, text = self.measure("contended", "--set", "load.instances=1", "--clients", "8",
                                       *CLIENT, *cause("nested_pool"))
        self.assertEqual(kind, "hang", text)
        self.assertTrue(run["waits"]["hang"]["server_replies"])
        self.assertIn("k0 is granted to nobody and awaited by 8 clients", text)

    def test_every_backend_has_a_profile_and_reports_its_resources(self):
        offered = {"redis": {"connections", "subscriptions"}, "etcd": {"watches"},
                   "zookeeper": {"connections", "watches"}}
        for backend in BACKENDS:
            with self.subTest(backend):
                run, _, text = self.measure("contended", "--on", f"local:{backend}",
                                            "--hold", "50ms", "--wait", "10s")
                self.assertAlmostEqual(sum(run["waits"]["all"].values()), 1)
                self.assertGreater(run["waits"]["all"]["held"], 0.5, text)
                self.assertEqual(set(run["resources"]), offered.get(backend, {"connections"}))
                self.assertGreater(max(use["peak"] for use in run["resources"].values()), 0)

    def test_a_wait_for_a_pooled_connection_is_queued_and_a_larger_pool_helps(self):
        for backend in ("redis", "postgres"):
            job = ["uncontended", "--on", f"local:{backend}", "--set", "rtt=20ms"]
            small, kind, text = self.measure(*job, "--connections", "pool(1)")
            self.assertEqual(kind, "pool", text)
            self.assertGreater(small["waits"]["all"]["queued"], 0.6)
            self.assertGreater(self.measure(*job, "--connections", "pool(4)")[0]["tps"],
                               2 * small["tps"])

    def test_the_gate_fails_a_candidate_that_leaks_connections(self):
        done = self.call("gate", "one_client", "--quick", *CLIENT, "--metrics", "success_rate",
                         "--candidate", "options.cause=leak")
        self.assertEqual(done.returncode, 1, done.text)
        self.assertIn("connections: the candidate had up to", done.text)

    def test_the_gate_says_what_changed(self):
        done = self.call("gate", "uncontended", "--quick", *CLIENT, "--out", "gate",
                         "--candidate", "options.cause=slow_request")
        self.assertEqual(done.returncode, 1, done.text)
        for text in (done.text, self.call("report", "gate").text):
            self.assertIn('("free") grew from', " ".join(text.split()))
            self.assertIn("blpop from 0.0 to 1.0", " ".join(text.split()))


if __name__ == "__main__":
    main()
