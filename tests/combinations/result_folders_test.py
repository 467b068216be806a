"""No command destroys or changes the result of another, and --out shows the latest."""
import concurrent.futures
import json
import re
import shutil
import signal
import subprocess
import sys
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1] / "support"))
from support import LOCKMARK, ROOT, Case, Servers, main, wait_for

sys.path.append(str(ROOT / "tests/compatibility"))
import interface

RELEASES = ROOT / "tests/compatibility/releases"
SHORT = ("--scenarios", "small.yaml", "--duration", "300ms")
TABLE = ("table", "--on", "memory:", "--locks", "memory/lock", *SHORT)
OTHER_TABLE = ("table", "--on", "memory:", "--locks", "memory/try_lock", *SHORT, "--repeats", "1")


def contents(folder):
    return {file.relative_to(folder): file.read_bytes()
            for file in folder.rglob("*") if file.is_file()}


class Quick(Case):
    def read(self, name):
        return json.loads((self.path / name).read_text())

    def named_folder(self, done):
        return self.path / re.search(r"table and run folders: (\S+)", done.stderr)[1]

    def assert_is_latest(self, folder):
        files = [file for file in folder.iterdir() if file.is_file()]
        self.assertEqual(len(files), 7)
        for file in files:
            shown = folder.parent / file.name
            self.assertFalse(shown.is_symlink())
            self.assertEqual(shown.read_bytes(), file.read_bytes(), file.name)
        for row in self.read(folder.parent / "table.json"):
            self.assertTrue((folder.parent / row["run"] / "run.json").is_file())

    def start_endless_table(self, *arguments):
        process = self.start(*arguments, "--repeats", "1000")
        index = self.path / "runs/table_runs.json"
        wait_for(lambda: index.exists() and self.read(index)["runs"], "the first run")
        return process

    def test_the_hint_of_an_interrupted_table_resumes_that_table(self):
        process = self.start_endless_table(*TABLE)
        process.send_signal(signal.SIGINT)
        first = self.path / re.search(r"table --resume (\S+)", self.finish(process).stderr)[1]
        before = contents(first)
        second = self.named_folder(self.call(*OTHER_TABLE))
        self.assertEqual(contents(first), before)
        self.assert_is_latest(second)
        self.assertIn("memory/try_lock", self.call("report", "runs").stdout)
        self.assertEqual(self.named_folder(self.call("table", "--resume", "runs")), second)

        before = contents(second)
        repeats = len(self.read(first / "table_runs.json")["runs"]) + 1
        done = self.call("table", "--resume", first, "--repeats", repeats, "--format", "json")
        self.assertEqual([(row["lock"], len(row["runs"])) for row in json.loads(done.stdout)],
                         [("memory/lock", repeats)])
        self.assertEqual(contents(second), before)
        self.assert_is_latest(first)

    def test_two_tables_at_once_keep_their_own_verdicts(self):
        with Servers("redis") as redis:
            table = ("table", "--on", redis.url, "--locks", "redis/lua", "--scenarios",
                     "small.yaml", "--keys", "one", "--hold", "50ms")
            healthy = self.start_endless_table(*table)
            running = self.path / "runs" / self.read("runs/table_runs.json")["folder"]
            self.assertIn("is using", self.call("table", "--resume", running).text)
            broken = self.call(*table, "--lease", "10ms", "--repeats", "1")
            self.assertEqual(broken.returncode, 1, broken.text)
            runs = len(self.read(running / "table_runs.json")["runs"])
            wait_for(lambda: len(self.read(running / "table_runs.json")["runs"]) > runs, "a run")
            self.assert_is_latest(self.named_folder(broken))
            healthy.send_signal(signal.SIGINT)
            self.assert_is_latest(self.named_folder(self.finish(healthy)))
        page = self.path / re.search(r"\S+/report\.html", broken.stdout)[0]
        self.assertIn("NOT HELD", page.read_text())
        self.assertEqual(self.read(page.parent / "table_verdict.json")["exit_status"], 1)
        self.assertNotEqual(self.read(running / "table_verdict.json")["exit_status"], 1)

    def test_a_table_of_any_release_is_kept_and_resumes(self):
        (self.path / "small.yaml").write_text(interface.JOB)
        (self.path / "targets.yaml").write_text("mem: 'memory:'\n")
        for release in ("0633940", "4bd6b74c"):
            out = self.path / release
            shutil.copytree(RELEASES / release / "table", out)
            before = contents(out)
            latest = self.named_folder(self.call(*OTHER_TABLE, "--out", out))
            [kept] = set(out.glob("table-*")) - {latest}
            self.assertEqual(contents(kept), before)
            self.assert_passed_or_noisy(
                self.call(*interface.TABLE, "--repeats", "2", "--resume", kept))
            self.assertEqual([run["repetition"] for run in self.read(kept / "table_runs.json")["runs"]],
                             [0, 1])

    def test_an_earlier_fault_study_is_kept_and_opens(self):
        shutil.copytree(RELEASES / "4bd6b74c/results/faults", self.path / "runs/faults")
        before = self.call("report", "runs/faults", "--format", "json").stdout
        self.call("faults", "work_outlives_lease", "--on", "local:redis", "--locks", "redis/lua",
                  "--duration", "1s")
        self.assertIn("work_outlives_lease", self.call("report", "runs/faults").stdout)
        reports = [self.call("report", folder, "--format", "json").stdout
                   for folder in self.path.glob("runs/faults/faults-*")]
        self.assertEqual(sorted(report == before for report in reports), [False, True])

    def test_a_result_can_be_moved_uploaded_and_deleted(self):
        first = self.named_folder(self.call(*OTHER_TABLE))
        report = self.call("report", first, "--format", "json").stdout
        shutil.copytree(self.path / "runs", self.path / "followed")
        shutil.copytree(self.path / "runs", self.path / "skipped", ignore=lambda folder, names: [
            name for name in names if (self.path / folder / name).is_symlink()])
        shutil.move(first, self.path / "moved")
        for folder in ("followed", "skipped", "moved"):
            self.assertEqual(self.call("report", folder, "--format", "json").stdout, report)
        self.assert_passed_or_noisy(self.call("table", "--resume", "moved", "--repeats", "2"))
        self.assertFalse((self.path / "table.json").exists())
        self.call(*TABLE, "--repeats", "2")
        self.assertEqual(len(list(self.path.glob("runs/*-small.yaml"))), 2)
        folders = [f"{entry}/" for entry in (self.path / "runs").iterdir() if entry.is_dir()]
        self.assertEqual(len(json.loads(self.call("report", *folders, "--format", "json").stdout)), 2)

    def test_a_command_that_measures_nothing_leaves_no_trace(self):
        self.call(*OTHER_TABLE)
        before = contents(self.path / "runs")
        refused = self.call(*TABLE, "--set", "options.typo=1")
        self.assertEqual(refused.returncode, 2, refused.text)
        self.assertEqual(contents(self.path / "runs"), before)

    def test_the_earlier_verdict_is_gone_before_the_warm_up_ends(self):
        first = self.named_folder(self.call(*OTHER_TABLE))
        self.start(*TABLE, "--set", "warmup=10m")
        wait_for(lambda: not (self.path / "runs/table.json").exists(), "the new table")
        self.assertEqual(self.read("runs/table_verdict.json")["grade"], "undecided")
        self.assertTrue((first / "table.json").exists())

    def test_gates_that_start_together_share_only_their_history(self):
        gates = [self.start(*interface.GATE, "--candidate", "hold=4ms", "--history", "history")
                 for _ in range(2)]
        self.assertNotIn(2, [self.finish(gate).returncode for gate in gates])
        self.assertEqual(len(list(self.path.glob("runs/gate-*/gate.json"))), 2)
        self.assertEqual(len((self.path / "history").read_text().splitlines()), 2)

    def test_commands_can_write_one_junit_file_at_once(self):
        command = [LOCKMARK, "report", RELEASES / "4bd6b74c/results/faults", "--junit", "junit.xml"]
        with concurrent.futures.ThreadPoolExecutor(8) as pool:
            errors = pool.map(lambda _: subprocess.run(
                command, cwd=self.path, capture_output=True, check=False).stderr, range(32))
            self.assertEqual(set(errors), {b""})
        self.assertIn("</testsuites>", (self.path / "junit.xml").read_text())


if __name__ == "__main__":
    main()
