"""Shared options, --resume and `lockmark report`: saved_results_test.py BINARY CLASS"""
import csv
import json
import shutil
import sys
import tempfile
import unittest
import xml.etree.ElementTree as ET
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1] / "support"))
from backends import BACKENDS
from workspace import JOB, LOCKMARK, PASSWORD, ROOT, Workspace, redis_server, wait_for

TABLE = "table --on memory: --locks memory/lock --scenarios small.yaml --duration 300ms".split()
FORMATS = ("text", "md", "json", "csv", "junit", "html")


class SavedResults(unittest.TestCase):
    maxDiff = None

    def setUp(self):
        self.space = Workspace(self.enterContext(tempfile.TemporaryDirectory()))

    def refusal(self, *arguments, **options):
        done = self.space.call(*arguments, **options)
        self.assertEqual(done.returncode, 2, done.stderr)
        return done.stderr

    def contents(self, folder):
        return {file: file.read_bytes() for file in (self.space.path / folder).glob("*.*")
                if file.is_file()}

    def check_report(self, folder, command, printed):
        """`printed` is the command's own text output."""
        reports = {form: self.space.output("report", folder, "--format", form, statuses=[0])
                   for form in FORMATS}
        self.assertTrue(printed.startswith(reports["text"]), printed + reports["text"])
        folder = self.space.index_file(folder).parent
        self.assertEqual(reports["md"], (folder / f"{command}.md").read_text())
        self.assertEqual(json.loads(reports["json"]),
                         json.loads((folder / f"{command}.json").read_text()))
        self.assertGreater(len(list(csv.reader(reports["csv"].splitlines()))), 1)
        self.assertTrue(list(ET.fromstring(reports["junit"]).iter("testcase")))
        run = self.space.runs(folder)[0]
        for form, text in reports.items():
            for fact in (run["run"]["started_utc"][:4], run["provenance"]["host"]["cpu_model"],
                         run["provenance"]["server"]["server.version"]):
                self.assertIn(fact, " ".join(text.split()), form)
        return reports

    def test_a_table_of_clients_and_locks_is_reported_again(self):
        (self.space.path / "other").mkdir()
        shutil.copy(self.space.path / "my_lock.py", self.space.path / "other")
        printed = self.space.output(
            *"table --on local:redis --scenarios small.yaml --repeats 2 --duration 300ms".split(),
            *"--locks redis/setnx,redis/lua --client my_lock.py --client other/my_lock.py".split(),
            "--out", "out")
        reports = self.check_report("out", "table", printed)
        self.assertEqual([len(row["runs"]) for row in json.loads(reports["json"])], [2] * 4)
        for form in ("text", "md", "html"):
            self.assertIn("other/my_lock.py", reports[form])
            self.assertNotIn("exec/lock", reports[form])
        every_run = sorted(folder for folder in (self.space.path / "out").iterdir() if folder.is_dir())
        self.assertEqual(self.space.output("report", "--format", "md", *every_run), reports["md"])
        index = self.space.index("out")
        self.assertIn("hold: 5ms", index["jobs"]["small.yaml"])
        self.assertEqual(list(index["servers"]), ["redis"])
        self.assertEqual(set(index["files"]), {"my_lock.py", "other/my_lock.py"})

    def test_a_run_of_an_external_client_names_its_server_on_every_backend(self):
        client = f"options.command=python3 {ROOT}/tests/gate/slow_lock.py 0 starts"
        for backend in BACKENDS:
            row = next(csv.DictReader(self.space.output(
                "run", "one_client", "--on", f"local:{backend}", "--lock", "exec/lock", "--set", client,
                "--set", "probe=false",
                *"--duration 100ms --set warmup=0s --set floor=0s --format csv".split()).splitlines()))
            self.assertRegex(row["server_version"], r"^\w+ \d+\.\d+", backend)

    def test_a_gate_and_a_fault_matrix_are_reported_again(self):
        printed = self.space.output(
            *"gate small.yaml --on local:redis --candidate hold=4ms --duration 500ms".split(),
            *"--metrics commands_per_acquire --keys own --out gate".split())
        self.check_report("gate", "gate", printed)
        printed = self.space.output(*"faults holder_killed --on local:redis --lock redis/lua".split(),
                                    *"--duration 5s --format text --out faults".split())
        self.check_report("faults", "faults", printed)

    def test_capacity_searches_the_keys_and_hold_that_it_was_given(self):
        printed = self.space.output(
            *"capacity many_keys --on local:redis --keys one --hold 30ms --clients 8".split(),
            *"--slo p50<900ms --budget 30s --cell 4s --no-sweep --format text --out out".split())
        self.check_report("out", "capacity", printed)
        for run in self.space.runs("out"):
            self.assertLessEqual(run["run"]["instances"] * run["run"]["clients_per_instance"], 8)
        # One key that is held for 30 ms allows 33 grants a second.
        saved = json.loads((self.space.path / "out/capacity.json").read_text())
        self.assertAlmostEqual(saved["hottest_key"]["most_per_s"], 1 / 0.030)
        job = (self.space.path / "out" / saved["probes"][0]["runs"][0] / "job.yaml").read_text()
        self.assertIn("\nkeys: one\nhold: 30ms\n", job)
        # A busy machine can keep the search from confirming a rate, but never raise the limit.
        confirmed, limit = saved["highest_rate_per_s"], saved["limit_per_s"]
        self.assertTrue(0 < confirmed["value"] < 33.4 if confirmed else saved["unconfirmed"], printed)
        self.assertTrue(not limit or limit["high"] <= 33.4, printed)
        runs = self.space.index("out")["runs"]
        self.assertEqual(self.space.output("capacity", "--resume", "out"), printed)
        self.assertEqual(self.space.index("out")["runs"], runs)

    def test_a_broken_lock_fails_the_junit_report_of_every_command(self):
        broken = "--on local:redis --client broken.py --hold 5ms --keys one".split()
        adapter = (self.space.path / "my_lock.py").read_text()
        (self.space.path / "broken.py").write_text(adapter.replace("nx=True, ", ""))
        self.space.output(*TABLE, "--repeats", "1", "--out", "good")
        for command in ("run small.yaml", "table --scenarios small.yaml --repeats 1",
                        "capacity small.yaml --slo p90<500ms --cell 4s",
                        "gate small.yaml --candidate lease=20s --quick",
                        "faults holder_killed --duration 5s"):
            name = command.split()[0]
            self.space.output(*command.split(), *broken, "--out", name, "--junit", "own.xml",
                              statuses=[1])
            folders = [[name], ["good", name]] if name == "table" else [[name]]
            reports = [self.space.output("report", *paths, "--format", "junit") for paths in folders]
            for text in [(self.space.path / "own.xml").read_text(), *reports]:
                self.assertTrue(list(ET.fromstring(text).iter("failure")), f"{name}: {text}")
        self.assertIn("would leave out", self.refusal("table", "--resume", "table",
                                                      "--client", "my_lock.py"))

    def test_two_tables_are_compared(self):
        self.space.output(*TABLE, "--repeats", "1", "--out", "a")
        self.space.output(*TABLE, "--repeats", "1", "--hold", "20ms", "--out", "b")
        text = self.space.output("report", "a", "b", statuses=[0])
        for name in "ab":
            row = next(csv.DictReader((self.space.path / name / "table.csv").read_text().splitlines()))
            both = self.space.output("report", "a", "b", "--format", "csv")
            self.assertIn(row["tps"][:5], both)
        self.assertIn("memory/lock", text)
        self.assertIn("cannot be combined", self.refusal(
            "report", "a", next((self.space.path / "b").glob("*/run.json"))))

    def test_resume_needs_only_the_folder_even_from_another_directory(self):
        folder = self.space.interrupt(*TABLE, "--repeats", "20", "--hold", "7ms", out="out")
        self.assertIn("has not finished", self.space.output("report", "out", "--format", "md"))
        # An interrupted run is skipped, and is an error if it had not measured anything yet.
        junit = ET.fromstring(self.space.output("report", "out", "out", "--format", "junit"))
        self.assertEqual(int(junit.get("errors")) + int(junit.get("skipped")),
                         int(junit.get("tests")))
        self.assertNotEqual(junit.get("tests"), "0")
        repeats = len(self.space.index("out")["runs"]) + 1
        self.space.output("table", "--resume", ".", "--repeats", repeats, cwd=folder)
        self.assertIn("or more", self.refusal("table", "--resume", "out", "--repeats", "1"))
        rows = json.loads((folder / "table.json").read_text())
        self.assertEqual([(row["lock"], len(row["runs"])) for row in rows],
                         [("memory/lock", repeats)])
        self.assertEqual(rows[0]["runs"][0], self.space.index("out")["runs"][0]["run"])
        for run in self.space.runs("out"):
            self.assertIn("hold: 7ms", run["provenance"]["job"])

    def test_resume_keeps_the_column_mapping(self):
        (self.space.path / "odd.csv").write_text("@at,@order\n0,a\n200,b\n")
        mapping = "time=@at:ms,key=@order"
        for out, option in (("a", ["--columns", mapping]),
                            ("b", ["--set", f"trace.columns={mapping}"])):
            self.space.output(*TABLE, "--trace", "odd.csv", *option, "--repeats", "1", "--out", out)
            self.space.output("table", "--resume", out, "--repeats", "2")
            self.assertEqual([run["trace"]["read_as"]["key"] for run in self.space.runs(out)],
                             ["@order", "@order"])

    def test_resume_refuses_a_changed_job_option_or_file(self):
        self.space.output(*TABLE, "--trace", "trace.csv", "--repeats", "1", "--out", "out")
        before = self.contents("out")
        self.assertIn("different settings", self.refusal("table", "--resume", "out", "--hold", "1ms"))
        (self.space.path / "small.yaml").write_text(JOB.replace("hold: 5ms", "hold: 9ms"))
        self.assertIn("'hold: 5ms' is now 'hold: 9ms'", self.refusal("table", "--resume", "out"))
        (self.space.path / "small.yaml").write_text(JOB)
        with (self.space.path / "trace.csv").open("a") as trace:
            trace.write("9,item-1,4\n")
        self.assertIn("trace.csv has changed", self.refusal("table", "--resume", "out"))
        self.assertIn("faults_runs.json", self.refusal("faults", "--resume", "out"))
        self.assertEqual(self.contents("out"), before)

    def test_resume_asks_for_the_password_and_checks_the_target(self):
        port = self.enterContext(redis_server())
        url = f"redis://app:{PASSWORD}@127.0.0.1:{port}"
        self.space.output("table", "--on", url, *"--prefix app: --locks redis/lua".split(),
                          *"--scenarios small.yaml --duration 300ms --repeats 1 --out out".split())
        self.assertNotIn(PASSWORD.encode(), b"".join(self.contents("out").values()))
        self.assertIn("give that option again", self.refusal("table", "--resume", "out"))
        other_user = url.replace("app:", "root:")
        self.assertIn("has changed", self.refusal("table", "--resume", "out", "--on", other_user))
        self.space.output("table", "--resume", "out", "--on", url, "--repeats", "2")
        self.assertEqual(len(self.space.index("out")["runs"]), 2)

    def test_a_variable_in_a_launch_command_is_not_saved(self):
        self.space.output(*"table --on local:redis --locks redis/lua --scenarios small.yaml".split(),
                          *"--duration 300ms --repeats 1 --out out --agents 1 --launch".split(),
                          f"ANY={PASSWORD} '{LOCKMARK}' agent")
        for file in (self.space.path / "out").glob("**/*.*"):
            self.assertTrue(file.is_dir() or PASSWORD.encode() not in file.read_bytes(), file)
        self.assertIn("--launch", self.refusal("table", "--resume", "out"))

    def test_a_killed_command_resumes_even_without_a_complete_run(self):
        process = self.space.start(*"gate small.yaml --on memory: --candidate hold=4ms".split(),
                                   *"--metrics commands_per_acquire --keys own --out gate".split())
        wait_for(lambda: self.space.index_file("gate"), "the index")
        process.kill()
        self.space.finish(process)
        self.assertIn("gate small", self.space.output("gate", "--resume", "gate"))
        process = self.space.start(*TABLE, "--repeats", "1", "--out", "out")
        wait_for(lambda: self.space.index_file("out"), "the index")
        process.kill()
        self.space.finish(process)
        self.assertIn("memory/lock", self.space.output("table", "--resume", "out"))

    def test_resume_keeps_a_violation(self):
        arguments = "faults work_outlives_lease --on local:redis --locks redis/lua --duration 4s"
        self.space.output(*arguments.split(), "--out", "out", statuses=[1])
        self.space.output("faults", "--resume", "out", statuses=[1])
        self.assertEqual(len(self.space.runs("out")), 1)

    def test_report_runs_no_command_and_reads_nothing_outside_the_folder(self):
        self.space.output(*TABLE, "--repeats", "1", "--out", "out")
        index = self.space.index("out")
        index["options"] += ["--agents=1", "--launch=touch ran"]
        index["details"]["scenarios"][0]["job"] += "options: {command: touch ran}\n"
        self.space.index_file("out").write_text(json.dumps(index))
        for form in FORMATS:
            self.space.output("report", "out", "--format", form, statuses=[0])
        self.assertFalse((self.space.path / "ran").exists())
        runs = index["details"]["rows"][0]["runs"]
        runs[0] = "../out/" + runs[0]
        self.space.index_file("out").write_text(json.dumps(index))
        self.assertIn("outside its own folder", self.refusal("report", "out"))

    def test_a_failed_write_to_standard_output_is_an_error(self):
        self.space.output(*TABLE, "--repeats", "1", "--out", "out")
        with Path("/dev/full").open("w") as full:
            for arguments in (["report", "out"], ["list"], ["--help"], ["job", "show", "peak"],
                              [*TABLE, "--repeats", "1", "--out", "saved"]):
                self.assertIn("No space left", self.refusal(*arguments, stdout=full), arguments)
        self.assertTrue((self.space.path / "saved/report.html").exists())

    def test_a_mistyped_flag_gets_a_suggestion(self):
        for command, typed, meant in (("run", "--hodl", "--hold"), ("table", "--client-s", "--client"),
                                      ("capacity", "--budgt", "--budget"), ("run", "--locks", "--lock")):
            self.assertIn(f"did you mean {meant}", self.refusal(command, typed, "1"))
        self.assertNotIn("did you mean", self.refusal("run", "peak", "--xyzzy"))

    def test_a_named_lock_is_never_left_out_silently(self):
        for command in (TABLE, ["faults", "holder_killed", "--locks", "redis/lua"]):
            self.assertIn("did you mean redis/lua", self.refusal(*command, "--locks", "redis/lux"))
        done = self.space.call(*TABLE, "--locks", "etcd/mutex", "--repeats", "1", "--quiet")
        self.assertIn("etcd/mutex is not tested", done.stderr)

    def test_doctor_and_clean_accept_on(self):
        url = f"redis://127.0.0.1:{self.enterContext(redis_server())}"
        self.assertIn("redis/lua", self.space.output("doctor", "--on", url, statuses=[0]))
        self.assertIn("Nothing to remove", self.space.output("clean", "--on", url, statuses=[0]))
        self.assertIn("either", self.refusal("clean", url, "--on", "memory:"))

    def test_an_impossible_job_is_refused_before_agents_are_awaited(self):
        wrong = "--on local:redis --lock redis/lua --set options.typo=1 --agents 2 --out out".split()
        for command in ("run peak", "table", "capacity peak --slo p99<9ms", "faults holder_killed",
                        "gate peak --candidate hold=1ms"):
            self.assertIn("no such option", self.refusal(*command.split(), *wrong))
            self.assertFalse((self.space.path / "out").exists())

    def test_the_manual_lists_each_shared_option(self):
        manual = (ROOT / "docs/reference/options.md").read_text()
        helps = [self.space.output(command, "--help").split() for command in ("table", "gate")]
        shared = {word for word in helps[0] if word.startswith("--") and word in helps[1]
                  and word[2:].replace("-", "").isalpha()} - {"--quick", "--full"}
        self.assertGreater(len(shared), 25)
        self.assertEqual([option for option in shared if f"`{option}" not in manual], [])


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1] + sys.argv[2:])
