"""What the project tests share: a copy of a small project, and lockmark's answers about its lock.

Usage: LANGUAGE_project_test.py LOCKMARK [TEST...]
"""

import json
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

HERE = Path(__file__).resolve().parent
HANG_SECONDS = 800
ON_REDIS = ("--on", "local:redis")


class ProjectCase(unittest.TestCase):
    binary: Path

    def copy_project(self, name):
        """Work in a copy of the folder `name`. Its path has a space."""
        folder = tempfile.TemporaryDirectory(suffix=" projects")
        self.addCleanup(folder.cleanup)
        self.results = Path(folder.name, "results")
        self.root = Path(shutil.copytree(HERE / name, Path(folder.name, name)))

    def command(self, *words, status=0, env=None):
        """Run a command in the project, and check its status unless that is None."""
        done = subprocess.run(
            words, cwd=self.root, env=env, capture_output=True, text=True, check=False,
            timeout=HANG_SECONDS,
        )
        if status is not None:
            self.assertEqual(done.returncode, status, done.stdout + done.stderr)
        return done

    def lockmark(self, *words, **settings):
        return self.command(self.binary, *words, **settings)

    def result_of(self, *words, **settings):
        done = self.lockmark(*words, "--format", "json", "--out", self.results, **settings)
        self.assertTrue(done.stdout, done.stderr)
        return json.loads(done.stdout)

    def run_job(self, adapter, *more, job="contended", **settings):
        short = ("--duration", "1s", "--set", "warmup=200ms")
        return self.result_of("run", job, *ON_REDIS, "--client", adapter, *short, *more, **settings)


def main():
    if len(sys.argv) < 2:
        sys.exit(__doc__)
    ProjectCase.binary = Path(sys.argv.pop(1)).resolve()
    unittest.main()
