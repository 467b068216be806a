"""Starts an adapter and talks to it as lockmark does."""

import json
import subprocess
import threading
from pathlib import Path

LAUNCH = Path(__file__).resolve().parents[2] / "launch"
HANG_SECONDS = 120
KEY = 5
PASSWORD = 'pass"word'


class Process:
    """A running adapter."""

    def __init__(self, file, scheme, options, **hello):
        pipes = dict.fromkeys(("stdin", "stdout", "stderr"), subprocess.PIPE)
        self.child = subprocess.Popen([LAUNCH, file], text=True, **pipes)
        self.killer = threading.Timer(HANG_SECONDS, self.child.kill)
        self.killer.start()
        self.last_id = 0
        server = dict(scheme=scheme, hosts=["[::1]:1"], user="", password=PASSWORD, path="")
        hello = {"clients": 32, **hello}
        self.write(op="hello", server=server, options=options, prefix="p:", **hello)
        self.ready = self.read()

    def write(self, **message):
        print(json.dumps(message, separators=(",", ":")), file=self.child.stdin, flush=True)

    def read(self):
        line = self.child.stdout.readline()
        assert line, f"the adapter exited: {self.child.stderr.read()}"
        return json.loads(line)

    def start(self, op, name, client=0, **more):
        self.last_id += 1
        times = dict(lease_ms=700, wait_ms=0, grace_ms=0)
        self.write(op=op, id=self.last_id, key=KEY, name=name, client=client, **times, **more)
        return self.last_id

    def call(self, op, name, client=0, **more):
        number = self.start(op, name, client, **more)
        reply = self.read()
        assert reply["id"] == number, reply
        return reply

    def result(self, op, name, client=0, **more):
        reply = self.call(op, name, client, **more)
        return reply.get("why", reply["outcome"])

    def wait_for_log(self, text):
        assert any(text in line for line in self.child.stderr), f"no {text!r} on standard error"

    def stop(self):
        self.killer.cancel()
        with self.child:
            self.child.kill()
