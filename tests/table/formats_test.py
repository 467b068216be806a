"""Compares the formats of `lockmark table`: formats_test.py BINARY [TEST...]"""
import csv
import html
import json
import os
import re
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1] / "support"))
import host_noise

BINARY = sys.argv[1]
SHORT = [word for setting in ("warmup=0s", "floor=0s", "stop.duration=100ms", "stop.at_most=20s")
         for word in ("--set", setting)]
UNITS = {"ns": 1, "us": 1e3, "ms": 1e6, "s": 1e9, "%": 0.01, "": 1}


def terminal_rows(text):
    return [re.split(r" {2,}", line) for line in text.splitlines()
            if re.match(r"(memory|redis|etcd)\S*( [PD]+)?( \(\d+ unserved\))?( \[[\d,]+\])?  ",
                        line)]


def markdown_rows(text):
    return [[cell.strip() for cell in html.unescape(line).replace("\\", "").split("|")[1:-1]]
            for line in text.splitlines() if re.match(r"\| (memory|redis|etcd)", line)]


def html_rows(text):
    rows = re.findall(r"<tr><th scope=row>.*", re.split("<details>|Verdicts for", text)[0])
    return [[html.unescape(cell) for cell in re.findall(r"<t[hd] [^>]*>([^<]*)", row)]
            for row in rows]


def without_blanks(rows):
    return [[cell.strip() for cell in row if cell.strip()] for row in rows]


class TableTest(unittest.TestCase):
    def setUp(self):
        self.directory = Path(self.enterContext(tempfile.TemporaryDirectory()))

    def table(self, *arguments, environment=None):
        return subprocess.run([BINARY, "table", "--out", "out", *SHORT, *arguments],
                              cwd=self.directory, env=environment, capture_output=True,
                              encoding="utf-8", check=False)

    def read(self, name):
        return (self.directory / "out" / name).read_text(encoding="utf-8")


class SameNumbers(TableTest):
    def measure(self, *arguments):
        """Returns the cells that people see, and the rows that programs read."""
        done = self.table("--on", "memory:", "--locks", "memory/lock", "memory/try_lock",
                          *arguments)
        host_noise.assert_passed_or_noisy(done, self.directory)
        shown = terminal_rows(done.stdout)
        # A review has the safety class in words, and more metrics of a sweep.
        review = re.sub(r"(?s)\*\*p50 latency.*?(?=\*\*p99)", "", self.read("table.md"))
        review = review.replace("safe if the resource checks its token", "lease+token")
        for cells, in_review in zip(shown, without_blanks(markdown_rows(review)), strict=False):
            self.assertEqual(in_review[:len(cells)], cells)
        self.assertGreaterEqual(len(markdown_rows(review)), len(shown))
        self.assertEqual(without_blanks(html_rows(self.read("report.html"))), shown)
        rows = list(csv.DictReader(self.read("table.csv").splitlines()))
        for row, other in zip(rows, json.loads(self.read("table.json")), strict=True):
            other.update({f"{name}_ns": value for name, value in other["acquire_ns"].items()})
            for name in ("lock", "tps", "samples", "success_rate", "fairness", "p50_ns", "p99_ns"):
                if isinstance(other[name], float):  # one double can have several spellings
                    self.assertEqual(float(row[name]), other[name])
                else:
                    self.assertEqual(row[name], "" if other[name] is None else str(other[name]))
        return shown, rows

    def check(self, cell, rows, name, **wanted):
        wanted["lock"] = wanted["lock"].split()[0]  # without the numbers of its notes
        [row] = [row for row in rows if wanted.items() <= row.items()]
        if row[name] == "":
            self.assertEqual(cell, "-")
            return
        sign, digits, unit = re.fullmatch(r"([<>]=? ?)?([\d.,]+) ?(\S*)", cell).groups("")
        digits = digits.replace(",", "")
        last_digit = 10 ** -len(digits.partition(".")[2])
        self.assertAlmostEqual(float(digits), float(row[name].lstrip("> ")) / UNITS[unit],
                               delta=last_digit, msg=f"{name} of {wanted}")
        if not row[name].startswith(">"):
            self.assertEqual("=" in sign, name in row["bound_metrics"].split())

    def test_overview(self):
        shown, rows = self.measure("--hold", "200us", "--set", "load.think=1ms")
        self.assertEqual(len(shown), 2)
        columns = [("peak", "tps"), ("peak", "clients"), ("one_client", "p50_ns"),
                   ("contended", "success_rate"), ("contended", "p99_ns"), ("contended", "fairness")]
        for lock, *cells in shown:
            for cell, (scenario, name) in zip(cells, columns, strict=False):
                self.check(cell, rows, name, lock=lock, scenario=scenario)
        page = self.read("report.html")
        places = [page.index(part) for part in ("Highest TPS", "<table>", "<svg")]
        self.assertEqual(places, sorted(places))

    def test_sweep(self):
        shown, rows = self.measure("--sweep", "hold=100us,2ms", "--repeats", "1")
        for lines, name in ((shown[:2], "tps"), (shown[2:4], "p99_ns")):
            self.assertEqual(len(lines), 2)
            for lock, short, long, *_ in lines:
                self.check(short, rows, name, lock=lock, sweep="hold=100us")
                self.check(long, rows, name, lock=lock, sweep="hold=2ms")
        for row in rows:
            job = self.read(f"{row['run']}/job.yaml")
            self.assertIn(row["sweep"].replace("=", ": "), job)

    def test_topologies(self):
        shown, rows = self.measure("--preset", "topologies", "--hold", "10us",
                                   "--set", "load.think=0s")
        self.assertEqual(len(shown), 2)
        for backend, _, lock, *cells in shown:
            for cell, name in zip(cells, ("success_rate", "tps", "samples"), strict=False):
                self.check(cell, rows, name, lock=f"{backend}/{lock}")
            self.assertGreaterEqual(int(cells[2].replace(",", "")), 10_000)


class SweepVerdicts(TableTest):
    def words(self, *arguments):
        done = subprocess.run([BINARY, *arguments], cwd=self.directory, capture_output=True,
                              encoding="utf-8", check=False)
        return " ".join(done.stdout.split())

    def test_only_the_broken_value_fails(self):
        done = self.table("--on", "memory:", "--locks", "faulty/lock", "--hold", "1ms",
                          "--set", "stop.samples=100", "--repeats", "1",
                          "--sweep", "options.two_holders=0,5",
                          "--require", "errors<1", "--require", "violations<1")
        self.assertEqual(done.returncode, 1, done.stderr)
        rows = {row["sweep"][-1]: row for row in json.loads(self.read("table.json"))}
        self.assertRegex(rows["5"]["headline"], "^NOT HELD")
        self.assertNotEqual(rows["0"]["grade"], "fail")
        answer = "faulty/lock, options.two_holders: 0 meets the requirements"
        if not rows["0"]["valid"]:  # on a busy machine
            answer = "cannot tell for 0, because a run is INVALID"
        resumed = self.words("table", "--resume", "out", "--require", "errors<1",
                             "--sweep", "options.two_holders=0,5,7")
        for text in (" ".join(done.stdout.split()), resumed, self.words("report", "out"),
                     self.words("report", "out", "--format", "html")):
            self.assertIn(answer, text)
            self.assertRegex(text, r"5( and 7)? (does|do|did) not( pass)? \(NOT HELD\)")
        self.assertEqual([len(row["limits"]) for row in json.loads(self.read("table.json"))],
                         [2, 2, 2])
        self.assertEqual(self.words("report", "out", "--format", "junit").count("<failure"), 2)


class Page(TableTest):
    def test_fits_a_wide_and_a_narrow_screen(self):
        browser = Path(__file__).resolve().parents[2] / "harness/output/html/browser.py"
        for layout in ([], ["--sweep", "clients=2,4"], ["--scenarios", "contended"]):
            done = self.table("--on", "memory:", "--locks", "memory/lock", "memory/optimistic",
                              "--hold", "200us", "--repeats", "2", *layout)
            host_noise.assert_passed_or_noisy(done, self.directory)
            seen = subprocess.run([sys.executable, browser, "--views", "wide-light,narrow-light",
                                   self.directory / "out/report.html"],
                                  capture_output=True, check=True)
            for view in json.loads(seen.stdout)["report.html"].values():
                self.assertEqual((view["width"], view["clipped"], view["complaints"]),
                                 (view["asked_width"], 0, []), layout)


class Failures(TableTest):
    def test_a_server_that_does_not_start_costs_only_its_own_rows(self):
        broken = self.directory / "etcd"
        broken.write_text("#!/bin/sh\necho out of order\nexit 1\n")
        broken.chmod(0o700)
        environment = dict(os.environ, PATH=f"{self.directory}:{os.environ['PATH']}")
        done = self.table("--on", "local:etcd", "--on", "local:redis", "--repeats", "1",
                          "--locks", "etcd/mutex", "redis/lua", "--set", "stop.samples=20",
                          environment=environment)
        self.assertEqual(done.returncode, 2, done.stderr)
        etcd, redis = sorted(terminal_rows(done.stdout))
        self.assertIn("held, best-effort", redis)
        rows = json.loads(self.read("table.json"))
        # The CPU column is left out if no peak has a cost per cycle.
        columns = 6 + any(row["server_cpu_ns_per_cycle"] is not None
                          for row in rows if row["scenario"] == "peak")
        self.assertEqual(etcd[1:columns + 2], ["-"] * columns + ["not measured"])
        self.assertEqual(len(re.findall(r"(?m)^\[\d\] not measured: .*etcd", done.stdout)), 1)
        self.assertIn("Not measured: etcd/mutex.", done.stdout)
        self.assertEqual(len(re.findall(r"(?m)^redis/lua on redis: peak ", done.stderr)), 1)
        for row in rows:
            self.assertEqual(row["measured"], row["lock"] == "redis/lua")
            self.assertEqual(row["tps"] is not None, row["measured"])

    def test_a_bad_sweep_is_refused_before_anything_runs(self):
        for sweep, message in (("hold", "expected a job key"), ("hodl=1ms", "hodl"),
                               ("hold=1ms,fast", "--sweep hold=fast"), ("lock=a,b", "--locks"),
                               ("hold=1ms,1ms", "more than once"), ("clients=0", "positive")):
            done = self.table("--on", "memory:", "--locks", "memory/lock", "--sweep", sweep)
            self.assertEqual(done.returncode, 2, sweep)
            self.assertIn(message, done.stderr)
            self.assertFalse((self.directory / "out").exists())


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1] + sys.argv[2:])
