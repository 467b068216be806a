"""Systems of known behavior on real servers: each result names their true limit, and no other."""
import json
import os
import signal
import sys
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1] / "support"))
from support import Case, Servers, main, wait_for

READERS = """\
load: {loop: poisson, instances: 1, rate: 200/s}
keys: one
hold: 50ms
wait: 5s
read_share: 0.98
stop: {duration: 5s}
"""
STALL = """\
load: {loop: poisson, instances: 1, rate: 100/s}
keys: uniform(1000)
hold: 1ms
wait: 30s
stop: {duration: 8s}
faults: [{do: stall, who: servers, at: 1s, for: 2s}]
"""
SMALL_POOL = """\
load: {loop: poisson, instances: 1, rate: 100/s}
keys: uniform(1000000)
hold: 80ms
wait: 1s
connections: pool(4)
stop: {duration: 3s}
"""
SHARED_POOL = """\
load: {loop: poisson, rate: 100/s, instances: 1}
connections: pool(10)
wait: 2s
operations:
  uploader: {weight: 1, keys: one, key_set: uploader, hold: 50ms}
  others: {weight: 1, keys: uniform(1000), key_set: others, hold: 2ms}
stop: {duration: 4s}
"""


def causes(run):
    return " | ".join(cause["text"] for cause in (run["verdict"]["bottleneck"], run["verdict"]["bottleneck"]["second"])
                      if cause)


class Explained(Case):
    def job(self, text):
        (self.path / "job.yaml").write_text(text)
        return "job.yaml"

    def measure(self, *arguments):
        done, (run,) = self.run_unstalled(*arguments)
        return run, done.text

    def with_a_stopped_server(self, pid, intervals, *arguments):
        """Stops the server for this many intervals of the timeline."""
        process = self.start("run", *arguments, "--out", "out")

        def intervals_so_far():
            assert process.poll() is None, process.stderr.read()
            return sum(file.read_text().count("\n") for file in self.path.glob("out/*/timeline.jsonl*"))

        wait_for(lambda: intervals_so_far() >= 2, "the measurement")
        os.kill(pid, signal.SIGSTOP)
        try:
            until = intervals_so_far() + intervals
            wait_for(lambda: intervals_so_far() >= until, "the end of the stall")
        finally:
            os.kill(pid, signal.SIGCONT)
        done = self.finish(process)
        return self.runs("out")[0], done.text


class Quick(Explained):
    def test_starved_writers_are_no_plain_pass(self):
        run, text = self.measure("read_mostly", "--on", "local:redis", "--rate", "200/s", "--clients", "100",
                                 "--hold", "300ms", "--set", "read_share=0.95", "--duration", "5s")
        readers, writers = run["roles"]
        self.assertEqual(readers["samples"] + writers["samples"], run["samples"])
        self.assertEqual(run["verdict"]["starved_role"]["id"], "starved_writers")
        self.assertNotEqual(run["conclusion"]["grade"], "pass")
        self.assertIn("readers: 100 % of", text)
        self.assertNotIn("a hot key", causes(run))

    def test_a_fair_read_write_lock_keeps_up_with_the_clients_that_lockmark_chooses(self):
        run, text = self.measure(self.job(READERS), "--on", "memory:")
        self.assertFalse(run["verdict"]["saturated"])
        self.assertIsNone(run["verdict"]["starved_role"])
        self.assertGreater(run["run"]["clients_per_instance"], 60)
        self.assertIn("because the lock has several holders at once", text)

    def test_one_passing_stall_is_no_saturation(self):
        run, _ = self.measure(self.job(STALL), "--on", "local:redis")
        self.assertFalse(run["verdict"]["saturated"])
        self.assertIn("one passing stall", causes(run))
        self.assertLess(run["waits"]["when"]["until_s"], 6)

    def test_waiters_that_retry_together_are_no_rate_limit(self):
        run, _ = self.measure("flash_sale", "--on", "local:redis", "--lock", "redis/set_nx_px", "--clients", "20",
                              "--hold", "2ms", "--wait", "30s", "--set", "load.burst=100",
                              "--set", "retry=fixed(300ms)")
        self.assertRegex(causes(run), "^waiters retry late")

    def test_a_key_that_cannot_fit_comes_before_too_few_clients(self):
        run, text = self.measure("open_rate", "--on", "local:redis", "--rate", "3000/s", "--hold", "20ms",
                                 "--clients", "32", "--wait", "200ms", "--duration", "1s",
                                 "--keys", "zipf(100000, 0.99)")
        self.assertRegex(causes(run), "^a hot key: the hottest key needs 235/s, and its holds allow 50/s")
        self.assertNotIn("nothing was saturated", text)

    def test_a_key_that_cannot_fit_is_named_behind_the_backlog_of_the_warmup(self):
        job = self.job("{load: {loop: open, rate: 3000/s, instances: 2, clients: 16}, hold: 20ms, "
                       "wait: 200ms, warmup: 3s, stop: {duration: 1s}}")
        for keys, first in (("zipf(100000, 0.99)", "a hot key"), ("one", "a hot key"),
                            ("unique", "too few clients")):
            with self.subTest(keys):
                run, _ = self.measure(job, "--on", "memory:", "--keys", keys)
                self.assertRegex(causes(run), f"^{first}: ")
                self.assertEqual("too few clients" in causes(run), keys != "one")

    def test_the_waiters_of_one_key_occupy_a_pool_but_not_the_clients(self):
        run, _ = self.measure(self.job(SHARED_POOL), "--on", "local:mysql", "--lock", "mysql/for_update")
        self.assertIn("(uploader) occupied the pool of 10", causes(run))
        run, _ = self.measure("job.yaml", "--on", "local:redis", "--lock", "redis/redisson")
        others, uploader = (o["response"]["of_grants"]["p50_ns"] for o in run["operations"])
        self.assertLess(others, uploader / 10)

    def test_rarely_used_keys_do_not_lower_the_fairness(self):
        run, _ = self.measure("peak", "--on", "memory:", "--clients", "8", "--hold", "30ms",
                              "--keys", "uniform(1000)", "--duration", "2s")
        self.assertGreater(run["fairness"]["jain_run"], 0.95)

    def test_a_cause_quotes_the_division_of_the_wait(self):
        run, _ = self.measure("open_rate", "--on", "memory:", "--rate", "100/s", "--hold", "20ms", "--keys", "one",
                              "--clients", "8", "--duration", "2s")
        parts = run["waits"]["all"]
        self.assertIn(f"{100 * parts['held']:.0f} % of the wait", causes(run))

    def test_errors_of_one_server_name_it(self):
        servers = self.enterContext(Servers("redis-independent"))
        name = list(servers.pids)[1]
        run, text = self.with_a_stopped_server(
            servers.pids[name], 10, "many_keys", "--on", servers.url, "--lock", "redis/redisson_red",
            "--rate", "20/s", "--duration", "8s")
        self.assertIn(f"127.0.0.1:{servers.ports[name]}", causes(run))
        self.assertNotIn("the client may not take the lock", text)

    def test_what_if_finds_the_pool(self):
        done = self.call("run", self.job(SMALL_POOL), "--on", "local:postgres", "--clients", "24", "--what-if",
                         "--budget", "30s", "--out", "out")
        (run,) = self.runs("out")
        changes = {change["id"]: change for change in run["what_if"]["changes"]}
        self.assertAlmostEqual(changes["pool"]["tps"]["after"] / changes["pool"]["tps"]["before"], 1.9, delta=0.4)
        self.assertNotEqual(changes["clients"]["outcome"], "helps")
        (page,) = self.path.glob("out/*/report.html")
        for output in (done.text, page.read_text(), self.call("report", page.parent, "--format", "md").text):
            self.assertIn(run["what_if"]["text"], output)

    def test_what_if_keeps_a_run_in_which_the_lock_fails(self):
        done = self.call("run", "peak", "--on", "memory:", "--lock", "faulty/lock", "--set", "options.two_holders=1",
                         "--set", "probe=false", "--set", "load.instances=1", "--clients", "1", "--keys", "one",
                         "--hold", "5ms", "--duration", "1s", "--what-if", "--budget", "10s", "--out", "out")
        self.assertEqual(done.returncode, 1, done.text)
        self.assertIn("what-if, more clients (2)", done.text)
        self.assertEqual([run["verdict"]["violations"] > 0 for run in self.runs("out")], [False, True])
        self.assertEqual(self.call("run", "peak", "--on", "memory:", "--budget", "1m").returncode, 2)


class Extended(Explained):
    def test_capacity_names_the_pool(self):
        done = self.call("capacity", self.job(SMALL_POOL), "--on", "local:postgres", "--want", "300/s", "--hold", "20ms",
                         "--slo", "p99<100ms", "--clients", "24", "--no-sweep", "--format", "json")
        answer = json.loads(done.stdout)["answer"]
        self.assertEqual((answer["verdict"], answer["cause"]), ("NO", "pool"), answer)

    def test_a_stalled_member_is_one_finding(self):
        servers = self.enterContext(Servers("etcd-3"))
        named = 0
        for name, pid in servers.pids.items():  # a stall of the leader stops all clients
            run, _ = self.with_a_stopped_server(pid, 4, "peak", "--on", servers.url, "--set", "load.instances=3",
                                                "--clients", "12", "--hold", "5ms", "--duration", "6s")
            findings = run["verdict"]["progress"]["unserved"]
            named += [(f["server"], f["client"]) for f in findings] == [(f"127.0.0.1:{servers.ports[name]}", None)]
            for file in self.path.glob("out/*/*"):
                file.unlink()
        self.assertGreaterEqual(named, 1)


if __name__ == "__main__":
    main()
