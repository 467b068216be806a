"""The last line begins with the main fact, and a name has one meaning on a screen."""
import json
import re
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parent.parent / "support"))
from support import Case, main

SHORT = ["--duration", "2s", "--set", "floor=0s", "--set", "warmup=0s"]
# Each of the two requests per second is released long before the next.
APART = ["--on", "memory:", "--rate", "2/s", "--hold", "1ms", *SHORT]
OVERLOADED = ["--on", "memory:", "--rate", "20/s", "--hold", "200ms", "--wait", "100ms",
              "--clients", "16", *SHORT]


class Quick(Case):
    def screen(self, *arguments):
        """Returns the text as one line, and the conclusion. Noise may make the run INVALID."""
        out = self.path / f"out{len(list(self.path.iterdir()))}"
        done = self.call(*arguments, "--quiet", "--out", out)
        self.assert_passed_or_noisy(done)
        [run, *_] = out.glob("**/run.json")
        return " ".join(done.stdout.split()), json.loads(run.read_text())["conclusion"]

    def assert_last_line(self, arguments, pattern, grades):
        for form in ([], ["--brief"]):
            text, conclusion = self.screen(*arguments, *form)
            if conclusion["exit_status"] == 0:
                self.assertRegex(text, pattern)
                self.assertIn(conclusion["grade"], grades)
                self.assertRegex(conclusion["headline"], "^PASS")

    def test_a_run_without_contention_says_so(self):
        self.assert_last_line(["run", "contended", *APART],
                              r" result mutual exclusion was not tested: .* nothing contended .*PASS",
                              ("pass", "qualified"))

    def test_an_overloaded_run_begins_with_the_overload(self):
        self.assert_last_line(["run", "contended", *OVERLOADED],
                              r" result overloaded: .*only \d+ % .*\(PASS with reservations\)",
                              ("qualified",))

    def test_a_growing_queue_meets_no_limit_that_a_longer_run_would_break(self):
        done = self.call("run", "contended", "--on", "memory:", "--rate", "20/s", "--hold", "100ms",
                         "--wait", "60s", "--clients", "100", *SHORT, "--require", "success_rate>90%",
                         "--require", "p50<30s", "--require", "success_rate>5%", "--out", "out")
        (run,) = self.runs("out")
        self.assertEqual((run["success_rate"], done.returncode), (1, 3), done.text)
        found = {o["subject"] or o["kind"]: o for o in run["conclusion"]["obligations"]}
        for limit in ("success_rate>90%", "p50<30s"):
            self.assertEqual(found[f"--require {limit}"]["state"], "unknown")
        if run["verdict"]["valid"]:
            self.assertEqual(found["--require success_rate>5%"]["state"], "proven")
            self.assertRegex(found["advisory"]["text"], r"^overloaded: .* only \d+ % of the rate")

    def test_a_table_begins_with_its_main_fact(self):
        table = ["table", "--scenarios", "contended", "--locks", "memory/lock", "--repeats", "1"]
        for load, pattern in ((APART, r"Nothing contended; it is unknown .* \(PASS"),
                              (OVERLOADED, r"overloaded: .*\d+ % .*; the lock held \(PASS with")):
            text, conclusion = self.screen(*table, *load, "--brief")
            if conclusion["exit_status"] == 0:
                self.assertRegex(text, pattern)

    def test_a_limit_on_the_lock_wait_is_not_shown_as_the_latency_of_a_write(self):
        done = self.call("run", "stock", "--on", "local:postgres", "--lock", "postgres/for_update",
                         "--hold", "20ms", "--keys", "own", "--require", "p50<10s",
                         "--fail", "max>20s", "--require", "operation_p50<10s", "--brief", *SHORT)
        limits = done.stdout[done.stdout.index("  limits"):]
        self.assertEqual(re.findall(r"(?<![\w.])(?:p50|max)\b", limits), [], limits)
        for name in ("acquire_p50<10s", "acquire_max>20s", "operation_p50<10s"):
            self.assertIn(name, limits)


if __name__ == "__main__":
    main()
