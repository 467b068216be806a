"""Follows docs/clients/python.md in a small project. Usage: python_project_test.py LOCKMARK"""

import os
import re
import shlex
import shutil
import sys
import tempfile
import zipfile
from pathlib import Path

from project_case import HERE, ON_REDIS, ProjectCase, main

ROOT = HERE.parents[1]
MANUAL = (ROOT / "docs/clients/python.md").read_text()
OWN_LOCK, SCOPED_LOCK = re.findall(r"```python\n(.*?)```", MANUAL, re.DOTALL)
ADAPTER = "benchmarks/my_lock.py"
LOCKS = "src/shop/locks.py"
PIP = (sys.executable, "-m", "pip", "--quiet")
OWNER_CHECK = "if redis.call('GET', KEYS[1]) ~= ARGV[1] then return 0 end\n"


class PythonProject(ProjectCase):
    @classmethod
    def setUpClass(cls):
        cls.shared = Path(tempfile.mkdtemp())
        cls.addClassCleanup(shutil.rmtree, cls.shared)
        variables = dict(LOCKMARK_CACHE=str(cls.shared), LOCKMARK_PYTHON="", VIRTUAL_ENV="")
        os.environ.update(variables)

    def setUp(self):
        self.copy_project("python_shop")
        self.command(sys.executable, "-m", "venv", "--without-pip", ".venv")
        self.assertIn(f"--client {ADAPTER}", self.lockmark("init", "python").stdout)

    def install_project(self):
        self.command(*PIP, "--python", ".venv/bin/python", "install", "--editable", ".")

    def write_adapter(self, text):
        (self.root / ADAPTER).write_text(text)

    def edit(self, name, old, new):
        text = (self.root / name).read_text()
        self.assertIn(old, text)
        (self.root / name).write_text(text.replace(old, new))

    def assert_holds(self, *more):
        # A busy machine can make a run invalid, which does not affect its safety verdict.
        result = self.run_job(ADAPTER, *more, status=None)
        self.assertTrue(result["verdict"]["held"], result["verdict"])
        self.assertEqual(result["verdict"]["errors"]["total"], 0, result["verdict"])
        return result

    def audit(self, *cases):
        words = [word for case in cases for word in ("--case", case)]
        for _ in range(4):
            done = self.result_of("audit", *ON_REDIS, "--client", ADAPTER, *words, status=None)
            if not any("stalled" in case["finding"] for case in done["cases"]):
                break
        self.notes = " ".join(done["notes"])
        return {case["id"]: case["result"] for case in done["cases"]}

    def error_of_run(self):
        words = ("run", "one_client", *ON_REDIS, "--client", ADAPTER, "--out", self.results)
        return self.lockmark(*words, status=2).stderr

    def test_own_tools_accept_the_adapter_and_leave_it_out_of_the_wheel(self):
        self.install_project()
        tools = self.shared / "tools"
        linters = ROOT / "tools/linting/requirements.txt"
        self.command(*PIP, "install", "--no-compile", "--target", tools, "-r", linters)
        mypy = ("env", f"PYTHONPATH={tools}", sys.executable, "-m", "mypy")
        for _ in ("as written by init", "as in the manual"):
            self.command(tools / "bin/ruff", "check")
            self.command(tools / "bin/ruff", "format", "--diff")
            self.command(*mypy, "--python-executable", ".venv/bin/python")
            self.assert_holds()
            self.write_adapter(OWN_LOCK)
        self.command(*PIP, "wheel", "--no-deps", "--wheel-dir", self.shared, ".")
        with zipfile.ZipFile(next(self.shared.glob("shop-*.whl"))) as wheel:
            code = [name for name in wheel.namelist() if name.endswith((".py", ".pyi"))]
        self.assertCountEqual(code, ["shop/__init__.py", "shop/locks.py"])

    def test_gate_finds_the_slower_checkout_despite_an_editable_installation(self):
        self.install_project()
        self.write_adapter(OWN_LOCK)
        shutil.copytree(self.root, self.root / "../main", ignore=shutil.ignore_patterns(".venv"))
        self.edit(LOCKS, "        return ticket", "        time.sleep(0.03)\n        return ticket")
        sides = ("--baseline", f"client=../main/{ADAPTER}", "--candidate", f"client={ADAPTER}")
        brief = ("--metrics", "acquire_p50", "--set", "warmup=50ms", "--block", "500ms")
        result = self.result_of("gate", "one_client", *ON_REDIS, *sides, *brief, status=1)
        self.assertEqual(result["verdict"], "REGRESSION")

    def test_audit_tells_the_lock_from_a_broken_copy(self):
        cases = ("release.after-takeover", "timeout.kept")
        self.assertEqual(self.audit(*cases), dict.fromkeys(cases, "PASS"))
        self.write_adapter(OWN_LOCK)
        self.assertEqual(self.audit(*cases), dict.fromkeys(cases, "PASS"))
        self.edit(LOCKS, OWNER_CHECK, "")
        self.assertEqual(self.audit(cases[0]), {cases[0]: "FAIL"})

    def test_an_edit_changes_the_fingerprint_and_the_verdict(self):
        self.write_adapter(OWN_LOCK)
        before = self.assert_holds()["client"]
        self.assertFalse(before["partial"], before)
        self.edit(LOCKS, " nx=True,", "")
        after = self.run_job(ADAPTER, status=1)
        self.assertNotEqual(after["client"]["fingerprint"], before["fingerprint"])

    def test_a_copy_with_only_the_sources_has_the_same_fingerprint(self):
        """An agent on another machine gets neither the environment nor the build's metadata."""
        self.install_project()
        self.write_adapter(OWN_LOCK)
        original = self.assert_holds()["client"]
        left_out = shutil.ignore_patterns(".venv", "*.egg-info", "py.typed", "*.pyi")
        self.root = Path(shutil.copytree(self.root, self.root.with_name("copy"), ignore=left_out))
        self.assertEqual(self.assert_holds()["client"]["parts"], original["parts"])
        sources = [part["name"] for part in original["parts"] if part["kind"] == "source"]
        self.assertLessEqual({"../pyproject.toml", f"../{LOCKS}"}, set(sources))

    def test_agents_run_the_adapter(self):
        self.write_adapter(OWN_LOCK)
        agent = shlex.join([str(self.binary), "agent"])
        self.assert_holds("--agents", "2", "--launch", f"{agent} & {agent}; wait")

    def test_context_managers_of_redis_py(self):
        asynchronous = SCOPED_LOCK.replace("def hold", "async def hold")
        cases = ("release.after-takeover", "timeout.kept", "release.error-reply.1")
        for text in (SCOPED_LOCK, asynchronous.replace("redis.Redis", "redis.asyncio.Redis")):
            self.write_adapter(text)
            self.assert_holds()
            self.assertEqual(self.audit(*cases), dict.fromkeys(cases, "PASS"))
            self.assertIn("after an error, the lock can stay taken", self.notes)

    def test_errors_name_the_file_and_the_line(self):
        for old, new, error in (
            ("class MyLock(", "class MyLock((", "SyntaxError"),
            ("import Locks,", "import Lokcs,", "ImportError"),
            ("setup.url", "setup.uri", "AttributeError"),
            ("call.lease", "cal.lease", "NameError"),
        ):
            with self.subTest(error):
                self.write_adapter(OWN_LOCK.replace(old, new))
                line = OWN_LOCK[: OWN_LOCK.index(old)].count("\n") + 1
                message = self.error_of_run()
                self.assertIn(error, message)
                self.assertRegex(message, rf'(?m)^\s*File ".*my_lock.py", line {line}\b')

    def test_forgotten_await_is_named(self):
        self.write_adapter(OWN_LOCK)
        self.edit(LOCKS, "def acquire", "async def acquire")
        self.assertRegex(self.error_of_run(), r"'Locks.acquire'.*`await`")


if __name__ == "__main__":
    main()
