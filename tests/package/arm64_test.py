"""Runs the arm64 packages under QEMU, against native servers. Part of `./check --arm64`.

Usage: tools/with-qemu CROSS_ROOT python3 tests/package/arm64_test.py PACKAGES ARM64_PYTHON_ROOT
"""
import hashlib
import json
import os
import re
import socket
import struct
import subprocess
import sys
import tempfile
import time
import unittest
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1] / "support"))
import host_noise
from backends import BACKENDS

PACKAGES = Path(sys.argv[1]).resolve()
PYTHON_ROOT = Path(sys.argv[2]).resolve()
PYTHON = PYTHON_ROOT / "usr/bin/python3"
EM_AARCH64 = 183
JOB = """\
load: {instances: 2, clients: 2, think: 5ms}
keys: uniform(2)
hold: 5ms
warmup: 500ms
floor: 0s
stop: {duration: 2s, samples: 50}
"""


def package(pattern):
    (file,) = PACKAGES.glob(pattern)
    return file


def output(*command, **variables):
    done = subprocess.run(command, env=dict(os.environ, **variables), text=True, timeout=600,
                          capture_output=True, check=False)
    assert done.returncode == 0, done.stdout + done.stderr
    return done.stdout


class Packages(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.folder = Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        tarball = package("lockmark-*-linux-aarch64.tar.gz")
        output("tar", "-xzf", tarball, "-C", cls.folder)
        cls.portable = cls.folder / tarball.name.removesuffix(".tar.gz")
        output("dpkg-deb", "--extract", package("lockmark_*_arm64.deb"), cls.folder / "deb")
        cls.system = cls.folder / "deb/usr"
        (cls.folder / "job.yaml").write_text(JOB)

    def run_job(self, prefix, *arguments, status=0):
        """Returns run.json. The delays of an emulated load generator count as host noise."""
        out = tempfile.mkdtemp(dir=self.folder)
        command = [prefix / "bin/lockmark", "run", "job.yaml", "--out", out, *arguments]
        done = subprocess.run(command, cwd=self.folder, env=dict(os.environ, XDG_RUNTIME_DIR=out),
                              text=True, timeout=600, capture_output=True, check=False)
        actual = done.returncode if host_noise.failure(done.returncode, out) else 0
        self.assertEqual(actual, status, done.stdout + done.stderr)
        (file,) = Path(out).glob("**/run.json")
        return json.loads(file.read_text())

    def assert_lock_held(self, run):
        self.assertGreater(run["counts"]["granted"], 0)
        self.assertIs(run["verdict"]["held"], True)
        self.assertEqual(run["verdict"]["errors"]["total"], 0)

    def test_every_backend(self):
        for backend in BACKENDS:
            with self.subTest(backend):
                self.assert_lock_held(self.run_job(self.portable, "--on", f"local:{backend}"))

    def test_a_broken_lock_is_caught(self):
        self.run_job(self.portable, "--on", "local:redis", "--lock", "redis/lua", "--set",
                     "lease=20ms", "--set", "hold=100ms", status=1)

    def test_workers_in_other_processes(self):
        self.assert_lock_held(self.run_job(self.portable, "--on", "local:redis", "--set",
                                           "participants=2"))

    def test_the_deb(self):
        depends = output("dpkg-deb", "--field", package("*.deb"), "Depends")
        self.assertRegex(depends, r"\blibc6 .*\blibpq5 ")
        self.assertNotIn("cross", depends)
        run = self.run_job(self.system, "--on", "local:redis")
        self.assert_lock_held(run)
        self.assertEqual(run["provenance"]["host"]["cpu_model"], "Arm Neoverse-N1")

    def test_the_wheel(self):
        venv = self.folder / "venv"
        output(PYTHON, "-m", "venv", "--without-pip", venv)
        python = venv / "bin/python"
        self.assertEqual(output(python, "-c", "import os; print(os.uname().machine)"), "aarch64\n")
        (pip,) = PYTHON_ROOT.glob("usr/share/python-wheels/pip-*.whl")
        output(python, pip / "pip", "install", "--no-index", package("*manylinux*_aarch64.whl"))
        self.assert_lock_held(self.run_job(venv, "--on", "local:redis"))

    def test_every_binary_is_for_arm64_with_pages_of_up_to_64_kib(self):
        for prefix in (self.portable, self.system):
            files = [file for file in prefix.rglob("*")
                     if file.is_file() and file.read_bytes().startswith(b"\x7fELF")]
            self.assertGreaterEqual(len(files), 4)
            for file in files:
                self.assertEqual(struct.unpack_from("<H", file.read_bytes(), 18)[0], EM_AARCH64)
                headers = output("readelf", "--wide", "--program-headers", file)
                alignments = re.findall(r"(?m)^ +LOAD .* (0x\w+)$", headers)
                self.assertGreaterEqual(min(int(a, 16) for a in alignments), 65536, file)

    def test_only_glibc_and_libgcc_come_from_the_system(self):
        loaded = output(self.portable / "bin/lockmark", LD_TRACE_LOADED_OBJECTS="1")
        outside = {name for name, path in re.findall(r"(\S+) => (\S+)", loaded)
                   if not path.startswith(str(self.portable))}
        self.assertEqual(outside, {"libc.so.6", "libm.so.6", "libresolv.so.2", "libgcc_s.so.1"})

    def test_the_formula_has_the_checksum_of_the_tarball(self):
        tarball = package("*.tar.gz")
        digest = hashlib.sha256(tarball.read_bytes()).hexdigest()
        formula = (PACKAGES.parent / "lockmark.rb").read_text()
        self.assertIn(f'/{tarball.name}"\n    sha256 "{digest}"', formula)
        self.assertNotIn("@", formula)

    # Native servers cannot load the shims, so an arm64 Python stands in for a server.
    def preloaded(self, shim, code, **variables):
        library = self.portable / f"lib/lockmark/liblockmark_{shim}.so"
        return output(PYTHON, "-c", "import os, socket, time\n" + code, LD_PRELOAD=library,
                      **variables)

    def test_the_clock_shim(self):
        day = 86_400
        (self.folder / "clock").write_bytes(struct.pack("<q", day * 10**9))
        seen = self.preloaded("clock", "print(time.time())",
                              LOCKMARK_CLOCK_FILE=self.folder / "clock")
        self.assertAlmostEqual(float(seen), time.time() + day, delta=600)

    def test_the_link_shim(self):
        with (socket.create_server(("127.0.0.1", 0)) as server,
              socket.create_server(("127.0.0.1", 0)) as proxy):
            port, detour = server.getsockname()[1], proxy.getsockname()[1]
            code = f"print(socket.create_connection(('127.0.0.1', {port})).getpeername()[1])"
            seen = self.preloaded("links", code, LOCKMARK_WAYS=f"{port}>{detour}")
        self.assertEqual(int(seen), detour)

    def test_the_session_shim(self):
        seen = self.preloaded("session", "os.setsid(); print(os.getsid(0))")
        self.assertEqual(int(seen), os.getsid(0))


if __name__ == "__main__":
    unittest.main(argv=[sys.argv[0], *sys.argv[3:]])
