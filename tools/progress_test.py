"""Tests the progress lines of ./quickstart and ./check, and what they print after a failure."""
import json
import os
import pty
import subprocess
import tempfile
import time
import unittest
from pathlib import Path

import ctest_progress

ROOT = Path(__file__).resolve().parents[1]
PROJECT = """cmake_minimum_required(VERSION 4.4)
project(sample CXX)
file(GLOB sources CONFIGURE_DEPENDS *.cpp)
add_library(sample ${sources})
set_target_properties(sample PROPERTIES UNITY_BUILD ON UNITY_BUILD_BATCH_SIZE 1)
"""
PRESETS = {"version": 6,
           "configurePresets": [{"name": "a", "generator": "Ninja", "binaryDir": "build/a"}],
           "buildPresets": [{"name": "a", "configurePreset": "a"}]}


class InFolder(unittest.TestCase):
    def setUp(self):
        self.path = Path(self.enterContext(tempfile.TemporaryDirectory())).resolve()

    def start(self, script, stdout=subprocess.PIPE):
        process = subprocess.Popen(
            ["bash", "-euc", f'. "$0/deploy/shell.sh"; {script}', ROOT], cwd=self.path, text=True,
            stdout=stdout, env=dict(os.environ, TERM="xterm"))
        self.enterContext(process)
        self.addCleanup(process.kill)
        return process

    def output(self, script, status=0):
        process = self.start(script)
        text = process.communicate()[0]
        self.assertEqual(process.returncode, status, text)
        return text


class Lines(InFolder):
    # The command is half done, and ends when the test opens the pipe.
    HALF_DONE = """progress_log_interval=1; mkfifo resume
        meter() { if [ -s "$1" ]; then cat "$1"; else echo 0 99; fi; }
        work() { sleep 1; echo 50 99 a remark; cat resume; }
        run_logged Working meter log work"""

    def test_a_log_gets_whole_lines_without_control_characters(self):
        process = self.start(self.HALF_DONE)
        line = next(line for line in process.stdout if "50%" in line)
        (self.path / "resume").write_text("")
        self.assertRegex(line, r"^Working: \w+, 50%, about \d+ (s|min) left \(a remark\)\n$")
        self.assertRegex(process.stdout.readlines()[-1], r"^Working: done in \w+\n$")

    def test_a_terminal_gets_one_line(self):
        ours, theirs = pty.openpty()
        self.addCleanup(os.close, ours)
        self.start(self.HALF_DONE, stdout=theirs)
        os.close(theirs)
        shown = b""
        while b"50%, about" not in shown:
            shown += os.read(ours, 1000)
        (self.path / "resume").write_text("")
        while not shown.endswith(b"\n"):
            shown += os.read(ours, 1000)
        self.assertEqual(shown.count(b"\n"), 1)
        self.assertRegex(shown, rb"\r\x1b\[KWorking: done in \w+\r\n$")

    def test_no_time_left_is_shown_if_the_meter_cannot_tell(self):
        process = self.start(self.HALF_DONE.replace("echo 50 99", "echo 50 0"))
        line = next(line for line in process.stdout if "a remark" in line)
        (self.path / "resume").write_text("")
        self.assertRegex(line, r"^Working: \w+ \(a remark\)\n$")
        process.communicate()

    def test_apt_reports_downloads_and_then_packages(self):
        for text, done in (("Reading package lists...\n", 0), ("dlstatus:1:50.5:Retrieving\n", 50),
                           ("dlstatus:1:100:Done\npmstatus:g++:25.0:Unpacking g++\n", 150),
                           ("pmstatus:libc6:amd64:75.0:Configuring libc6:amd64\n", 250)):
            (self.path / "log").write_text(text)
            self.assertEqual(self.output("apt_meter log"), f"{done} 300\n")
        (self.path / "log").write_text("Waiting for cache lock: it is held by process 1\n")
        self.assertIn("another package manager", self.output("apt_meter log"))

    def test_a_failure_without_an_error_message_shows_the_end_of_the_log(self):
        text = self.output("f() { seq 100; return 7; }; run_logged Counting no_meter log f", 1)
        self.assertRegex(text, r"^Counting: failed after \w+\n85\n")
        self.assertTrue(text.endswith(f"100\nFull log: {self.path}/log\n"), text)


class Builds(InFolder):
    def configure(self, **sources):
        (self.path / "CMakeLists.txt").write_text(PROJECT)
        (self.path / "CMakePresets.json").write_text(json.dumps(PRESETS))
        for name, text in sources.items():
            (self.path / f"{name}.cpp").write_text(text)
        self.output("cmake --preset a")

    def test_a_small_batch_predicts_the_time_of_a_large_one_that_is_running(self):
        self.configure(large="// a comment\n" * 100_000, small="int n;\n")
        self.output("build a")
        log = self.path / "build/logs/build-a"
        plan = Path(f"{log}.plan")
        [small] = [line.split()[-1] for line in plan.read_text().splitlines() if "unity_1" in line]
        log.write_text(f"[1/3] Building CXX object {small}\n")
        (self.path / "build/a/.ninja_log").write_text(f"0\t200000\t0\t{small}\t0\n")
        started = time.time() - 1000
        os.utime(plan, (started, started))
        done, total = map(int, self.output(f"build_meter {log}").split())
        self.assertGreaterEqual(done, 1000)
        # The weights are 20, and 20 plus 1,269 kilobytes.
        self.assertEqual(total, 200 * 1289 // 20 if len(os.sched_getaffinity(0)) > 1
                         else 200 * 1311 // 20)

    def test_a_failure_shows_the_first_error_and_the_log(self):
        self.configure(broken="".join(f"int n{n} = missing{n};\n" for n in range(50)))
        text = self.output("build a", status=1)
        self.assertRegex(text, r"broken.cpp:1:\d+: error: .missing0")
        self.assertNotIn("missing49", text)
        self.assertNotIn(" -c ", text)
        log = Path(text.rpartition("Full log: ")[2].strip())
        self.assertIn("missing49", log.read_text())


class Tests(InFolder):
    LOG = """1000       Start  1: long_test
1000       Start  2: short_test
1010  1/3 Test  #2: short_test .......***Failed   10.00 sec
1010 Expected: something else
"""

    def progress(self, now, log=LOG, **last):
        tests = {"long_test": {"COST": 100}, "short_test": {"COST": 10}, "last_test": last}
        plan = {"tests": [{"name": name, "properties": [{"name": key, "value": value}
                                                        for key, value in properties.items()]}
                          for name, properties in tests.items()]}
        return ctest_progress.progress(ctest_progress.read_plan(json.dumps(plan), 2), 2, log, now)

    def test_the_longest_test_decides_the_time_left(self):
        self.assertEqual(self.progress(1020), "20 100 1 of 3; failed: short_test")

    def test_a_serial_test_adds_its_whole_time(self):
        self.assertRegex(self.progress(1020, COST=50, RUN_SERIAL=True), "^20 150 ")

    def test_a_slow_machine_or_an_overdue_test_extends_the_estimate(self):
        self.assertRegex(self.progress(1080, self.LOG.replace("10.00", "80.00")), "^80 200 ")
        self.assertRegex(self.progress(1200), "^200 220 ")

    def test_there_is_no_estimate_if_only_overdue_tests_remain(self):
        self.assertRegex(self.progress(1200, self.LOG + "1010       Start  3: last_test\n"),
                         "^200 0 .*; waiting for long_test, last_test$")

    def test_only_the_output_of_failed_programs_is_shown(self):
        (self.path / "log").write_text(self.LOG + "1010       Start  3: last_test\n"
                                       "1011  2/3 Test  #3: last_test ....   Passed    1.00 sec\n")
        text = self.output('. "$0/tools/suites.sh"; show_failed_tests log')
        self.assertRegex(text, r"^ 1/3 .*short_test.*\nExpected: something else\nFull log: .*\n$")


if __name__ == "__main__":
    unittest.main()
