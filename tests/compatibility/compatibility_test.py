"""Checks a binary against every recorded release: compatibility_test.py BINARY [TEST...]"""
import csv
import json
import re
import shutil
import sys
import tempfile
import unittest
from pathlib import Path

import interface

HERE = Path(__file__).resolve().parent
# The releases before 1.0.0 have only stored results, because their interface is not supported.
RELEASES = {file.parent.name: json.loads(file.read_text())
            for file in sorted(HERE.glob("releases/*/interface.json"))}
# The keys below these paths are data: they depend on the server, the build or the run's timing.
DATA_KEYS = re.compile(
    r"/cost_per_acquire/server\w*/(cmd|cpu_us|fsync_us|lock_calls)\.|/libraries/|/marks/")


def has_field(current, field):
    """A field below a null or an empty container counts as present: this run has no value."""
    parts = field.rstrip("?").split("/")
    path = "/".join(parts)
    if any("/".join(parts[:n + 1]) + "?" in current for n in range(1, len(parts))):
        return True
    return path in current or field.endswith("?") and any(f.startswith(path + "/") for f in current)


class Compatibility(unittest.TestCase):
    maxDiff = None

    def setUp(self):
        self.assertGreaterEqual(len(RELEASES), 1)
        self.directory = Path(self.enterContext(tempfile.TemporaryDirectory()))
        shutil.copytree(HERE / "releases", self.directory, dirs_exist_ok=True)
        self.lockmark = interface.Lockmark(sys.argv[1], self.directory)

    def stored(self, pattern):
        files = sorted(self.directory.glob(pattern))
        self.assertTrue(files, pattern)
        return files

    @staticmethod
    def missing(section, is_present):
        return [f"{name}: {group}: {item}" for name, release in RELEASES.items()
                for group, items in release[section].items()
                for item in items if not is_present(group, item)]

    def test_commands_flags_and_names_exist(self):
        now = interface.names(self.lockmark)
        self.assertEqual(self.missing("names", lambda group, item: item in now.get(group, ())), [])

    def test_urls_limits_and_lock_options_are_accepted(self):
        self.assertIn("no such option", self.lockmark.refusal("--on memory: --set options.x=1"))
        released = sorted({a for release in RELEASES.values() for a in release["arguments"]})
        refusals = {arguments: self.lockmark.refusal(arguments) for arguments in released}
        refused = [f"{a}: {error}" for a, error in refusals.items() if error is not None]
        self.assertEqual(len(refused), 0, "".join(refused))

    def test_json_fields_csv_columns_and_metrics_exist(self):
        now = interface.outputs(self.lockmark)
        self.assertIn("lockmark_attempts_total", now["labels"])
        missing = self.missing("json", lambda file, field: DATA_KEYS.search(field)
                               or has_field(now["json"][file], field))
        missing += self.missing("csv", lambda file, column: column in now["csv"][file])
        missing += self.missing("labels", lambda metric, label: metric not in now["labels"]
                                or label in now["labels"][metric])
        for release in RELEASES.values():
            missing += set(release["metrics"]) - interface.documented_metrics(HERE.parent.parent)
        self.assertEqual(missing, [])

    def test_shipped_jobs_open_by_name_and_as_copies(self):
        jobs = [job for release in RELEASES.values() for job in release["jobs"].items()]
        listed = re.findall(r"(?m)^\S+", self.lockmark.output("job", "list"))
        for name, text in sorted(set(jobs)):
            with self.subTest(name):
                self.assertIn(name, listed)
                (self.directory / "copy.yaml").write_text(text)
                self.lockmark.output("job", "explain", "copy.yaml")

    def test_stored_jobs_keep_every_key_and_value(self):
        for job in self.stored("*/run/*/job.yaml"):
            shown = self.lockmark.output("job", "show", job, "--set", "seed=1")
            self.assertEqual(set(job.read_text().splitlines()) - set(shown.splitlines()), set())
            self.assertNotIn("prefix", shown)  # which a release would refuse

    def test_stored_runs_open_in_every_format(self):
        for file in self.stored("*/run/*/run.json") + self.stored("*/faults/*/run.json"):
            for form in ("text", "md", "json", "junit", "html"):
                report = self.lockmark.output("report", file.parent, "--format", form)
                self.assertIn("redis/lua", report)
            table = self.lockmark.output("report", file.parent, "--format", "csv")
            row = next(csv.DictReader(table.splitlines()))
            stored = json.loads(file.read_text())
            self.assertEqual(float(row["tps"]), stored["tps"])
        for file in self.stored("*/run/*/timeline.jsonl"):
            table = self.lockmark.output("report", file.parent, "--format", "csv", "--timeline")
            self.assertEqual(table.count("\n"), file.read_text().count("\n") + 1)
        matrix = self.lockmark.output("report", *self.stored("*/faults/*"), "--format", "faults")
        self.assertIn("holder_killed", matrix)

    def test_a_table_resumes_without_repeating_its_runs(self):
        for index in self.stored("*/table/table_runs.json"):
            before = json.loads(index.read_text())["runs"]
            self.lockmark.output(*interface.TABLE, "--repeats", "2", "--resume", index.parent)
            after = json.loads(index.read_text())["runs"]
            self.assertEqual(after[:-1], before)
            self.assertEqual(after[-1]["repetition"], 1)

    def test_a_table_resumes_without_its_options_unless_its_job_has_changed(self):
        for index in self.stored("*/table/table_runs.json"):
            before = index.read_text()
            (self.directory / "small.yaml").write_text(interface.JOB.replace("10ms", "11ms"))
            refused = self.lockmark.call("table", "--resume", index.parent)
            # If the index has the text of the job, lockmark quotes the changed line.
            has_text = "hold: 10ms" in before
            self.assertIn("'hold: 10ms' is now 'hold: 11ms'" if has_text
                          else "hold is 10ms in the stored run but 11ms", refused.stderr)
            self.assertEqual(index.read_text(), before)
            (self.directory / "small.yaml").write_text(interface.JOB)
            rows = json.loads(self.lockmark.output("table", "--resume", index.parent,
                                                   "--format", "json"))
            self.assertEqual([row["run"] for row in rows], [json.loads(before)["runs"][0]["run"]])

    def test_stored_results_open_in_every_format_with_their_values(self):
        def contains(now, stored):
            if isinstance(stored, dict):
                # The stored table had reservations only for tails that it does not show.
                if "bound_metrics" in stored and stored.get("command_grade") == "qualified":
                    stored = {**stored, "grade": "pass", "headline": "PASS", "command_grade": "pass"}
                return all(key in now and contains(now[key], stored[key]) for key in stored)
            if isinstance(stored, list):
                return len(now) == len(stored) and all(map(contains, now, stored))
            return now == stored

        for command in ("table", "capacity", "gate", "faults", "claims", "audit"):
            for file in self.stored(f"**/{command}.json"):
                with self.subTest(file):
                    for form in ("text", "md", "csv", "junit", "html"):
                        report = self.lockmark.output("report", file.parent, "--format", form)
                        self.assertTrue(report.strip(), form)
                    now = self.lockmark.output("report", file.parent, "--format", "json")
                    self.assertTrue(contains(json.loads(now), json.loads(file.read_text())), now)

    def test_a_stored_accept_file_is_read(self):
        for file in self.stored("**/accept.txt"):
            audit = "audit --on local:redis --lock redis/setnx --case acquire.* --quiet".split()
            self.lockmark.output(*audit, "--accept", file)

    def test_a_gate_uses_stored_baselines_and_histories(self):
        for name in (file.parent.name for file in self.stored("*/history.jsonl")):
            self.lockmark.output(*interface.GATE, "--against", *self.stored(f"{name}/gate/*"),
                                 "--set", "prefix=app:", "--out", f"new-{name}",
                                 "--history", f"{name}/history.jsonl", "--otava", "otava.csv")
            rows = list(csv.DictReader(self.lockmark.read("otava.csv").splitlines()))
            self.assertEqual([row["job"] for row in rows], ["one_client"] * 2)
            self.assertEqual(float(rows[0]["commands_per_acquire"]), 2)


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1] + sys.argv[2:])
