"""Tests of how init and the launcher treat a Python project. Nothing is downloaded."""

import os
import subprocess
import sys
import sysconfig
import tempfile
import unittest
import venv
import zipfile
from pathlib import Path

from .adapter_process import LAUNCH


class Projects(unittest.TestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory(suffix=" projects")
        self.addCleanup(folder.cleanup)
        self.root = Path(folder.name)

    def write(self, name, text=""):
        (self.root / name).parent.mkdir(parents=True, exist_ok=True)
        (self.root / name).write_text(text)

    def checkout(self, name, manifest="", code="src"):
        self.write(f"{name}/.git")
        self.write(f"{name}/pyproject.toml", f"[project]\nname = 'shop'\n{manifest}\n")
        self.write(f"{name}/{code}/shop.py", f"NAME = {name!r}")
        self.write(f"{name}/benchmarks/lock.py", "import shop, sys\nprint(shop.NAME, sys.prefix)")

    def environment(self, name, editable=""):
        """Create one without pip, and return its path."""
        path = self.root / name
        venv.create(path, symlinks=True)
        site = sysconfig.get_path("purelib", "posix_prefix", {"base": path})
        Path(site, "shop.pth").write_text(str(self.root / editable))
        return path

    def command(self, *words, cwd="", status=0, **variables):
        env = {**os.environ, "LOCKMARK_PYTHON": "", "VIRTUAL_ENV": "", **variables}
        done = subprocess.run(words, cwd=self.root / cwd, env=env, capture_output=True, text=True,
                              check=False)
        self.assertEqual(done.returncode, status, done.stderr)
        return (done.stderr if status else done.stdout).strip()

    def test_each_checkout_runs_its_own_code_in_the_same_environment(self):
        for name in ("first", "first/nested", "sibling"):
            self.checkout(name)
        environment = self.environment("first/.venv", editable="first/src")
        for name in ("first", "first/nested", "sibling"):
            output = self.command(LAUNCH, f"../{name}/benchmarks/lock.py", cwd="first")
            self.assertEqual(output, f"{name} {environment}")

    def test_choice_of_the_interpreter(self):
        self.checkout("a")
        active = self.environment("active")

        def output(**more):
            return self.command(LAUNCH, "a/benchmarks/lock.py", VIRTUAL_ENV=str(active), **more)

        self.assertEqual(output(), f"a {active}")
        own = self.environment("a/.venv")
        self.assertEqual(output(), f"a {own}")
        self.assertEqual(output(LOCKMARK_PYTHON=sys.executable), f"a {sys.prefix}")
        (own / "bin/python").unlink()
        self.assertIn("create the virtual environment again", output(status=2))

    def test_code_in_other_folders_of_the_checkout(self):
        self.environment(".venv")
        self.checkout("a", "[tool.setuptools.packages.find]\nwhere = ['lib']", code="lib")
        self.checkout("b", "dependencies = ['Shop_Core']\n[tool.uv.workspace]\nmembers = ['p/*']",
                      code="p/core/src")
        self.write("b/p/core/pyproject.toml", "[project]\nname = 'shop-core'")
        for name in ("a", "b"):
            self.assertRegex(self.command(LAUNCH, f"{name}/benchmarks/lock.py"), f"^{name} ")
            listed = self.command(LAUNCH, "--describe", f"{name}/benchmarks/lock.py")
            self.assertIn("/shop.py", listed)

    def test_locked_version_is_installed_without_pip_and_despite_its_settings(self):
        self.environment("a/.venv")
        self.checkout("a", "dependencies = ['wire>=1', 'secret']\n"
                           "[tool.uv.sources]\nsecret = {git = 'https://example.invalid/secret'}")
        self.write("a/uv.lock", "[[package]]\nname = 'wire'\nversion = '1'\n")
        self.write("a/src/shop.py", "from wire import NAME")
        for version in (1, 2):
            with zipfile.ZipFile(self.root / f"wire-{version}-py3-none-any.whl", "w") as wheel:
                wheel.writestr("wire.py", f"NAME = 'wire{version}'")
                for name, text in (
                    ("METADATA", f"Metadata-Version: 2.1\nName: wire\nVersion: {version}"),
                    ("WHEEL", "Wheel-Version: 1.0\nRoot-Is-Purelib: true"),
                    ("RECORD", ""),
                ):
                    wheel.writestr(f"wire-{version}.dist-info/{name}", text)
        settings = {"PIP_USER": "1", "PIP_REQUIRE_VIRTUALENV": "1", "PIP_NO_INDEX": "1"}
        links = self.root.as_uri()
        output = self.command(LAUNCH, "a/benchmarks/lock.py", PIP_FIND_LINKS=links, **settings)
        self.assertRegex(output, "^wire1 ")

    def plan(self, requirement, prelude=""):
        """Run python_requirements.py without pip, and with the packages in the folder site."""
        self.write("requirements.txt", requirement)
        self.write("site/sitecustomize.py", f"import sys\nsys.modules['pip'] = None\n{prelude}")
        self.write("site/My_Wire-1.dist-info/METADATA", "Name: My.Wire\nVersion: 1")
        self.write("plan/inputs")
        script = LAUNCH.with_name("launcher") / "python_requirements.py"
        self.command(sys.executable, "-B", script, ".", "plan", PYTHONPATH=str(self.root / "site"))
        return {file.name: file.read_text() for file in (self.root / "plan").iterdir()}

    def test_metadata_is_found_without_private_attributes(self):
        prelude = (
            "import importlib.metadata as m, types\n"
            "def public(name, find=m.distribution):\n"
            "    d = find(name)\n"
            "    return types.SimpleNamespace(version=d.version, locate_file=d.locate_file)\n"
            "m.distribution = public"
        )
        self.assertIn("/My_Wire-1.dist-info/METADATA\n", self.plan("my-wire", prelude)["inputs"])

    def test_versions_are_compared_by_packaging_without_pip(self):
        self.write("site/packaging/__init__.py")
        self.write("site/packaging/markers.py")
        self.write("site/packaging/specifiers.py")
        self.write(
            "site/packaging/requirements.py",
            "from unittest.mock import Mock\n"
            "Requirement = lambda _: Mock(marker=None, **{'specifier.contains.return_value': 0})",
        )
        self.assertEqual(self.plan("my-wire>=2")["missing"], "my-wire>=2\n")

    def test_own_module_named_packaging_does_not_run(self):
        self.write("site/packaging.py", "raise SystemExit('ran')")
        self.assertEqual(self.plan("my-wire==1")["missing"], "")

    def test_load_error_has_no_frames_of_the_launcher(self):
        self.write("lockmark.py")
        self.write("lock.py", "\nimport missing_module")
        error = self.command(LAUNCH, "lock.py", status=1, LOCKMARK_PYTHON=sys.executable)
        self.assertRegex(error, r'^Traceback.*\n  File "[^"]*/lock.py", line 2')

    def test_init_keeps_the_adapter_out_of_the_packages(self):
        init = (LAUNCH.with_name("init"), "python", ".", "lockmark")
        self.assertIn("Wrote requirements.txt", self.command(*init))
        self.assertIn("my_lock.py already exists", self.command(*init, status=2))
        self.checkout("a")
        self.assertIn("--client ../benchmarks/my_lock.py", self.command(*init, cwd="a/src"))
        self.write("a/benchmarks/requirements.txt")
        self.assertIn("--client benchmark/my_lock.py", self.command(*init, cwd="a"))
