"""Tests the parts of ./check that decide what it covers: shares, warnings and skipped cases."""
import contextlib
import os
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

from share import Share

ROOT = Path(__file__).resolve().parents[1]
PYTHON_TEST = Path(sys.argv.pop(1)).resolve()
NAMES = [f"part{n}" for n in range(64)]


class InFolder(unittest.TestCase):
    def setUp(self):
        self.path = Path(self.enterContext(tempfile.TemporaryDirectory()))

    def call(self, *command, check=True, **options):
        return subprocess.run(command, cwd=self.path, text=True, capture_output=True, check=check,
                              **options)


class Shares(InFolder):
    def commit(self, hour, *folders, lines=1):
        """Makes a commit whose hash is the same on every machine."""
        for folder in folders:
            (self.path / folder).mkdir(exist_ok=True)
            (self.path / folder / f"{hour}.cpp").write_text("int n;\n" * lines)
        who = {"NAME": "test", "EMAIL": "test@example.com", "DATE": f"{10**9 + 3600 * hour} +0000"}
        env = {f"GIT_{role}_{key}": value
               for role in ("AUTHOR", "COMMITTER") for key, value in who.items()}
        self.call("sh", "-c", "git init && git add . && git commit --allow-empty -m change",
                  env=env | {"PATH": os.environ["PATH"]})

    def chosen(self, commit="HEAD"):
        listing = "".join(f"{name} {name}\n" for name in NAMES)
        return set(self.call(ROOT / "tools/share.py", commit, input=listing).stdout.split())

    def test_the_rotation_reaches_everything_under_each_sanitizer(self):
        self.commit(0, *NAMES)
        missing = {(preset, name) for preset in ("dev", "tsan") for name in NAMES}
        self.enterContext(contextlib.chdir(self.path))
        for hour in range(100, 500):
            self.commit(hour)
            share = Share("HEAD")
            chosen = share.choose({name: [name] for name in NAMES})
            self.assertEqual(len(chosen), 4)
            missing -= {(share.sanitizer_preset, name) for name in chosen}
            if not missing:
                break
        self.assertFalse(missing)
        printed = self.call(ROOT / "tools/share.py", "HEAD", "--sanitizer").stdout
        self.assertEqual(printed.strip(), share.sanitizer_preset)

    def test_every_group_of_server_tests_comes_first_for_some_commit(self):
        first = set()
        for hour in range(12):
            self.commit(hour)
            groups = self.call(ROOT / "tools/share.py", "HEAD", "--server-groups").stdout.split()
            self.assertCountEqual(groups, "1234")
            first.add(groups[0])
        self.assertCountEqual(first, "1234")

    def test_recent_commits_count_and_a_share_can_be_repeated(self):
        self.commit(0, *NAMES)
        self.commit(100, "part1", "part2")
        self.commit(102, "part3")
        chosen = self.chosen()
        self.assertLessEqual({"part1", "part2", "part3"}, chosen)
        self.assertLessEqual(len(chosen), 7)
        self.commit(103, "part4")
        self.assertEqual(self.chosen("HEAD~"), chosen)

    def test_a_move_keeps_earlier_changes_and_is_none_itself(self):
        self.commit(0, "part1", "part2", lines=9)
        self.commit(100, "part3", lines=7)
        self.call("git", "mv", "part1", "old")
        self.call("git", "mv", "part3", "recent")
        source = self.path / "part2/0.cpp"
        source.write_text('#include "moved.hpp"\n' + source.read_text())
        self.commit(101)
        self.enterContext(contextlib.chdir(self.path))
        self.assertEqual(Share("HEAD").changed_lines, {Path("recent/100.cpp"): 7})

    def test_a_wide_change_gets_its_largest_parts(self):
        self.commit(0, *NAMES)
        self.commit(1, "part8", "part9", lines=50)
        self.assertLessEqual({"part8", "part9"}, self.chosen())
        self.assertLessEqual(len(self.chosen()), 12)

    def test_a_shallow_clone_gives_the_same_share_or_an_error(self):
        self.commit(0, *NAMES)
        self.commit(1, "part1")
        self.commit(100, "part2")
        chosen = self.chosen()
        self.call("git", "clone", "--depth=1", self.path.as_uri(), "shallow")
        self.path /= "shallow"
        with self.assertRaises(subprocess.CalledProcessError) as refusal:
            self.chosen()
        self.assertIn("git fetch --unshallow", refusal.exception.stderr)
        self.call("git", "fetch", "--deepen=1")
        self.assertEqual(self.chosen(), chosen)


class ServerGroups(InFolder):
    def test_each_test_is_in_one_group_and_the_longest_are_spread(self):
        (self.path / "tests").mkdir()
        longest = NAMES[::4][:4]
        (self.path / "tests/typical_seconds.txt").write_text(
            "".join(f"{name} 100\n" for name in longest))
        groups = [self.call("bash", "-c", f'. "$0"; in_group {number}', ROOT / "tools/suites.sh",
                            input="\n".join(NAMES)).stdout.split() for number in range(1, 5)]
        self.assertCountEqual([name for group in groups for name in group], NAMES)
        self.assertCountEqual([group[0] for group in groups], longest)


class Options(InFolder):
    def test_no_tier_is_dropped_silently(self):
        for words, status in (("--servers --extended", 2), ("--lint --quick", 2),
                              ("--servers --sanitizers --all", 2), ("--share ^HEAD", 2),
                              ("--servers --server-group 1", 2), ("--server-group 5", 2),
                              ("--server-group 4", 0), ("--sanitizers --servers", 0)):
            done = self.call(ROOT / "check", *words.split(), "--help", check=False)
            self.assertEqual(done.returncode, status, words)


class Warnings(InFolder):
    def compile(self, body):
        (self.path / "build/release").mkdir(parents=True, exist_ok=True)
        (self.path / "a.cpp").write_text(f"void f() {{ {body} }}")
        return self.call("env", "LC_ALL=C", ROOT / "deploy/keep-warnings", "g++", "-Wall", "-c",
                         "a.cpp", "-o", "build/release/a.o", check=False).returncode

    def failures(self):
        return self.call("bash", "-c", '. "$0"; reject_warnings release; exit "$failed"',
                         ROOT / "tools/suites.sh", check=False).returncode

    def test_a_warning_fails_the_check_but_not_the_build(self):
        self.assertEqual(self.compile("int unused;"), 0)
        self.assertEqual(self.failures(), 1)
        self.assertFalse((self.path / "build/release/a.o").exists())

    def test_a_fixed_warning_is_forgotten(self):
        self.compile("int unused;")
        self.compile("")
        self.assertEqual(self.failures(), 0)
        self.assertTrue((self.path / "build/release/a.o").exists())

    def test_an_error_fails_the_build(self):
        self.assertEqual(self.compile("nonsense"), 1)


class PythonCases(InFolder):
    def test_only_a_case_that_ran_and_passed_counts(self):
        for case, status in (("def test(self): pass", 0), ("def test(self): self.fail()", 1),
                             ("def test(self): self.skipTest('')", 1), ("pass", 1)):
            (self.path / "a.py").write_text(
                f"import unittest\nclass A(unittest.TestCase):\n  {case}\nunittest.main()")
            done = self.call(PYTHON_TEST, "--gtest_output=", "a.py", check=False)
            self.assertEqual(done.returncode, status, case)

    def test_a_script_that_never_starts_its_cases_fails(self):
        (self.path / "a.py").write_text("import unittest")
        self.assertEqual(self.call(PYTHON_TEST, "--gtest_output=", "a.py", check=False).returncode, 1)


if __name__ == "__main__":
    unittest.main()
