"""Observes the public interface of a lockmark binary, released or current."""
import http.server
import json
import os
import re
import socket
import subprocess
import sys
import threading
import time
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1] / "support"))
import host_noise
from backends import BACKENDS

JOB = """\
load: {instances: 2, clients: 2, think: 20ms}
hold: 10ms
warmup: 0s
floor: 0s
stop: {samples: 60}
"""
TABLE = "table --targets targets.yaml --locks memory/lock --scenarios small.yaml --quiet".split()
GATE = ("gate one_client --on memory: --quick --block 500ms --metrics commands_per_acquire "
        "--quiet --set hold=5ms --set floor=0s").split()


class Lockmark:
    """Runs a binary in a scratch directory, so that its output holds only relative paths."""

    def __init__(self, binary, directory):
        self.binary = Path(binary).resolve()
        self.directory = Path(directory)
        (self.directory / "small.yaml").write_text(JOB)
        (self.directory / "targets.yaml").write_text("mem: 'memory:'\n")
        (self.directory / "password").write_text("example\n")

    def call(self, *arguments):
        environment = dict(os.environ, XDG_RUNTIME_DIR=str(self.directory), PASSWORD="example")
        return subprocess.run(["lockmark", *arguments], executable=self.binary, cwd=self.directory,
                              env=environment, stdin=subprocess.DEVNULL, capture_output=True,
                              encoding="utf-8", timeout=300, check=False)

    def output(self, *arguments):
        started = time.time()
        done = self.call(*arguments)
        host_noise.assert_passed_or_noisy(done, self.directory, started)
        return done.stdout

    def refusal(self, arguments):
        """Returns the error for these arguments of `run`, or None if they are accepted.

        The run folder cannot be created, which stops a run after all input has been checked.
        """
        with socket.socket() as reserved:
            reserved.bind(("127.0.0.1", 0))
            port = reserved.getsockname()[1]
            words = re.sub(r"HOST(\d)", rf"127.0.0.\1:{port}", arguments).split()
            error = self.call("run", "small.yaml", "--out", "small.yaml/runs", *words).stderr
        # A third-party client need not be built: it is looked up after its options are checked.
        signs = ("lockmark: run folder", "run lockmark fetch")
        accepted = any(sign in error for sign in signs)
        return None if accepted else error

    def read(self, pattern):
        return min(self.directory.glob(pattern)).read_text(encoding="utf-8")


def names(lockmark):
    """Flags with their choices, locks with their topologies, and other names that users type."""
    found = {}
    for command in re.findall(r"^  (\w+)  ", lockmark.output("--help"), re.MULTILINE):
        flags = found[f"flags of {command}"] = set()
        usage = lockmark.output(command, "--help")
        for flag, kind in re.findall(r"^  (-\S+) ?(\S*)", usage, re.MULTILINE):
            flags.update(flag.split(","))
            for choices in re.findall(r"\{(.*)\}", kind):
                flags.update(f"{flag}={choice}" for choice in choices.split(","))
    for lock in json.loads(lockmark.output("list", "--format", "json")):
        found[f"topologies of {lock['lock']}"] = set(lock["topologies"])
    found["claims"] = set(re.findall(r"^\d\w*", lockmark.output("claims", "--list"), re.MULTILINE))
    # A description follows each name, in a column.
    found["local topologies"] = set(re.findall(
        rf"\b((?:{'|'.join(BACKENDS)})[-\w]*)  ", lockmark.output("up", "--help")))
    return found


def json_fields(value, path=""):
    """Yields the path of each leaf. A null or an empty container is marked with a final "?"."""
    if value is None or value in ([], {}):
        yield path + "?"
    elif isinstance(value, list):
        for item in value:
            yield from json_fields(item, path)
    elif isinstance(value, dict):
        for key, item in value.items():
            yield from json_fields(item, f"{path}/{key}")
    else:
        yield path


def run_with_pushgateway(lockmark, *arguments):
    """Returns the label names of each metric that the run pushes."""
    labels = {}

    class Gateway(http.server.BaseHTTPRequestHandler):
        def do_PUT(self):
            body = self.rfile.read(int(self.headers.get("Content-Length", 0))).decode()
            for name, pairs in re.findall(r"^(lockmark_\w+)(.*)", body, re.MULTILINE):
                labels.setdefault(name, set()).update(re.findall(r'[{,](\w+)="', pairs))
            self.send_response_only(200)
            self.end_headers()

        do_POST = do_DELETE = do_PUT

    with http.server.HTTPServer(("127.0.0.1", 0), Gateway) as server:
        threading.Thread(target=server.serve_forever).start()
        try:
            lockmark.output(*arguments, "--push", f"http://127.0.0.1:{server.server_port}")
        finally:
            server.shutdown()
    return labels


def outputs(lockmark):
    """Writes run/, table/, gate/, faults/ and history.jsonl, and returns their field names."""
    labels = run_with_pushgateway(lockmark, *"run small.yaml --on local:redis --out run".split())
    run = str(min(lockmark.directory.glob("run/*")))
    once = ["--repeats", "1"] if "--repeats" in lockmark.output("table", "--help") else []
    lockmark.output(*TABLE, *once, "--out", "table")
    lockmark.output(*GATE, *"--candidate lock=memory/lock --out gate".split(),
                    *"--history history.jsonl --otava otava.csv".split())
    lockmark.output(*"faults holder_killed --locks redis/lua --topologies redis".split(),
                    *"--repeat 1 --set floor=0s --set stop.duration=5s --out faults".split())
    documents = {name: lockmark.read(name) for name in (
        "run/*/run.json", "table/table.json", "gate/*/gate.json", "history.jsonl",
        "faults/faults.json", "faults/*/run.json")}
    documents["list"] = lockmark.output("list", "--format", "json")
    documents["report"] = lockmark.output("report", run, run, "--format", "json")
    tables = {name: lockmark.read(name) for name in ("table/table.csv", "otava.csv")}
    tables["timeline"] = lockmark.output("report", run, "--format", "csv", "--timeline")
    return {
        "json": {name: set(json_fields(json.loads(text))) for name, text in documents.items()},
        "csv": {name: text.splitlines()[0].split(",") for name, text in tables.items()},
        "labels": labels,
    }


def documented_metrics(source):
    """Includes metrics that only some runs have. harness/output/metrics tests this page against code."""
    path = Path(source) / "docs/reference/metrics.md"
    page = path.read_text(encoding="utf-8")
    return set(re.findall(r"^\| `(lockmark_\w+)", page, re.MULTILINE))
