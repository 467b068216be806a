"""Options mean the same in every command, and a command that ends early shows its results."""
import json
import os
import re
import signal
import subprocess
import sys
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1] / "support"))
from support import JOB, LOCKMARK, Case, Servers, main, wait_for

STOCK = ("stock", "--set", "max_retries=0", "--duration", "3s")
OPTIMISTIC = "mysql/optimistic_version"
SLOW_ADAPTER = """\
import time
import lockmark


class Lock(lockmark.Adapter):
    def connect(self, setup):
        self.delay = float(setup.options.get("delay", 0))
        time.sleep(float(setup.options.get("start", 0)))

    def acquire(self, call):
        if self.delay:
            time.sleep(self.delay)
        return call.key

    def release(self, handle, call):
        return True


lockmark.run(Lock())
"""


def commands_at(port):
    info = subprocess.run(["redis-cli", "-p", str(port), "info", "stats"], check=True,
                          capture_output=True, text=True).stdout
    return int(re.search(r"total_commands_processed:(\d+)", info)[1])


class Quick(Case):
    @classmethod
    def setUpClass(cls):
        cls.redis = cls.enterClassContext(Servers("redis"))
        cls.mysql = cls.enterClassContext(Servers("mysql"))

    def rows(self, *arguments):
        done = self.call("table", *arguments, "--repeats", "1", "--format", "json", "--out", "out")
        self.assertTrue(done.stdout, done.stderr)
        return json.loads(done.stdout)

    def refusal(self, *arguments):
        done = self.call(*arguments)
        self.assertEqual(done.returncode, 2, done.text)
        return done.text

    def test_a_sweep_over_the_rate_keeps_random_arrivals(self):
        for choice in (("--set", "load.loop=poisson", "--sweep", "rate=167/s"),
                       ("--sweep", "rate=167/s:random"),
                       ("--rate", "1/s:random", "--sweep", "rate=167/s")):
            [row] = self.rows(*STOCK, "--on", self.mysql.url, "--locks", OPTIMISTIC, *choice)
            job = (self.path / "out" / row["run"] / "job.yaml").read_text()
            self.assertIn("loop: poisson", job)
            # A hold of 1 ms alone lets 14 % of the attempts meet an earlier one.
            self.assertLess(row["success_rate"], 0.93)

    def test_even_arrivals_that_never_meet_are_pointed_out(self):
        run = ("run", *STOCK, "--on", self.mysql.url, "--lock", OPTIMISTIC, "--rate")
        self.assertIn("for random arrivals, use --rate 10/s:random", self.call(*run, "10/s").text)
        staged = self.call("run", "small.yaml", "--on", self.redis.url, "--stage", "2s:20/s")
        self.assertIn("for random arrivals, use --set load.loop=poisson", staged.text)
        self.assertNotIn("evenly spaced", self.call(*run, "167/s:random").text)
        meeting = self.call("run", "small.yaml", "--on", self.redis.url, "--rate", "200/s",
                            "--hold", "8ms")
        self.assertNotIn("evenly spaced", meeting.text)
        table = self.call("table", *STOCK, "--on", self.mysql.url, "--locks", OPTIMISTIC, "--rate",
                          "10/s", "--repeats", "1")
        self.assertIn("--rate 10/s:random", table.text)

    def test_a_setting_counts_although_it_is_the_default(self):
        (self.path / "slow.py").write_text(SLOW_ADAPTER)
        error = self.refusal("run", "small.yaml", "--on", self.redis.url, "--client", "slow.py",
                             "--set", "options.start=100", "--set", "options.hello_within=5s")
        self.assertRegex(error, r"\b5 ?s\b")

    def test_a_table_takes_a_job_bare_lock_names_and_limits(self):
        rows = self.rows("--on", self.redis.url, "--locks", "setnx,lua", "small.yaml")
        self.assertCountEqual([row["lock"] for row in rows], ["redis/setnx", "redis/lua"])
        table = ("table", "small.yaml", "--on", self.redis.url, "--locks", "lua", "--repeats", "1")
        missed = self.call(*table, "--require", "tps>100000/s")
        self.assertEqual(missed.returncode, 1, missed.text)
        self.assertIn("no lock meets the requirements", missed.text)
        self.assert_passed_or_noisy(self.call(*table, "--require", "tps>1/s"))

    def test_a_bare_lock_name_needs_a_target_that_decides(self):
        self.assertIn("mysql/for_update or postgres/for_update",
                      self.refusal("run", "small.yaml", "--lock", "for_update"))
        (self.path / "bare.yaml").write_text(JOB + "lock: for_update\n")
        for command in (("run", "bare.yaml"), ("run", "small.yaml", "--lock", "for_update"),
                        ("doctor", "--set", "lock=for_update"),
                        ("audit", "--lock", "for_update", "--case", "exclusion.one-process")):
            self.assertIn("mysql/for_update", self.call(*command, "--on", self.mysql.url).text)

    def test_faults_takes_a_job_and_limits(self):
        (self.path / "cut.yaml").write_text(
            JOB.replace("1s}", "3s}") + "faults: [{do: stall, who: servers, at: 300ms, for: 500ms}]")
        done = self.call("faults", "cut.yaml", "--on", self.redis.url, "--locks", "lua",
                         "--require", "tps>100000/s")
        self.assertEqual(done.returncode, 1, done.text)
        self.assertIn("tps>100000/s", done.text)
        self.assertIn("has no faults", self.refusal("faults", "small.yaml", "--locks", "lua"))

    def test_list_searches_descriptions(self):
        found = json.loads(self.call("list", "pessimistic", "--format", "json").stdout)
        self.assertEqual([lock["lock"] for lock in found],
                         ["mysql/for_update", "postgres/for_update"])
        self.assertIn("no lock has", self.refusal("list", "quantum"))

    def test_a_lock_that_fits_no_target_names_its_url_form(self):
        for command in (("run", "small.yaml"), ("table",), ("faults", "holder_killed"),
                        ("capacity", "small.yaml", "--slo", "p99<100ms")):
            error = self.refusal(*command, "--on", "redis+cluster://127.0.0.1:1", "--lock",
                                 "redis/redlock")
            self.assertIn("redis+independent://h1,h2,h3", error)

    def test_all_errors_of_a_job_are_reported_together(self):
        (self.path / "typos.yaml").write_text(
            JOB + "lock: luaa\nleese: 1s\nwiat: 1s\noperations: {a: {weight: 1, hodl: 1ms, kyes: one}}\n")
        for command in (("run",), ("table",), ("capacity", "--slo", "p99<1s"), ("job", "explain"),
                        ("gate", "--candidate", "hold=1ms"), ("faults",)):
            error = self.refusal(*command, "typos.yaml", "--set", "sede=1", "--hold", "5")
            for typo in ("luaa", "leese", "wiat", "hodl", "kyes", "sede", "--hold"):
                self.assertIn(typo, error, command)

    def test_everything_that_does_not_fit_a_lock_is_reported_together(self):
        error = self.refusal("run", "small.yaml", "--on", self.redis.url, "--lock", "setnx", "--set",
                             "read_share=0.5", "--set", "options.nope=1", "--set", "reentrancy=2")
        self.assertRegex(error, "3 errors: read_share: .* options.nope: .* reentrancy: ")

    def test_a_side_of_a_gate_takes_a_rate_and_a_number_of_clients(self):
        gate = self.start("gate", "small.yaml", "--on", self.redis.url, "--quick", "--out", "out",
                          "--baseline", "clients=6 rate=90/s:random", "--candidate", "clients=6")
        wait_for(lambda: gate.poll() is not None or self.runs("out"), "the baseline")
        gate.send_signal(signal.SIGINT)
        self.finish(gate)
        self.assertRegex(self.runs("out")[0]["provenance"]["job"],
                         r"(?s)loop: poisson.*instances: 2.*clients: 3.*rate: 90/s")

    def test_a_setting_without_effect_is_refused_with_its_cause(self):
        self.assertRegex(self.refusal("run", "spike", "--on", "memory:", "--duration", "1s"),
                         "--duration: has no effect, because load.stages")
        run = ("run", "small.yaml", "--on", "memory:")
        self.assertIn("not using --set stop.samples, because --duration sets the exact length",
                      self.call(*run, "--duration", "1s", "--set", "stop.samples=9999").text)
        self.assertIn("--rate: contradicts load.loop=open",
                      self.refusal(*run, "--rate", "9:random", "--set", "load.loop=open"))
        self.assertRegex(self.refusal("table", "--locks", "lua,setnx", "--set", "lock=redis/getset"),
                         "--set lock: cannot be combined with --locks")

    def test_a_user_who_passes_the_arguments_of_a_gate_is_not_taken_for_one(self):
        run = ("run", "spike", "--quiet", "--explain", "--set=seed=1", "--set=stop.duration=3s")
        self.assertEqual(self.refusal(*run, "--set=floor=50ms"), self.refusal(*run))

    def test_a_long_round_trip_does_not_fail_the_first_contact(self):
        done = self.call("run", "one_client", "--on", self.redis.url, "--set", "rtt=300ms",
                         "--duration", "2s", "--out", "out")
        self.assertNotEqual(done.returncode, 2, done.text)
        self.assertGreater(self.runs("out")[0]["counts"]["granted"], 0)

    def test_job_show_hides_a_password(self):
        (self.path / "rows.yaml").write_text(
            JOB + "resource: {write: locked, target: 'mysql://app:hunter22@db/app'}\n")
        for more in ((), ("--hold", "1ms")):
            self.assertIn("mysql://app:***@db", self.call("job", "show", "rows.yaml", *more).text)

    def test_a_candidate_that_is_too_slow_for_its_samples_is_a_regression(self):
        (self.path / "slow.py").write_text(SLOW_ADAPTER)
        gate = ("gate", "one_client", "--on", self.redis.url, "--client", "slow.py")
        rows = ("--set", "resource.write=locked", "--set", f"resource.target={self.mysql.url}")
        for more in (("--candidate", "options.delay=0.25"),
                     ("--candidate", "options.delay=0.25", *rows),
                     # Less than twice as slow, and only the baseline fills its blocks.
                     ("--baseline", "options.delay=0.03", "--candidate", "options.delay=0.055",
                      "--quick", "--set", "stop.duration=300ms", "--set", "stop.at_most=1s",
                      "--set", "warmup=0s")):
            done = self.call(*gate, *more)
            self.assertEqual(done.returncode, 1, done.text)
            self.assertIn("REGRESSION", done.text)

    def test_a_pool_applies_to_the_rows_of_a_lock_without_connections(self):
        rows = self.rows("stock", "--on", "memory:", "--on", self.mysql.url, "--locks",
                         "memory/lock,mysql/for_update", "--connections", "pool(2)")
        self.assertEqual([row["measured"] for row in rows], [True, True])
        [run] = [run for run in self.runs("out") if run["run"]["lock"] == "memory/lock"]
        self.assertIn("connections: pool(2)", run["provenance"]["job"])
        self.assertEqual(run["writes"]["lost_updates"], 0)

    def test_one_value_starts_no_sweep_and_one_client_has_no_hand_off(self):
        capacity = ("capacity", "many_keys", "--on", "memory:", "--keys", "zipf(100000, 0.99)",
                    "--slo", "p90<500ms", "--budget", "20s", "--cell", "4s", "--format", "json")
        plain = self.start(*capacity, "--out", "plain")
        swept = self.start(*capacity, "--clients", "1,1", "--out", "swept")
        self.assertEqual(json.loads(self.finish(plain).stdout)["sweep"], [])
        cells = json.loads(self.finish(swept).stdout)["sweep"]
        self.assertEqual([cell["handoff_mean_s"] for cell in cells], [0, 0])

    def on_terminal_until_server_dies(self, runs, *arguments):
        """Kills the server once this many runs have begun. Returns status and text."""
        with Servers("redis") as server:
            screen, terminal = os.openpty()
            process = self.enterContext(subprocess.Popen(
                [LOCKMARK, *arguments, "--on", server.url, "--set", "give_up_after=1s", "--quiet",
                 "--out", "out"], cwd=self.path, stdout=terminal, stderr=terminal,
                env=dict(os.environ, NO_COLOR="1", XDG_RUNTIME_DIR=str(self.path))))
            self.addCleanup(process.kill)
            os.close(terminal)
            wait_for(lambda: len(list(self.path.glob("out/**/run.json"))) >= runs, "the runs")
            enough = commands_at(server.port) + 500
            wait_for(lambda: commands_at(server.port) > enough, "more load")
            os.kill(*server.pids.values(), signal.SIGKILL)
            text = subprocess.run(["cat"], stdin=screen, capture_output=True, text=True,
                                  check=False).stdout
            os.close(screen)
            return process.wait(), " ".join(text.split())

    def test_a_run_that_loses_its_server_prints_the_error_once_and_then_its_results(self):
        status, text = self.on_terminal_until_server_dies(1, "run", "small.yaml", "--duration", "1m")
        self.assertEqual((status, text.count("replied for 1s")), (2, 1), text)
        self.assertRegex(text, r"replied for 1s.* TPS [\d.,]+ grants/s.* p50 .*INCOMPLETE")

    def test_a_table_that_loses_its_server_prints_the_error_once(self):
        status, text = self.on_terminal_until_server_dies(2, "table", "small.yaml", "--locks",
                                                          "lua,setnx")
        self.assertEqual((status, text.count("ERROR:"), text.count("lockmark: redis/")), (2, 1, 0),
                         text)
        self.assertRegex(text, r"redis/lua +[>=]*\d")

    def test_a_gate_that_loses_its_server_shows_its_pairs(self):
        status, text = self.on_terminal_until_server_dies(
            5, "gate", "one_client", "--candidate", "lock=setnx", "--history", "history.jsonl")
        self.assertEqual((status, text.count("run failed")), (2, 1), text)
        self.assertRegex(text, r"\d pairs? .* p50 ")
        self.assertNotIn("LOCKMARK_GATE", text)
        self.assertEqual((self.path / "history.jsonl").read_text(), "")
        [folder] = self.path.glob("out/gate-*")
        self.assertIn("run failed", self.call("report", folder).text)


if __name__ == "__main__":
    main()
