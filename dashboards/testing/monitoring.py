"""A real Prometheus with the shipped configuration, and a real Pushgateway."""
import contextlib
import json
import re
import shutil
import socket
import subprocess
import time
import urllib.error
import urllib.parse
import urllib.request
from pathlib import Path

CONFIGURATION = Path(__file__).resolve().parents[2] / "deploy/prometheus"
LOCAL = urllib.request.build_opener(urllib.request.ProxyHandler({}))


def wait_for(condition, what):
    deadline = time.monotonic() + 120
    while not (found := condition()):
        assert time.monotonic() < deadline, f"still waiting for {what}"
        time.sleep(0.2)
    return found


class Prometheus:
    def __init__(self, url: str) -> None:
        self.url = url

    def api(self, path, **parameters):
        form = urllib.parse.urlencode(parameters).encode() if parameters else None
        try:
            with LOCAL.open(f"{self.url}/api/v1/{path}", form, timeout=120) as reply:
                return json.load(reply)["data"]
        except urllib.error.HTTPError as error:
            raise AssertionError(f"{error.read().decode()}: {parameters}") from None

    def query(self, expression, **parameters):
        return self.api("query", query=expression, **parameters)["result"]


class Monitoring(Prometheus, contextlib.ExitStack):
    """Scrapes `address`, for --prometheus, and the Pushgateway at `gateway`, for --push."""

    def __init__(self, folder):
        contextlib.ExitStack.__init__(self)
        self.folder = folder

    def __enter__(self):
        try:
            self._start()
        except BaseException:
            self.close()
            raise
        return self

    def _start(self):
        self.address = self._reserve_address()
        gateway = self._serve("prometheus-pushgateway", "--persistence.file=")
        self.gateway = f"http://{gateway}"
        configuration = shutil.copytree(CONFIGURATION, self.folder / "prometheus")
        for name, target in (("lockmark", self.address), ("pushgateway", gateway)):
            file = configuration / f"targets/{name}.yml"
            file.write_text(re.sub(r"localhost:\d+", target, file.read_text()))
        self.url = "http://" + self._serve(
            "prometheus", f"--config.file={configuration}/prometheus.yml",
            f"--storage.tsdb.path={self.folder}/tsdb")
        wait_for(lambda: len(self.query("up")) == 2, "the first scrapes")

    def _reserve_address(self):
        """The socket never listens. It keeps the port from being handed out to another test."""
        holder = self.enter_context(socket.socket())
        holder.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        holder.bind(("127.0.0.1", 0))
        return f"127.0.0.1:{holder.getsockname()[1]}"

    def _serve(self, program, *options):
        address = self._reserve_address()
        log = self.folder / f"{program}.log"
        process = self.enter_context(subprocess.Popen(
            [program, f"--web.listen-address={address}", *options],
            stderr=self.enter_context(log.open("w"))))
        self.callback(process.kill)

        def is_ready():
            assert process.poll() is None, log.read_text()
            with contextlib.suppress(OSError), LOCAL.open(f"http://{address}/-/ready", timeout=30):
                return True
            return False

        wait_for(is_ready, program)
        return address

    def push(self, group, text):
        """Replaces a group of the Pushgateway, and waits until Prometheus has scraped it."""
        # The Pushgateway would refuse lockmark's gauges next to untyped metrics of the same name.
        names = set(re.findall(r"^\w+", text, re.MULTILINE))
        text = "".join(f"# TYPE {name} gauge\n" for name in names) + text
        LOCAL.open(urllib.request.Request(f"{self.gateway}/metrics/job/lockmark/instance/{group}",
                                          text.encode(), method="PUT"), timeout=30).close()
        pushed = time.time()
        wait_for(lambda: self.query(f"min(timestamp(up)) > {pushed}"), "a scrape")

    def finished_sessions(self):
        """The IDs of the commands whose end Prometheus has seen, oldest first."""
        found = self.query("last_over_time(lockmark_session_finished[1h]) == 1")
        return sorted({series["metric"]["session"] for series in found})
