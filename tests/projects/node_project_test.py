#!/usr/bin/env python3
"""Follows docs/clients/node.md in a TypeScript project and in a JavaScript project."""

import json
import os
import re
import shutil
import tempfile
from pathlib import Path

from project_case import HERE, ON_REDIS, ProjectCase, main

MANUAL = (HERE.parents[1] / "docs/clients/node.md").read_text()
ADAPTER = "lockmark/my_lock.ts"
MUTEX = "src/locks/mutex.ts"
CASES = ("exclusion.two-processes", "release.after-takeover", "lease.expires")


def snippet(language):
    return re.search(rf"```{language}\n(.*?)```", MANUAL, re.DOTALL)[1]


class NodeProject(ProjectCase):
    @classmethod
    def setUpClass(cls):
        folder = tempfile.TemporaryDirectory(suffix=" packages")
        cls.addClassCleanup(folder.cleanup)
        cls.packages = Path(folder.name)
        os.environ["LOCKMARK_CACHE"] = str(cls.packages / "cache")

    def setUp(self):
        self.copy_project("node_shop")
        if not (self.packages / "node_modules").exists():
            shutil.copy(self.root / "package.json", self.packages)
            self.command("env", "-C", self.packages, "npm", "install", "--no-audit", "--no-fund")
        (self.root / "node_modules").symlink_to(self.packages / "node_modules")
        shutil.copy(self.packages / "package-lock.json", self.root)

    def write(self, name, text):
        (self.root / name).write_text(text)

    def edit(self, name, old, new):
        text = (self.root / name).read_text()
        self.assertIn(old, text)
        self.write(name, text.replace(old, new))

    def follow_manual(self):
        self.lockmark("init", "node")
        self.write(ADAPTER, snippet("ts"))

    def audit(self, adapter, *cases, status=0):
        chosen = [word for case in cases for word in ("--case", case)]
        words = ("audit", *ON_REDIS, "--client", adapter, "--out", self.results, *chosen)
        return self.lockmark(*words, status=status).stdout

    def assert_measures(self, adapter, *more):
        """A busy machine may invalidate the timing, but not these conclusions."""
        result = self.run_job(adapter, *more, status=None)
        self.assertGreater(result["counts"]["granted"], 0, result)
        self.assertTrue(result["verdict"]["held"], result["verdict"])
        return result

    def error_of(self, adapter=ADAPTER):
        words = ("run", "contended", *ON_REDIS, "--client", adapter, "--out", self.results)
        return self.lockmark(*words, "--duration", "1s", status=2).stderr

    def assert_project_is_clean(self):
        self.command("npm", "run", "build")
        self.command("npm", "run", "lint")
        self.command("node_modules/.bin/tsc", "-p", "lockmark")
        built = sorted(file.name for file in (self.root / "dist").rglob("*.*"))
        self.assertEqual(built, ["mutex.js", "scripts.js"])

    def test_init_leaves_the_project_clean(self):
        before = {file: file.read_bytes() for file in self.root.glob("*.*")}
        self.assertIn(f"--client {ADAPTER}", self.lockmark("init", "node").stdout)
        self.assertEqual({file: file.read_bytes() for file in self.root.glob("*.*")}, before)
        self.assert_project_is_clean()
        self.assert_measures(ADAPTER)
        self.write(ADAPTER, snippet("ts"))
        self.assert_project_is_clean()
        packed = json.loads(self.command("npm", "pack", "--dry-run", "--json").stdout)[0]["files"]
        self.assertEqual([file for file in packed if "lockmark" in file["path"]], [])
        self.assertIn("already exists", self.lockmark("init", "node", status=2).stderr)

    def test_project_that_compiles_every_folder_and_has_no_redis_client(self):
        self.edit("tsconfig.json", '"include": ["src"]', '"exclude": ["dist", "*.js"]')
        self.edit("package.json", '"ioredis": "5.9.2",', "")
        self.assertIn("--client .lockmark/my_lock.ts", self.lockmark("init", "node").stdout)
        self.command("npm", "run", "build")
        self.command("npm", "run", "lint")
        self.command("node_modules/.bin/tsc", "-p", ".lockmark")
        self.assertRegex(self.error_of(".lockmark/my_lock.ts"), r"(?s)fill in.*my_lock\.ts:\d+")

    def test_run_and_audit_use_the_current_sources(self):
        self.follow_manual()
        first = self.assert_measures(ADAPTER)["client"]["fingerprint"]
        agent = f"'{self.binary}' agent"
        agents = ("--agents", "2", "--launch", f"{agent} & {agent}; wait")
        self.assertEqual(self.assert_measures(ADAPTER, *agents)["client"]["fingerprint"], first)
        self.assertRegex(self.audit(ADAPTER, *CASES), r"\b3 PASS")
        self.edit("src/locks/scripts.ts", "~= ARGV[1]", "== false")
        self.assertRegex(self.audit(ADAPTER, *CASES, status=1), r"FAIL +release.after-takeover")
        self.assertNotEqual(self.assert_measures(ADAPTER)["client"]["fingerprint"], first)

    def test_gate_finds_the_slower_checkout(self):
        self.follow_manual()
        # As after `git worktree add main`, the baseline has no packages of its own.
        skipped = shutil.ignore_patterns("node_modules")
        shutil.copytree(self.root, self.root.parent / "main", ignore=skipped)
        (self.root.parent / "main").rename(self.root / "main")
        self.edit(MUTEX, "    const deadline", "    await sleep(20);\n    const deadline")
        sides = ("--baseline", f"client=main/{ADAPTER}", "--candidate", f"client={ADAPTER}")
        gate = ("gate", "one_client", *ON_REDIS, *sides, "--out", self.results)
        self.assertIn("REGRESSION", self.lockmark(*gate, status=1).stdout)

    def test_checkout_without_packages_has_the_same_fingerprint(self):
        """This is what an agent on another machine gets."""
        self.follow_manual()
        installed = self.assert_measures(ADAPTER)["client"]["fingerprint"]
        (self.root / "node_modules").unlink()
        self.assertEqual(self.assert_measures(ADAPTER)["client"]["fingerprint"], installed)

    def test_errors_name_the_file_and_line(self):
        self.follow_manual()
        mistakes = (
            ("(await mutex.tryAcquire(call.wait))", "mutex.tryAcquire(call.wait)", "await", 14),
            ("call.lease", "cal.lease", "cal is not defined", 13),
            ("mutex.release()", "mutex.unlock()", "unlock is not a function", 16),
            ("redis.ping();", "redis.ping(;", "error TS", 10),
            ("locks/mutex", "locks/mutx", "Cannot find module", 3),
        )
        for old, new, message, line in mistakes:
            with self.subTest(message):
                self.write(ADAPTER, snippet("ts"))
                self.edit(ADAPTER, old, new)
                error = self.error_of()
                self.assertIn(message, error)
                self.assertIn(f"my_lock.ts:{line}", error)
                self.assertNotIn("node:internal", error)

    def test_scoped_lock(self):
        self.write("using.js", snippet("js"))
        self.assert_measures("using.js")
        cases = ("exclusion.one-process", "watchdog.keeps", "watchdog.stops")
        self.assertRegex(self.audit("using.js", *cases), r"\b3 PASS")
        self.edit("using.js", "[call.name]", "[call.name + call.client]")
        self.assertRegex(self.audit("using.js", cases[0], status=1), r"FAIL +exclusion")

    def test_javascript_project_of_each_module_type(self):
        (self.root / "tsconfig.json").unlink()
        for module_type, word in (("module", "import {"), ("commonjs", "require(")):
            with self.subTest(module_type):
                self.edit("package.json", '"type": "module"', f'"type": "{module_type}"')
                self.lockmark("init", "node", module_type)
                self.assertIn(word, (self.root / module_type / "my_lock.js").read_text())
                self.assert_measures(f"{module_type}/my_lock.js")

    def test_typescript_in_an_empty_folder(self):
        self.root = self.root.parent / "empty"
        self.root.mkdir()
        self.lockmark("init", "typescript")
        self.assertRegex(self.audit("my_lock.ts", *CASES), r"\b3 PASS")


if __name__ == "__main__":
    main()
