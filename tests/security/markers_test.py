"""Plants a marker in each input, and searches every file that lockmark writes for it."""
import contextlib
import gzip
import json
import re
import socket
import sys
import threading
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1] / "support"))
from support import JOB, LOCKMARK, ROOT, Case, Servers, main

MARKER = re.compile(rb"zq7[a-z_]+")
# The adapter repeats its secrets in its log and in its errors, as libraries do.
ADAPTER = """\
import itertools
import sys

import lockmark
import redis

RELEASE = "return redis.call('get', KEYS[1]) == ARGV[1] and redis.call('del', KEYS[1]) or 0"


class Lock(lockmark.Adapter):
    def connect(self, setup):
        self.settings = f"{setup.url} {dict(setup.options)} {sys.argv[1:]}"
        print(__file__, self.settings, file=sys.stderr, flush=True)
        self.server, self.calls = redis.Redis.from_url(setup.url), itertools.count(1)

    def acquire(self, call):
        if (token := next(self.calls)) % 40 == 0:
            raise ConnectionError(self.settings)
        token = f"{id(self)}-{token}"
        return token if self.server.set(call.name, token, nx=True, px=5000) else None

    def release(self, handle, call):
        return self.server.eval(RELEASE, 1, call.name, handle) == 1


lockmark.run(Lock())
"""
MARKED_JOB = "# zq7comment\nx-unused: &unused {note: zq7anchor}\n" + JOB.replace("1s", "300ms")
FAULT = "faults: [{do: run, at: 10ms, for: 10ms, command: echo zq7fault, undo: true zq7undo}]\n"
OPTIONS = ("--set", "options.access_key=zq7access_key", "--set=options.api-key=zq7api_key",
           "--set", "options.region=zq7region", "--set", "options.config=in/client.yaml",
           "--set", "options.pool=8", "--set", "options.pause=5ms")
CLIENT = ("--client", "in/lock.py", *OPTIONS)
TRACE = ("--trace", "in/trace.csv.gz", "--columns", "time=time,key=key,where=tenant:zq7tenant",
         "--set", "warmup=0s")
TABLE = ("--scenarios", "in/job.yaml", "--repeats", "1")


class MarkedCase(Case):
    @classmethod
    def setUpClass(cls):
        cls.redis = cls.enterClassContext(Servers("redis"))
        with socket.create_connection(("127.0.0.1", cls.redis.port)) as admin:
            admin.sendall(b"ACL SETUSER app on >zq7password ~* &* +@all\r\n")
            assert admin.recv(100) == b"+OK\r\n"
        cls.url = f"redis://app:zq7password@127.0.0.1:{cls.redis.port}"

    def setUp(self):
        super().setUp()
        self.top = self.path
        self.top.chmod(0o755)  # servers may run as another user
        self.home = self.top / "zq7home"
        self.path = self.home / "project"
        for folder in (self.path / "in", self.top / "tmp"):
            folder.mkdir(parents=True)
        rows = "".join(f"{n / 100},user:zq7key{'abc'[n % 3]}@example.com,zq7tenant,zq7column\n"
                       for n in range(60))
        self.write("trace.csv.gz", gzip.compress(f"time,key,tenant,mail\n{rows}".encode()))
        self.write("lock.py", ADAPTER)
        self.write("client.yaml", "password: zq7config\n")
        self.write("job.yaml", MARKED_JOB)
        self.write("faulted.yaml", MARKED_JOB + FAULT + "options: {auth: zq7auth}\n")
        self.write("targets.yaml", f"# zq7targets_comment\nmine: {self.url}\n")
        self.leaks = set()

    def write(self, name, content):
        data = content.encode() if isinstance(content, str) else content
        (self.path / "in" / name).write_bytes(data)

    def search(self):
        for file in self.top.rglob("*"):
            with contextlib.suppress(OSError, EOFError):  # temporary files come and go
                if file.is_symlink() or not file.is_file() or file.is_relative_to(self.path / "in"):
                    continue
                data = file.read_bytes()
                found = set(MARKER.findall(gzip.decompress(data) if data[:2] == b"\x1f\x8b" else data))
                if not file.is_relative_to(self.path):
                    found.discard(b"zq7home")  # only results leave the machine
                self.leaks |= {f"{marker.decode()} in {file.name}" for marker in found}

    def marked(self, *arguments, statuses=(0, 1, 3)):
        """Calls lockmark, and searches the files both while it runs and afterward."""
        ended = threading.Event()

        def watch():
            while not ended.wait(0.2):
                self.search()

        watcher = threading.Thread(target=watch)
        watcher.start()
        try:
            done = self.call(
                *arguments, launcher=["bash", "-c", 'exec -a "$HOME/bin/lockmark" "$@"', "-"],
                env={"HOME": str(self.home), "XDG_STATE_HOME": "", "TMPDIR": str(self.top / "tmp"),
                     "LOCKMARK_CACHE": str(self.top / "cache"), "ANY_VARIABLE": "zq7variable",
                     "APP_PASSWORD": "zq7password"})
        finally:
            ended.set()
            watcher.join()
        self.assertIn(done.returncode, statuses, done.text)
        self.search()
        self.assertEqual(sorted(self.leaks), [], arguments)
        return done

    def result_file(self, pattern):
        """The file in the command's own folder, and not a link to it."""
        return max((file.resolve() for file in self.path.glob(pattern)), key=lambda f: len(f.parts))


class Quick(MarkedCase):
    def test_a_run_and_its_reports(self):
        closed = self.enterContext(socket.socket())
        closed.bind(("127.0.0.1", 0))
        push = f"http://user:zq7push@127.0.0.1:{closed.getsockname()[1]}/zq7push_path"
        done = self.marked("run", "in/faulted.yaml", "--on", self.url, *CLIENT, *TRACE, "--history",
                           "--push", push, "--junit", "junit.xml", "--out", "out")
        self.assertIn("#1 user:zq7keya@example.com", done.stderr)
        saved = self.result_file("out/**/run.json")
        run = json.loads(saved.read_text())
        self.assertEqual([key["name"] for key in run["trace"]["hottest_keys"]], ["#1", "#2", "#3"])
        options = run["provenance"]["lock_options"]
        self.assertEqual([options[name] for name in ("region", "pool", "pause")], ["***", "8", "5ms"])
        self.assertIn("'region': '***'", (saved.parent / "adapter.log").read_text())
        for form in ("md", "json", "csv", "junit", "html"):
            self.marked("report", saved.parent, "--format", form, "--out", f"report.{form}")

        again = self.marked("run", saved.parent / "job.yaml", "--on", self.url, statuses=[2])
        for key in ("options.region", "options.auth", "trace.columns", "faults.1.undo"):
            self.assertIn(f"supply it with --set {key}=", again.text)

    def test_an_adapter_command(self):
        python = f"env PYTHONPATH={ROOT}/clients/sdk/python python3 in/lock.py"
        server = f"redis://app@127.0.0.1:{self.redis.port}?password-env=APP_PASSWORD"
        self.marked("run", "in/job.yaml", "--on", f"exec:{python} --key zq7argument",
                    "--set", f"options.server={server}")
        self.marked("run", "in/job.yaml", "--on", self.url, "--lock", "exec/lock",
                    "--set", f"options.command={python} zq7argument")

    def test_a_connection_string_in_another_syntax(self):
        target = f"127.0.0.1:{self.redis.port},name=zq7parameter,abortConnect=false"
        for command in (("run", "in/job.yaml"), ("table", *TABLE, "--locks", "redis/lua")):
            self.marked(*command, "--on", target, "--junit", "junit.xml")

    def test_the_rows_of_a_trace_that_cannot_be_read(self):
        self.write("broken.csv", "time,key\n0.1,a\n0.2,b\nzq7cell,c\n0.4,d\n")
        for command in (["run"], ["table"], ["capacity", "--slo", "p99<500ms"],
                        ["gate", "--candidate", "hold=1ms"]):
            done = self.marked(*command, "--trace", "in/broken.csv", "--on", self.url,
                               "--junit", "junit.xml", statuses=[2])
            self.assertIn("zq7cell", done.stderr)

    def test_a_table_asks_for_hidden_values_and_notices_a_change(self):
        self.marked("table", *TABLE, "--targets", "in/targets.yaml", *CLIENT, "--out", "out",
                    "--junit", "junit.xml")
        index = self.result_file("out/**/table_runs.json")
        resume = ("table", "--resume", index.parent.relative_to(self.path), "--repeats", "2")
        self.assertIn("give that option again", self.marked(*resume, statuses=[2]).text)
        changed = self.marked(*resume, *OPTIONS[:3], "--set", "options.region=zq7other", statuses=[2])
        self.assertIn("options.region of the job job.yaml has changed", changed.text)
        self.marked(*resume, *OPTIONS[:5])
        self.assertEqual(len(json.loads(index.read_text())["runs"]), 2)

    def test_a_sweep_keeps_its_labels(self):
        done = self.marked("table", *TABLE, "--on", self.url, *CLIENT, "--out", "out",
                           "--sweep", "options.mode=eager,lazy")
        self.assertRegex(done.stdout, "(?s)eager.*lazy")
        self.assertIn("lazy", self.result_file("out/**/table.json").read_text())

    def test_a_gate(self):
        self.marked("gate", "in/faulted.yaml", "--on", self.url, *CLIENT, "--candidate",
                    f"hold=1ms options.private_key=zq7side on={self.url}", "--block", "500ms",
                    "--metrics", "throughput", "--fail", "max>1ns", "--history", "history.jsonl",
                    "--otava", "otava.csv", "--benchmark-json", "benchmark.json",
                    "--bencher-json", "bencher.json", "--junit", "junit.xml")

    def test_an_audit(self):
        self.marked("audit", "--on", self.url, *CLIENT, "--case", "exclusion.two-processes",
                    "--junit", "junit.xml", "--out", "out")
        self.assertIn("options.region=***", self.result_file("out/**/audit.json").read_text())

    def test_the_commands_that_only_inspect(self):
        self.marked("doctor", "--on", self.url, *CLIENT)
        self.marked("clean", "--on", self.url)

    def test_agents(self):
        launch = f"env ANY=zq7launch_variable sh -c 'exec {LOCKMARK} agent --keep parts' zq7launch"
        self.marked("table", *TABLE, "--on", self.url, *CLIENT, "--agents", "1", "--launch", launch,
                    "--out", "out")
        run = json.loads(self.result_file("out/**/run.json").read_text())
        self.assertEqual(len(run["hosts"]), 1)


class Extended(MarkedCase):
    def test_a_capacity_search(self):
        self.marked("capacity", "--on", self.url, *CLIENT, *TRACE, "--slo", "p50<500ms",
                    "--budget", "20s", "--junit", "junit.xml", "--out", "out")
        self.assertIn("#1", self.result_file("out/**/capacity.json").read_text())

    def test_faults(self):
        self.marked("faults", "stale_release", "--on", "local:redis", *CLIENT, "--junit", "junit.xml")

    def test_what_if(self):
        self.marked("run", "in/job.yaml", "--on", self.url, *CLIENT, "--what-if")

    def test_a_database_for_the_rows(self):
        with Servers("postgres") as database:
            rows = database.url + ("&" if "?" in database.url else "?")
            self.marked("run", "in/job.yaml", "--on", self.url, "--set", "resource.write=locked",
                        "--set", f"resource.target={rows}options=-capp.tenant%3Dzq7setting")


if __name__ == "__main__":
    main()
