"""Runs every command that generates load with pairs of features: pairs_test.py BINARY CLASS

The commands and their options are read from --help, which lockmark generates from the option
declarations. A pair must either show both features in its results, or be refused before anything
starts, with a reason that docs/reference/options.md gives for that command and option.
"""
import http.server
import itertools
import json
import re
import sys
import tempfile
import threading
import unittest
from concurrent.futures import ThreadPoolExecutor

from workspace import PASSWORD, ROOT, Workspace, redis_server

# A short form of each command. A new command with --agents fails the test until it is added.
SHORT_FORMS = {
    "run": "small.yaml",
    "table": "--scenarios small.yaml --locks redis/lua --repeats 2",
    "capacity": "small.yaml --slo p90<500ms --budget 20s --cell 4s",
    "gate": "small.yaml --candidate lease=20s --quick --metrics acquire_p50 "
            "--tolerate acquire_p50=1000%",
    "faults": "holder_killed --locks redis/lua --repeat 2 --set stop.duration=5s",
    "claims": "3a",
}
# The option of each feature, and what a run that used the feature records.
FEATURES = {
    "--client": lambda run: run["provenance"]["lock_options"].get("client") == "my_lock.py",
    # A run with one instance uses only the agent that joined first.
    "--agents": lambda run: re.search(r"host-[12]", str(run["hosts"])),
    "--trace": lambda run: "trace.csv" in run["provenance"]["job"],
    "--stage": lambda run: any(stage["attempts"] > 0 for stage in run["stages"]),
    "--connections": lambda run: "connections: pool(2)" in run["provenance"]["job"],
    "--prefix": lambda run: re.search(r"prefix: .?app:", run["provenance"]["job"]),
    "--push": None,
    "--resume": None,
}
SAMPLE = [
    ("run", "--client", "--agents"),
    ("run", "--agents", "--trace"),
    ("table", "--trace", "--resume"),
    ("table", "--agents", "--connections"),
    ("table", "--client", "--prefix"),
    ("capacity", "--agents", "--push"),
    ("gate", "--prefix", "--resume"),
    ("faults", "--agents", "--push"),
    ("faults", "--client", "--prefix"),
]
REFUSAL = re.compile(r"lockmark: (--\w+): cannot be (?:used with lockmark \w+|combined with (--\w+))"
                     r", because (.*)\n")


class Pushgateway(http.server.ThreadingHTTPServer):
    def __init__(self):
        self.received = b""
        super().__init__(("127.0.0.1", 0), self.Handler)
        threading.Thread(target=self.serve_forever, daemon=True).start()

    class Handler(http.server.BaseHTTPRequestHandler):
        def do_PUT(self):
            self.server.received += self.rfile.read(int(self.headers.get("Content-Length", 0)))
            self.send_response_only(200)
            self.end_headers()

        do_POST = do_DELETE = do_PUT


def documented_refusal(command, pair):
    """The reason that the manual gives for refusing this pair, or None."""
    page = (ROOT / "docs/reference/options.md").read_text().partition("## Refused")[2]
    for commands, options, others, reason in re.findall(r"(?m)^\| (.*) \| (.*) \| (.*) \| (.*) \|$",
                                                        page):
        for one, other in (pair, pair[::-1]):
            applies = commands == "any" or f"`{command}`" in commands
            if applies and f"`{one}`" in options and (others == "-" or f"`{other}`" in others):
                return reason.replace("`", "").rstrip(".").lower()
    return None


def arguments_of(command, pair, port, gateway):
    login = f"app:{PASSWORD}@" if "--prefix" in pair else ""
    values = {
        "--client": ["--client", "my_lock.py"],
        "--trace": ["--trace", "trace.csv", "--columns", 'time=1:s,key="key"'],
        "--stage": ["--stage", "0s:80/s", "--stage", f"{6 if command == 'faults' else 1}s:120/s"],
        "--connections": ["--connections", "pool(2)"],
        "--prefix": ["--prefix", "app:"],
        "--push": ["--push", f"http://127.0.0.1:{gateway.server_port}"],
    }
    target = [] if command == "claims" else ["--on", f"redis://{login}127.0.0.1:{port}"]
    features = [word for option in pair for word in values.get(option, [])]
    return [command, *SHORT_FORMS[command].split(), *target, *features], target if login else []


def check_refused(space, arguments, pair, reason):
    where = "--resume" if "--resume" in pair else "--out"
    done = space.call(*arguments, where, "out")
    refusal = REFUSAL.fullmatch(done.stderr)
    assert done.returncode == 2 and refusal, f"{done.returncode}: {done.stderr}"
    assert refusal[3].lower() == reason, f"the manual gives another reason: {done.stderr}"
    assert not (space.path / "out").exists()


def check_works(space, arguments, credentials, pair, gateway):
    if "--resume" in pair:
        folder = space.interrupt(*arguments, out="out")
        before = space.index("out")["runs"]
        gateway.received = b""
        space.output(arguments[0], "--resume", folder, *credentials)
        after = space.index("out")
        assert after["runs"][:len(before)] == before and len(after["runs"]) > len(before)
        verdict = json.loads((folder / f"{arguments[0]}_verdict.json").read_text())
        assert after["exit_status"] == verdict["exit_status"]
    else:
        space.output(*arguments, "--out", "out")
    runs = [run for run in space.runs("out") if run["run"]["complete"]]
    assert runs and all(run["tps"] > 0 for run in runs), "a run has no grants"
    for option in pair:
        # A table or a matrix also has a built-in lock, and a search is calibrated without a trace.
        quantifier = any if option in ("--client", "--trace") else all
        assert not FEATURES[option] or quantifier(map(FEATURES[option], runs)), f"no {option}"
    assert "--push" not in pair or b"lockmark_attempts_total" in gateway.received
    space.launcher = []
    report = space.output("report", "out", "--format", "md", statuses=[0])
    assert "exec/lock" not in report.replace("\nlock: exec/lock\n", ""), report  # the job's YAML
    if "--agents" in pair and arguments[0] in ("run", "table", "capacity"):
        assert "through the coordinator" in report, report
    for file in (space.path / "out").glob("**/*.json"):
        assert PASSWORD not in file.read_text(), file


def check_pair(command, pair, port):
    with tempfile.TemporaryDirectory() as path, Pushgateway() as gateway:
        space = Workspace(path)
        if "--agents" in pair:
            space.launcher = [ROOT / "tests/agents/isolated_agents", "2"]
        arguments, credentials = arguments_of(command, pair, port, gateway)
        try:
            if reason := documented_refusal(command, pair):
                check_refused(space, arguments, pair, reason)
            else:
                check_works(space, arguments, credentials, pair, gateway)
        finally:
            gateway.shutdown()


class Pairs(unittest.TestCase):
    def declared_pairs(self):
        space = Workspace(self.enterContext(tempfile.TemporaryDirectory()))
        options = {}
        for command in re.findall(r"(?m)^  (\w+)  ", space.output("--help")):
            listed = re.findall(r"(?m)^  (--\S+)", space.output(command, "--help"))
            options[command] = set(",".join(listed).split(","))
        commands = [command for command in options if "--agents" in options[command]]
        self.assertCountEqual(commands, SHORT_FORMS)
        for command, option in itertools.product(commands, FEATURES):
            is_refused = documented_refusal(command, (option, option)) is not None
            self.assertNotEqual(option in options[command], is_refused, f"{command} {option}")
        return [(command, *pair) for command in commands
                for pair in itertools.combinations(FEATURES, 2)]

    def check(self, cases, at_once):
        with redis_server() as port, ThreadPoolExecutor(at_once) as pool:
            checks = {case: pool.submit(check_pair, case[0], case[1:], port) for case in cases}
        for case, check in checks.items():
            with self.subTest(" ".join(case)):
                check.result()


class SomePairs(Pairs):
    def test_a_sample_works_and_every_refusal_is_documented(self):
        declared = self.declared_pairs()
        self.assertLessEqual(set(SAMPLE), set(declared))
        self.check([case for case in declared
                    if case in SAMPLE or documented_refusal(case[0], case[1:])], at_once=2)


class AllPairs(Pairs):
    def test_every_pair_works_or_is_refused(self):
        self.check(self.declared_pairs(), at_once=4)


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1] + sys.argv[2:])
