"""Systems whose true behavior is known get the right verdict, in every output."""
import csv
import io
import json
import os
import re
import signal
import socket
import subprocess
import sys
from pathlib import Path

HERE = Path(__file__).resolve().parent
sys.path.insert(0, str(HERE.parent / "support"))
from support import Case, Servers, main, wait_for  # noqa: E402

CLIENT = ["--on", "local:redis", "--client", HERE / "flawed_lock.py"]
ALWAYS_GRANTS = ["--on", "memory:", "--locks", "faulty/lock", "--set", "options.two_holders=1"]
BRIEF = ["--duration", "1s", "--set", "warmup=100ms", "--set", "floor=0s"]


def flaw(name):
    return [*CLIENT, "--set", f"options.flaw={name}"]


def banner(html):
    return re.search(r'<div class="verdict (\w+)', html)[1]


class Quick(Case):
    def expect(self, status, parts, *arguments):
        done = self.call(*arguments)
        self.assertEqual(done.returncode, status, done.text)
        for part in parts:
            self.assertIn(part, done.text)
        return done

    def report(self, *arguments, form):
        return self.expect(0, [], "report", *arguments, "--format", form).stdout

    def gate(self, name, parts, *options):
        self.expect(1, ["REGRESSION", *parts], "gate", "one_client", "--quick", *CLIENT,
                    "--candidate", f"options.flaw={name}", "--out", "gate", *options)
        for form in ("text", "md", "html", "json", "junit"):
            text = " ".join(self.report("gate", form=form).replace("&lt;", "<").split())
            for part in parts:
                self.assertIn(part, text.replace("\\", ""), form)

    def wait_for_load(self, out, runs=1):
        wait_for(lambda: len(list((self.path / out).glob("*/run.json"))) >= runs, "the load")

    def test_the_gate_fails_a_candidate_that_is_no_lock(self):
        self.gate("no_lock", ["two holders"])

    def test_the_gate_fails_a_candidate_with_errors_and_quotes_them(self):
        self.gate("release_errors", ["RuntimeError: release failed"], "--metrics", "success_rate")

    def test_the_gate_does_not_blame_the_candidate_for_errors_of_both_sides(self):
        for seed in ("1", "2"):
            done = self.expect(3, ["INVALID"], "gate", "one_client", "--quick", *flaw("many_errors"),
                               "--candidate", "options.unused=1", "--seed", seed)
            self.assertNotIn("against 0 %", done.text)
            self.expect(1, ["pool exhausted"], "gate", "one_client", "--quick", *CLIENT,
                        "--candidate", "options.flaw=many_errors", "--seed", seed)

    def test_lost_locks_are_a_reservation_in_every_command(self):
        renewing = ["--hold", "200ms", "--lease", "300ms", "--set", "renew=true", "--clients", "2"]
        self.call("run", "contended", *BRIEF, *renewing, *flaw("loses_renewals"))
        [run] = self.runs("runs")
        self.assertIn("failed to extend", json.dumps(run["conclusion"]))
        self.call("table", "--scenarios", "one_client", "--repeats", "1", *BRIEF,
                  *flaw("loses_locks"), "--out", "table")
        self.assertRegex(self.report("table", form="text"), r"\[\d\] .* no longer held")
        self.call("capacity", "many_keys", "--slo", "p99<500ms", "--want", "50/s", "--budget", "20s",
                  "--cell", "4s", *flaw("loses_locks"), "--out", "capacity")
        self.assertIn("no longer held", self.report("capacity", form="json"))

    def test_a_maximum_covers_every_block_of_a_gate(self):
        self.gate("rare_hang", ["max<150ms"], "--require", "max<150ms")

    def test_a_lock_that_never_releases_is_stuck_in_every_command(self):
        for command in (["run", "contended"], ["run", "one_client"], ["table"],
                        ["capacity", "many_keys", "--want", "100/s", "--slo", "p99<100ms",
                         "--require", "yes"]):
            with self.subTest(command):
                self.expect(1, ["STUCK"], *command, *flaw("never_releases"))

    def test_a_lock_that_leaks_keys_gets_no_capacity_answer(self):
        self.expect(3, ["UNKNOWN", "leaks keys"], "capacity", "many_keys", "--want", "50/s",
                    "--slo", "p99<500ms", "--lease", "12s", *flaw("leaks"))

    def test_a_job_can_turn_the_probe_off(self):
        self.call("run", "contended", "--on", "memory:", *BRIEF, "--set", "probe=false")
        [run] = self.runs("runs")
        self.assertEqual(run["verdict"]["probe"]["state"], "off")
        self.assertNotEqual(run["conclusion"]["grade"], "pass")

    def test_refusals_and_errors_fail_a_limit(self):
        for name, limit, part in (("acquire_errors", "errors<1", "pool exhausted"),
                                  ("acquire_errors", "p99<100ms", "pool exhausted"),
                                  ("refuses_half", "p99<100ms", "p99<100ms")):
            with self.subTest(name=name, limit=limit):
                done = self.expect(1, ["FAILED", part], "run", "many_keys", "--rate", "200/s",
                                   "--duration", "4s", "--require", limit, *flaw(name))
                for wrong in ("kept up", "connection lost", "quieter machine"):
                    self.assertNotIn(wrong, done.text)

    def test_a_row_says_that_its_server_was_lost(self):
        with Servers("redis") as servers:
            process = self.start("table", "--on", servers.url, "--locks", "redis/lua",
                                 "--scenarios", "contended", "--repeats", "3", "--duration", "3s",
                                 "--set", "give_up_after=1s", "--out", "table")
            self.wait_for_load("table", 3)
            with socket.create_connection(("127.0.0.1", servers.port)) as connection:
                connection.sendall(b"SHUTDOWN NOSAVE\r\n")
            self.assertEqual(self.finish(process).returncode, 2)
        self.assertIn("server lost", (self.path / "table/table.md").read_text())
        self.assertEqual(banner((self.path / "table/report.html").read_text()), "bad")
        [row] = csv.DictReader(io.StringIO((self.path / "table/table.csv").read_text()))
        self.assertEqual((row["valid"], row["rank"], row["grade"]), ("false", "", "error"))
        lost = self.runs("table")[-1]
        self.assertEqual((lost["verdict"]["held"], lost["verdict"]["valid"]), (None, False))

    def test_a_starved_run_is_only_a_bound(self):
        pinned = ["taskset", "-c", str(min(os.sched_getaffinity(0)))]
        with subprocess.Popen([*pinned, "sh", "-c", "while :; do :; done"],
                              start_new_session=True) as busy:
            try:
                self.call("run", "peak", "--on", "local:redis", *BRIEF, launcher=pinned)
            finally:
                busy.kill()
        [run] = self.runs("runs")
        self.assertIn("starved", [reason["id"] for reason in run["verdict"]["messages"]])
        self.assertNotEqual(run["conclusion"]["grade"], "pass")

    def test_faults_show_lost_updates(self):
        self.expect(1, ["lost update"], "faults", "holder_paused", "--locks", "redis/lua",
                    "--topologies", "redis", "--format", "text", "--out", "faults")
        [cell] = json.loads((self.path / "faults/faults.json").read_text())
        self.assertGreater(cell["lost_updates"], 0)

    def test_a_table_with_own_keys_is_never_green(self):
        table = ["table", "--keys", "own", "--scenarios", "contended", "--repeats", "1", *BRIEF]
        self.expect(1, ["NOT HELD"], *table, *ALWAYS_GRANTS, "--out", "probed")
        self.assertEqual(banner(self.report("probed", form="html")), "bad")
        self.call(*table, *ALWAYS_GRANTS, "--set", "probe=false", "--out", "blind")
        self.assertEqual(banner(self.report("blind", form="html")), "doubtful")
        runs = sorted(self.path.glob("blind/*/run.json")) * 2
        self.assertEqual(banner(self.report(*runs, form="html")), "doubtful")

    def test_two_tables_without_a_common_row_decide_nothing(self):
        for out, scenario in (("a", "contended"), ("b", "one_client")):
            self.call("table", "--on", "memory:", "--locks", "memory/lock", "--scenarios", scenario,
                      "--repeats", "1", *BRIEF, "--out", out)
        self.assertEqual(banner(self.report("a", "b", form="html")), "doubtful")
        self.assertEqual(json.loads(self.report("a", "b", form="json"))["conclusion"]["grade"],
                         "undecided")

    def test_two_tables_of_bounds_decide_nothing(self):
        for out in ("a", "b"):
            self.call("table", "--on", "memory:", "--locks", "memory/lock", "--scenarios", "peak",
                      "--repeats", "2", *BRIEF, "--out", out)
        self.assertEqual(json.loads(self.report("a", "b", form="json"))["conclusion"]["grade"],
                         "undecided")
        self.assertNotIn("No difference", self.report("a", "b", form="text"))

    def test_a_killed_command_leaves_no_earlier_pass(self):
        table = ["table", "--on", "memory:", "--locks", "memory/lock", "--scenarios", "contended",
                 "--repeats", "1", "--out", "table", "--junit", "junit.xml"]
        self.call(*table, *BRIEF)
        process = self.start(*table, "--duration", "5m")
        self.wait_for_load("table", 2)
        wait_for(lambda: not (self.path / "table/table.json").exists(), "the old table to go")
        process.send_signal(signal.SIGKILL)
        self.finish(process)
        saved = json.loads((self.path / "table/table_verdict.json").read_text())
        self.assertEqual(saved["grade"], "undecided")
        self.assertIn("<error ", (self.path / "junit.xml").read_text())
        self.expect(2, ["UNDECIDED"], "report", "table")
        self.assertEqual(self.runs("table")[-1]["conclusion"]["grade"], "undecided")

    def test_an_unfinished_table_names_no_winner(self):
        process = self.start("table", "--on", "memory:", "--locks", "memory/lock,memory/write",
                             "--scenarios", "contended", "--repeats", "500", *BRIEF, "--out", "table")
        page = self.path / "table/report.html"
        wait_for(lambda: page.exists() and "memory/write</t" in page.read_text(), "both rows")
        html = page.read_text()
        process.kill()
        self.assertEqual(banner(html), "doubtful")
        self.assertNotIn("Highest TPS", html)


if __name__ == "__main__":
    main()
