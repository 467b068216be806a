"""Adapters and the manual's commands work on servers with passwords."""
import contextlib
import itertools
import os
import re
import shlex
import signal
import subprocess
import sys
from pathlib import Path
from urllib.parse import quote, urlsplit

sys.path.append(str(Path(__file__).resolve().parents[1] / "support"))
from support import ROOT, Case, Servers, main, wait_for, with_query

PASSWORD = "p@ss w/rd:%3F-c0rrect"
ENCODED = quote(PASSWORD, safe="")
# Makes the manual's adapter record its URL, and any variable of lockmark with the password.
RECORDING = """\
        import os
        self.redis.sadd("urls", setup.url, *[
            name for name, value in os.environ.items()
            if name.startswith("LOCKMARK") and "c0r" + "rect" in value])
"""
LIBRARY_ADAPTER = """\
import lockmark
import {module}


class Lock(lockmark.Adapter):
    def connect(self, setup):
        {connect}
        raise ValueError("the library has logged in")

    def acquire(self, call):
        return None

    def release(self, handle, call):
        return True


lockmark.run(Lock())
"""
COMMANDS = {
    "run": "run small.yaml --client my_lock.py",
    "table": "table small.yaml --client my_lock.py --repeats 1",
    "capacity": "capacity small.yaml --client my_lock.py --slo p90<500ms",
    "gate": "gate small.yaml --baseline client=my_lock.py --candidate client=my_lock.py",
    "audit": "audit --client my_lock.py --case exclusion.one-process",
    "faults": "faults holder_killed --client my_lock.py",
    "agents": "run small.yaml --client my_lock.py",
}


def manual_adapter():
    page = (ROOT / "docs/clients/python.md").read_text()
    return next(code for code in re.findall(r"(?s)```python\n(.*?)```", page)
                if "self.redis = redis.Redis.from_url(setup.url)" in code)


def process_list():
    texts = []
    for file in Path("/proc").glob("[0-9]*/cmdline"):
        with contextlib.suppress(OSError):
            texts.append(file.read_text(errors="replace"))
    return "\n".join(texts)


class PasswordCase(Case):
    @classmethod
    def setUpClass(cls):
        cls.redis = cls.enterClassContext(Servers("redis"))
        cls.host = f"127.0.0.1:{cls.redis.port}"
        cls.url = f"redis://default:{ENCODED}@{cls.host}/3"
        subprocess.run(["redis-cli", "-p", str(cls.redis.port), "config", "set", "requirepass",
                        PASSWORD], check=True, capture_output=True)

    def setUp(self):
        super().setUp()
        (self.path / "my_lock.py").write_text(manual_adapter())

    def assert_no_password_in(self, text):
        self.assertNotIn("c0rrect", text)

    def assert_no_saved_password(self):
        for file in self.path.glob("runs/**/*"):
            if file.is_file():
                self.assertNotIn(b"c0rrect", file.read_bytes(), file)


class Quick(PasswordCase):
    def ask_redis(self, *words):
        return subprocess.run(["redis-cli", "-p", str(self.redis.port), "-n", "3", *words],
                              env=dict(os.environ, REDISCLI_AUTH=PASSWORD), check=True,
                              capture_output=True, text=True).stdout

    def urls_of(self, command, way):
        """Starts the command, and returns the URLs that its adapters got until it has a result."""
        self.ask_redis("del", "urls")
        (self.path / "secret").write_text(PASSWORD + "\n")
        bare = f"redis://default@{self.host}/3"
        target = {"url": [self.url], "variable": [bare + "?password-env=SECRET"],
                  "file": [bare + "?password-file=secret"],
                  "command": [bare, "--password-command", "cat secret"]}[way]
        launcher = [ROOT / "tests/agents/isolated_agents", "1"] if command == "agents" else []
        out = self.path / "runs" / f"{command}-{way}"
        process = self.start(*COMMANDS[command].split(), "--on", *target, "--out", out,
                             launcher=launcher, env={"SECRET": PASSWORD})
        wait_for(lambda: process.poll() is not None or any(out.glob("**/run.json")), "the load")
        if command != "agents":  # its launcher has the arguments too
            self.assert_no_password_in(process_list())
            process.send_signal(signal.SIGINT)
        done = self.finish(process)
        self.assertIn(done.returncode, (0, 3), done.text)
        self.assert_no_password_in(done.text)
        # An audit, a fault and an agent put a proxy in front of the server.
        has_proxy = command in ("audit", "faults", "agents")
        lines = self.ask_redis("smembers", "urls").split()
        return {re.sub(r"@[\d.:]+", "@" + self.host, line) if has_proxy else line for line in lines}

    def test_an_adapter_gets_the_same_url_in_every_command_from_every_source(self):
        has_agents = "--agents" in self.call("run", "--help").stdout
        cases = itertools.product([c for c in COMMANDS if has_agents or c != "agents"],
                                  ("url", "variable", "file", "command"))
        connect = "from_url(setup.url)\n"
        (self.path / "my_lock.py").write_text(manual_adapter().replace(connect, connect + RECORDING))
        for command, way in cases:
            with self.subTest(f"{command}, {way}"):
                self.assertEqual(self.urls_of(command, way), {self.url})
        self.assert_no_saved_password()

    def test_libraries_accept_the_url(self):
        redis = ("redis", "redis.Redis.from_url(setup.url).ping()")
        for topology, (module, connect) in {
            "redis-tls": redis,
            "redis-cluster": ("redis", "redis.RedisCluster.from_url(setup.url).ping()"),
            "postgres-tls": ("psycopg2", "psycopg2.connect(setup.url).close()"),
        }.items():
            (self.path / "library.py").write_text(
                LIBRARY_ADAPTER.format(module=module, connect=connect))
            with self.subTest(topology), Servers(topology) as servers:
                password = urlsplit(servers.url).password
                url = servers.url
                if password:
                    url = with_query(url.replace(f":{password}@", "@"), "password-env=SECRET")
                done = self.call("run", "small.yaml", "--client", "library.py", "--on",
                                 url.replace("//@", "//"), env={"SECRET": password or ""})
                self.assertIn("ValueError: the library has logged in", done.text)

    def test_an_adapter_gets_the_password_of_pgpassword(self):
        servers = self.enterContext(Servers("postgres"))
        password = urlsplit(servers.url).password
        connect = 'import os; del os.environ["PGPASSWORD"]; psycopg2.connect(setup.url).close()'
        (self.path / "library.py").write_text(
            LIBRARY_ADAPTER.format(module="psycopg2", connect=connect))
        done = self.call("run", "small.yaml", "--client", "library.py", "--on",
                         servers.url.replace(f":{password}@", "@"), env={"PGPASSWORD": password})
        self.assertIn("ValueError: the library has logged in", done.text)

    def test_a_password_command_that_is_not_used_gets_a_note(self):
        done = self.call("run", "small.yaml", "--on", f"redis://{self.host}", "--password-command",
                         "echo unused")
        self.assertIn("not using the password command", done.text)

    def test_the_questions_of_the_readme(self):
        shorter = {"table": "--repeats 1 --duration 300ms", "run": "--duration 1s",
                   "capacity": "--budget 20s --cell 4s", "gate": "--quick",
                   "audit": "--case exclusion.*"}
        questions = re.findall(r"(?m)^\| \[.*\?\]\(.*\) \| `lockmark (.*)` \|$",
                               (ROOT / "README.md").read_text())
        self.assertGreaterEqual(len(questions), 7)
        (self.path / "main").mkdir()
        (self.path / "main/my_lock.py").write_text(manual_adapter())
        database = self.enterContext(Servers("mysql"))
        for question in questions:
            words = shlex.split(re.sub(r" --on \S+", "", question))
            if words == ["try"]:  # it takes no target
                continue
            with self.subTest(question):
                more = ["--on", database.url] if "stock" in words else []
                done = self.call(*words, "--on", self.url, *more, *shorter[words[0]].split())
                self.assert_passed_or_noisy(done)
                self.assert_no_password_in(done.text)
        self.assert_no_saved_password()


class Extended(PasswordCase):
    def test_each_adapter_that_init_writes(self):
        examples = ROOT / "clients/examples"
        urls = {"redis": self.url}
        for backend in ("mysql", "postgres", "zookeeper"):
            urls[backend] = self.enterContext(Servers(backend)).url
        urls["zookeeper"] = urls["zookeeper"].replace("//", f"//app:{ENCODED}@")
        for (backend, url), language in itertools.product(
                urls.items(), ("python", "java", "go", "node", "typescript")):
            folder = f"{backend}-{language}"
            written = self.call("init", language, folder, "--backend", backend)
            if written.returncode != 0:
                self.assertFalse((examples / backend / language).exists(), written.text)
                continue
            with self.subTest(folder):
                password = urlsplit(url).password
                target = with_query(url.replace(f":{password}@", "@"), "password-env=SECRET")
                done = self.call("run", "small.yaml", "--on", target, "--client",
                                 written.stdout.split()[-1], "--out", f"runs/{folder}",
                                 env={"SECRET": PASSWORD if password == ENCODED else password})
                self.assert_passed_or_noisy(done)
                [run] = self.runs(f"runs/{folder}")
                self.assertGreater(run["counts"]["granted"], 0)
        self.assert_no_saved_password()


if __name__ == "__main__":
    main()
