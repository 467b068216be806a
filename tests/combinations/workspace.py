"""A scratch folder in which tests run lockmark, and a real Redis server for them."""
import contextlib
import json
import os
import shutil
import signal
import socket
import subprocess
import sys
import time
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1] / "support"))
import host_noise

ROOT = Path(__file__).resolve().parents[2]
LOCKMARK = str(Path(sys.argv[1]).resolve())
PASSWORD = "pw-c0rrect-h0rse"
JOB = """\
load: {instances: 2, clients: 2, think: 5ms}
keys: uniform(4)
hold: 5ms
warmup: 100ms
floor: 0s
stop: {duration: 1s}
"""


def wait_for(condition, what):
    deadline = time.monotonic() + 300
    while not condition():
        assert time.monotonic() < deadline, f"still waiting for {what}"
        time.sleep(0.02)


@contextlib.contextmanager
def redis_server():
    """Yields the port. The user `app` may use only names that begin with app:."""
    with socket.socket() as free:
        free.bind(("127.0.0.1", 0))
        port = free.getsockname()[1]
    command = ["redis-server", "--bind", "127.0.0.1", "--port", str(port), "--save", "", "--user",
               "app", "on", f">{PASSWORD}", "~app:*", "&app:*", "+@all"]
    with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as server:
        try:
            assert any("Ready to accept" in line for line in server.stdout), "Redis did not start"
            yield port
        finally:
            server.kill()


class Workspace:
    def __init__(self, path):
        self.path = Path(path)
        self.launcher = []  # a program that runs lockmark
        (self.path / "small.yaml").write_text(JOB)
        shutil.copy(ROOT / "clients/examples/python/my_lock.py", self.path)
        rows = (f"{n / 50},item-{n % 4},4\n" for n in range(100))
        (self.path / "trace.csv").write_text("time,key,hold_ms\n" + "".join(rows))

    def start(self, *arguments, **options):
        # The system's Python has the redis package.
        environment = dict(os.environ, XDG_RUNTIME_DIR=str(self.path),
                           PATH="/usr/bin:" + os.environ["PATH"])
        options = {"cwd": self.path, "stdout": subprocess.PIPE, **options}
        return subprocess.Popen([*self.launcher, LOCKMARK, *map(str, arguments)], env=environment,
                                stdin=subprocess.DEVNULL, stderr=subprocess.PIPE, encoding="utf-8",
                                **options)

    @staticmethod
    def finish(process):
        try:
            out, err = process.communicate(timeout=600)
        finally:
            process.kill()
        return subprocess.CompletedProcess(process.args, process.returncode, out, err)

    def call(self, *arguments, **options):
        return self.finish(self.start(*arguments, **options))

    def output(self, *arguments, statuses=None, **options):
        """Without `statuses`, the command must pass, or be undecided because of host noise."""
        started = time.time()
        done = self.call(*arguments, **options)
        if statuses is None:
            host_noise.assert_passed_or_noisy(done, self.path, started)
        else:
            assert done.returncode in statuses, f"{arguments}: {done.returncode}: {done.stderr}"
        return done.stdout

    def index_file(self, out):
        """The index in the command's own folder, which is `out` or its only such subfolder."""
        folder = self.path / out
        return next(folder.glob("*/*_runs.json"), None) or next(folder.glob("*_runs.json"), None)

    def index(self, out):
        file = self.index_file(out)
        return json.loads(file.read_text()) if file else {"runs": []}

    def interrupt(self, *arguments, out, after_runs=1):
        """Stops a command once it has saved some runs, and returns its folder."""
        process = self.start(*arguments, "--out", out, "--quiet")
        wait_for(lambda: process.poll() is not None or len(self.index(out)["runs"]) >= after_runs,
                 "the first runs")
        process.send_signal(signal.SIGINT)
        done = self.finish(process)
        assert done.returncode == 3, f"{arguments}: {done.returncode}: {done.stderr}"
        assert self.index(out)["exit_status"] is None
        return self.index_file(out).parent

    def runs(self, out):
        return [json.loads(file.read_text())
                for file in sorted((self.path / out).glob("**/run.json"))]
