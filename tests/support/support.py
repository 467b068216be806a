"""Real servers, a balancer and a scratch folder for end-to-end tests.

Run one script with `python3 tests/FOLDER/NAME_test.py build/release/bin/lockmark Quick`.
"""
import contextlib
import itertools
import json
import os
import re
import selectors
import socket
import subprocess
import sys
import tempfile
import threading
import time
import unittest
from pathlib import Path
from urllib.parse import urlsplit

import host_noise

ROOT = Path(__file__).resolve().parents[2]
LOCKMARK = str(Path(sys.argv[1]).resolve())
JOB = """\
load: {instances: 2, clients: 2, think: 5ms}
keys: uniform(2)
hold: 5ms
warmup: 100ms
floor: 0s
stop: {duration: 1s}
"""


def wait_for(condition, what):
    deadline = time.monotonic() + 120
    while not condition():
        assert time.monotonic() < deadline, f"still waiting for {what}"
        time.sleep(0.02)


def with_hosts(url, hosts):
    """The URL with other hosts, such as "127.0.0.1:1,127.0.0.1:2"."""
    login, at, _ = urlsplit(url).netloc.rpartition("@")
    return url.replace(urlsplit(url).netloc, login + at + hosts, 1)


def with_query(url, query):
    return url + ("&" if "?" in url else "?") + query


class Servers:
    """A topology of `lockmark up`, unrelated to any other. Has `url`, `ports` and `pids`."""

    def __init__(self, topology):
        self.folder = Path(tempfile.mkdtemp(prefix="lm-"))
        self.folder.chmod(0o755)  # servers may run as another user
        self.environment = dict(os.environ, XDG_RUNTIME_DIR=str(self.folder))
        done = subprocess.run([LOCKMARK, "up", topology], env=self.environment, text=True,
                              capture_output=True, check=False)
        assert done.returncode == 0, done.stderr
        self.url = done.stdout.split()[1]
        rows = re.findall(r"(\S+) on port (\d+), pid (\d+)", done.stdout)
        self.ports = {name: int(port) for name, port, _ in rows}
        self.pids = {name: int(pid) for name, _, pid in rows}
        self.port = int(rows[0][1])

    def __enter__(self):
        return self

    def __exit__(self, *_):
        subprocess.run([LOCKMARK, "down"], env=self.environment, capture_output=True, check=True)
        subprocess.run(["rm", "-rf", self.folder], check=True)


class Balancer:
    """Forwards new connections to each of `ports` in turn. `ports` may be replaced at any time."""

    def __init__(self, *ports, host="127.0.0.1", port=0):
        self.ports = list(ports)
        self.accepted = 0
        self.busiest = 0  # the most reads on one connection
        self.cuts_once_at = None  # bytes that make it close their connection
        self.delay_s = 0  # in each direction
        self.flows = threading.Event()  # while it is clear, the servers seem frozen
        self.flows.set()
        self._turns = itertools.count()
        self._open = set()
        family = socket.AF_INET6 if ":" in host else socket.AF_INET
        self._listener = socket.create_server((host, port), family=family, backlog=512)
        self.port = self._listener.getsockname()[1]
        self.address = f"[{host}]:{self.port}" if ":" in host else f"{host}:{self.port}"
        threading.Thread(target=self._accept, daemon=True).start()

    def reset(self):
        """Closes every open connection."""
        for client in list(self._open):
            with contextlib.suppress(OSError):
                client.shutdown(socket.SHUT_RDWR)

    def _accept(self):
        with contextlib.suppress(OSError):
            while True:
                client, _ = self._listener.accept()
                self.accepted += 1
                self._open.add(client)
                ports = self.ports
                port = ports[next(self._turns) % len(ports)]
                threading.Thread(target=self._forward, args=(client, port), daemon=True).start()

    def _forward(self, client, port):
        with (contextlib.suppress(OSError), client, selectors.DefaultSelector() as ready,
              socket.create_connection(("127.0.0.1", port)) as server):
            for one, other in ((client, server), (server, client)):
                one.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                ready.register(one, selectors.EVENT_READ, other)
            for reads in itertools.count():
                self.busiest = max(self.busiest, reads)
                for key, _ in ready.select():
                    data = key.fileobj.recv(65536)
                    if data == self.cuts_once_at:
                        data = self.cuts_once_at = None
                    if not data:
                        raise ConnectionResetError
                    self.flows.wait()
                    if self.delay_s:
                        time.sleep(self.delay_s)
                    key.data.sendall(data)
        self._open.discard(client)

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self._listener.shutdown(socket.SHUT_RDWR)
        self._listener.close()
        self.reset()


class Case(unittest.TestCase):
    """Runs lockmark in a scratch folder, `self.path`, which has the job small.yaml."""

    maxDiff = None

    def setUp(self):
        self.path = Path(self.enterContext(tempfile.TemporaryDirectory()))
        (self.path / "small.yaml").write_text(JOB)

    def start(self, *arguments, launcher=(), env=None):
        # The system's Python has the redis package.
        environment = dict(os.environ, XDG_RUNTIME_DIR=str(self.path),
                           PATH="/usr/bin:" + os.environ["PATH"], **(env or {}))
        started = time.time()
        process = subprocess.Popen(
            [*map(str, launcher), LOCKMARK, *map(str, arguments)], env=environment, cwd=self.path,
            stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.PIPE,
            encoding="utf-8")
        process.started = started
        self.enterContext(process)
        self.addCleanup(process.kill)
        return process

    @staticmethod
    def finish(process):
        """The result has `text`: both output streams, without line wrapping."""
        out, err = process.communicate(timeout=600)
        done = subprocess.CompletedProcess(process.args, process.returncode, out, err)
        done.text = " ".join((out + " " + err).split())
        done.started = process.started
        return done

    def assert_passed_or_noisy(self, done):
        host_noise.assert_passed_or_noisy(done, self.path, done.started)

    def call(self, *arguments, **options):
        return self.finish(self.start(*arguments, **options))

    def run_unstalled(self, *arguments):
        """Calls `lockmark run`, and returns the process and its run.json documents.

        A run has no verdict if the machine stalled for half of it, so such a run is repeated.
        """
        for _ in range(5):
            out = tempfile.mkdtemp(prefix="run-", dir=self.path)
            done = self.call("run", *arguments, "--out", out)
            if not re.search("verdict unknown.* stalled unexpectedly", done.text):
                break
        return done, self.runs(out)

    def runs(self, out):
        """The run.json documents below the folder that --out named."""
        return [json.loads(file.read_text())
                for file in sorted((self.path / out).glob("**/run.json"))]


def main():
    unittest.main(argv=[sys.argv[0], *sys.argv[2:]])
