#!/usr/bin/env python3
"""Check that the scripts and the helper libraries work by their paths in this folder.

Usage: test_paths.py [Scripts|OtherLanguages]...
"""

import os
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[1]
CLIENTS = ROOT / "clients"


class InTemporaryFolder(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = Path(tempfile.mkdtemp())
        self.addCleanup(shutil.rmtree, self.folder)

    def run_command(self, *command: str | Path, status: int = 0, **variables: str) -> str:
        result = subprocess.run(
            command,
            cwd=self.folder,
            env={**os.environ, "PYTHONDONTWRITEBYTECODE": "1", **variables},
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
            check=False,
        )
        self.assertEqual(result.returncode, status, result.stdout)
        return result.stdout


class Scripts(InTemporaryFolder):
    def test_build_lists_the_clients(self) -> None:
        self.assertIn("redisson ", self.run_command(CLIENTS / "build", "--list"))

    def test_build_writes_to_build_interop_in_a_checkout(self) -> None:
        shutil.copytree(ROOT / "clients", self.folder / "clients")
        (self.folder / "drivers/exec").mkdir(parents=True)
        # Without an interpreter, the build fails before it downloads anything.
        self.run_command("clients/build", "kazoo", status=1, LOCKMARK_PYTHON="no-such-python")
        self.assertTrue((self.folder / "build/interop/logs/kazoo").exists())

    def test_installed_build_needs_an_output_folder(self) -> None:
        shutil.copytree(ROOT / "clients", self.folder / "share/lockmark/clients")
        output = self.run_command(
            "share/lockmark/clients/build", "kazoo", status=2, LOCKMARK_PYTHON="no-such-python"
        )
        self.assertIn("--to DIR", output)

    def test_launch_provides_the_helper_library(self) -> None:
        (self.folder / "adapter.py").write_text("import lockmark\nprint(lockmark.Adapter)\n")
        self.assertIn("lockmark.Adapter", self.run_command(CLIENTS / "launch", "adapter.py"))

    def test_python_path(self) -> None:
        program = "from lockmark import Adapter"
        self.run_command(sys.executable, "-c", program, PYTHONPATH=str(CLIENTS / "sdk/python"))


class OtherLanguages(InTemporaryFolder):
    def test_node_path(self) -> None:
        helper = str(CLIENTS / "sdk/node")
        self.run_command("node", "-e", "require('lockmark')", NODE_PATH=helper)

    def test_go_replace_directive(self) -> None:
        (self.folder / "go.mod").write_text(
            f'module adapter\nrequire lockmark v0.0.0\nreplace lockmark => "{CLIENTS}/sdk/go"\n'
        )
        (self.folder / "main.go").write_text(
            'package main\nimport "lockmark"\nfunc main() { _ = lockmark.Run }\n'
        )
        self.run_command("go", "build", "-mod=mod", "-buildvcs=false", GOWORK="off")

    def test_java_source_path(self) -> None:
        (self.folder / "Mine.java").write_text("class Mine { lockmark.Call call; }\n")
        self.run_command("javac", "-d", ".", "-sourcepath", CLIENTS / "sdk/java", "Mine.java")


if __name__ == "__main__":
    unittest.main()
