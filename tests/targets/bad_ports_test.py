"""Every command that connects gives up on a bad address with a clear error, and stops on a signal.

The script runs in its own network and mount namespaces, where the only name server never replies.
"""
import contextlib
import dataclasses
import fcntl
import itertools
import os
import signal
import socket
import struct
import subprocess
import sys
import tempfile
import threading
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1] / "support"))
from backends import BACKENDS, per_backend
from support import LOCKMARK, Case, host_noise, main

# Both limits leave room for a busy machine. A lookup that blocks takes 150 s, which exceeds them.
GIVES_UP_WITHIN = 60
STOPS_WITHIN = 20
RESOLV_CONF = "nameserver 127.0.0.1\noptions timeout:30 attempts:5\n"
SIGNALS = (signal.SIGINT, signal.SIGTERM)

URLS = per_backend(
    redis="redis://:hunter2@{}",
    zookeeper="zookeeper://{}",
    etcd="etcd://{}",
    mysql="mysql://app:hunter2@{}/app",
    postgres="postgres://app:hunter2@{}/app",
)
COMMANDS = (
    "run {job} --on {url}",
    "table --on {url}",
    "capacity many_keys --slo p99<20ms --want 100/s --on {url}",
    "gate {job} --on {url} --candidate hold=6ms",
    "audit --on {url}",
    "faults holder_killed holder_cut_off --on {url}",
    "doctor {url}",
    "clean {url} --yes",
)
# These connect from other processes or through a proxy.
INDIRECT_RUNS = (
    "run {job} --on {url} --set participants=2",
    "run {job} --on {url} --set rtt=1ms",
    "run {job} --on {url} --agents 1 --launch {agent}",
)
ADAPTER = """\
import socket

import lockmark


class Lock(lockmark.Adapter):
    def connect(self, setup):
        self.server = socket.create_connection((setup.host, setup.port))
        if not self.server.recv(1):
            raise ConnectionError("the server closed the connection")

    def acquire(self, call):
        return None

    def release(self, handle, call):
        return True


lockmark.run(Lock())
"""


class BadPort(contextlib.AbstractContextManager):
    """Has an `address`, and sets the event `contacted` once a client is waiting for it."""

    def __init__(self):
        self.contacted = threading.Event()
        self._socket = socket.socket()
        self._socket.bind(("127.0.0.1", 0))
        self.address = f"127.0.0.1:{self._socket.getsockname()[1]}"

    def __exit__(self, *_):
        with contextlib.suppress(OSError):
            self._socket.shutdown(socket.SHUT_RDWR)
        self._socket.close()


class Refusing(BadPort):
    """The port is reserved, but nothing listens on it."""


class Silent(BadPort):
    """Accepts connections and never replies."""

    def __init__(self):
        super().__init__()
        self._socket.listen(512)
        threading.Thread(target=self._accept, daemon=True).start()

    def _accept(self):
        with contextlib.ExitStack() as clients, contextlib.suppress(OSError):
            while True:
                self.serve(clients.enter_context(self._socket.accept()[0]))
                self.contacted.set()

    def serve(self, client):
        pass


class Closing(Silent):
    """Accepts connections and closes them, like a balancer without healthy servers."""

    def serve(self, client):
        client.close()


class Unresolvable(contextlib.AbstractContextManager):
    """A host name for which the name server never replies."""

    _numbers = itertools.count()
    _events = {}

    def __init__(self):
        label = f"gone{next(self._numbers)}"
        self.contacted = self._events[label.encode()] = threading.Event()
        self.address = f"{label}.test:7000"

    def __exit__(self, *_):
        pass

    @classmethod
    def ignore_queries(cls, server):
        while True:
            name = server.recv(512)[12:]
            event = cls._events.get(name[1:1 + name[0]])
            if event:
                event.set()


BAD_PORTS = (Refusing, Silent, Closing, Unresolvable)
WAITING_PORTS = (Silent, Unresolvable)


@dataclasses.dataclass
class Trial:
    """One command against one bad address. It gets `stop`, if any, when it has made contact."""

    command: str
    port: type
    url: str = "{}"
    stop: signal.Signals = None
    statuses: tuple = (2,)
    says: str = "{host}"
    env: dict = dataclasses.field(default_factory=dict)

    def __str__(self):
        command = self.command.replace("{url}", self.url.format("{address}"))
        return f"{command} [{self.port.__name__}{', ' + self.stop.name if self.stop else ''}]"


def failing(commands, urls, ports=BAD_PORTS, **more):
    return [Trial(command, port, url, **more)
            for command, url, port in itertools.product(commands, urls, ports)]


def stopped(commands, urls, **more):
    return [Trial(command, port, url, stop, **more) for command, url, port, stop
            in itertools.product(commands, urls, WAITING_PORTS, SIGNALS)]


def processes_in(folder):
    """The ids of the processes that have inherited the environment of the trial in `folder`."""
    found = []
    for file in Path("/proc").glob("[0-9]*/environ"):
        with contextlib.suppress(OSError):
            if f"BAD_PORTS_TRIAL={folder}\0".encode() in file.read_bytes():
                found.append(int(file.parent.name))
    return found


class Trials(Case):
    def check(self, trials):
        with ThreadPoolExecutor(48) as pool:
            problems = list(pool.map(self.problem_of, trials))
        failures = [f"{trial}: {problem}" for trial, problem in zip(trials, problems) if problem]
        if failures:
            self.fail("\n" + "\n".join(failures))

    def launch(self, trial, address, folder):
        values = {"job": self.path / "small.yaml", "url": trial.url.format(address),
                  "address": address, "agent": f"{LOCKMARK} agent", "shared": self.path}
        env = {name: value.format(**values) for name, value in trial.env.items()}
        words = [word.format(**values) for word in trial.command.split()]
        return self.start(*words, launcher=("env", "-C", folder),
                          env=dict(env, BAD_PORTS_TRIAL=folder, XDG_CACHE_HOME=folder))

    def problem_of(self, trial):
        folder = tempfile.mkdtemp(dir=self.path)
        with trial.port() as port:
            process = self.launch(trial, port.address, folder)
            if trial.stop:
                port.contacted.wait(GIVES_UP_WITHIN)
                process.send_signal(trial.stop)
            limit = STOPS_WITHIN if trial.stop else GIVES_UP_WITHIN
            try:
                # This also waits for child processes, which share the pipes.
                text = " ".join(" ".join(process.communicate(timeout=limit)).split())
            except subprocess.TimeoutExpired:
                for pid in processes_in(folder):
                    with contextlib.suppress(ProcessLookupError):
                        os.kill(pid, signal.SIGKILL)
                return f"still running after {limit} s: {process.communicate()[1]}"
        if trial.stop:
            is_right = port.contacted.is_set() and process.returncode in (2, 3, -trial.stop)
        else:
            expected = trial.says.format(host=port.address.partition(":")[0])
            status = process.returncode if host_noise.failure(process.returncode, folder) else 0
            is_right = status in trial.statuses and expected in text
        if is_right and "hunter2" not in text:
            return None
        return f"exit status {process.returncode}: {text}"


class Quick(Trials):
    urls = [URLS[backend] for backend in BACKENDS]

    def test_commands_give_up(self):
        self.check(failing(COMMANDS, self.urls))

    def test_commands_stop_on_a_signal(self):
        self.check(stopped(COMMANDS, self.urls))

    def test_agent(self):
        self.assertEqual(self.call("invitation").returncode, 0)
        agent = "agent --join {address} --invitation {shared}/invitation"
        self.check(failing([agent + " --within 2s"], ["{}"]) + stopped([agent], ["{}"]))

    def test_push_gateway(self):
        run = "run {job} --on memory: --push {url}"
        urls = ["http://app:hunter2@{}"]
        self.check(failing([run], urls, statuses=(0,), says="cannot push metrics")
                   + stopped([run + " --duration 5m"], urls))


class Extended(Trials):
    def test_runs_that_connect_indirectly(self):
        self.check(failing(INDIRECT_RUNS, Quick.urls) + stopped(INDIRECT_RUNS, Quick.urls))

    def test_own_client_on_a_tcp_target(self):
        (self.path / "adapter.py").write_text(ADAPTER)
        commands = [command + " --client {shared}/adapter.py" for command in COMMANDS[:-1]]
        # By default, the first start of an adapter has over three minutes, to build its project.
        limited = [command + " --set options.hello_within=15s" for command in commands]
        self.check(failing(limited, ["tcp://{}"], says="adapter.py"))
        self.check(stopped(commands, ["tcp://{}"]))

    def test_fetch(self):
        index = {"PIP_INDEX_URL": "{url}", "PIP_CONFIG_FILE": os.devnull, "PIP_RETRIES": "0",
                 "PIP_DEFAULT_TIMEOUT": "3"}
        urls = ["https://app:hunter2@{}/simple"]
        fetch = ["fetch kazoo"]
        # pip's timeout does not cover name lookups, so only a signal ends those early.
        self.check(failing(fetch, urls, (Refusing, Silent, Closing), env=index,
                           says="download or build failed")
                   + stopped(fetch, urls, env=dict(index, PIP_DEFAULT_TIMEOUT="300")))


def enter_namespaces():
    """Restarts the script in new namespaces, and sets up their network and name server."""
    if os.environ.pop("BAD_PORTS_ISOLATED", None) is None:
        # Proxies and package indexes would be unreachable there.
        env = {name: value for name, value in os.environ.items()
               if not name.lower().endswith("_proxy") and not name.startswith("PIP_")}
        os.execvpe("unshare", ["unshare", "-rnm", sys.executable, "-B", *sys.argv],
                   dict(env, BAD_PORTS_ISOLATED="1"))
    server = socket.socket(type=socket.SOCK_DGRAM)
    set_flags, up = 0x8914, 1  # SIOCSIFFLAGS and IFF_UP
    fcntl.ioctl(server, set_flags, struct.pack("16sH22x", b"lo", up))
    server.bind(("127.0.0.1", 53))
    threading.Thread(target=Unresolvable.ignore_queries, args=(server,), daemon=True).start()
    for path, text in (("/etc/resolv.conf", RESOLV_CONF),
                       ("/etc/nsswitch.conf", "hosts: files dns\n")):
        with tempfile.NamedTemporaryFile("w") as file:
            Path(file.name).write_text(text)
            subprocess.run(["mount", "--bind", file.name, path], check=True)
    # A shell starts background jobs with SIGINT ignored, and lockmark would inherit that.
    signal.signal(signal.SIGINT, signal.default_int_handler)


if __name__ == "__main__":
    enter_namespaces()
    main()
