"""The report of a running command, watched in Chromium, and the results that commands export."""
import json
import re
import signal
import socket
import subprocess
import sys
import time
import urllib.request
from pathlib import Path
from urllib.parse import unquote, urlsplit

ROOT = Path(__file__).resolve().parents[2]
sys.path[:0] = [str(ROOT / "tests/support"), str(ROOT / "harness/output/html")]

from browser import Browser, complaints  # noqa: E402
from support import JOB, LOCKMARK, Case, Servers, main, wait_for  # noqa: E402

SEEN = """JSON.stringify(document.readyState !== 'complete' ? null : {
  live: document.getElementById('live')?.className ?? '',
  text: document.body.innerText,
  points: Number(document.querySelector('[data-chart=live-rates]')?.dataset.points ?? 0),
  latencies: Number(document.querySelector('[data-chart=live-latency]')?.dataset.points ?? 0),
  circles: document.querySelectorAll('svg circle').length,
  open: document.querySelectorAll('details[open]').length,
  top: scrollY,
  progress: document.querySelector('progress')?.position,
})"""
BRIEF = ("--set", "floor=0s", "--set", "warmup=100ms")


class Tab:
    """Opens a page once. Any later change comes from the page's own reloads."""

    def __init__(self, case, url):
        self.browser = Browser(case.path / "profile")
        case.addCleanup(self.browser.close)
        wait_for(Path(unquote(urlsplit(url).path)).exists, "the page")
        target = self.browser.call("Target.createTarget", url="about:blank")["targetId"]
        self.session = self.browser.call(
            "Target.attachToTarget", targetId=target, flatten=True)["sessionId"]
        for domain in ("Page", "Runtime", "Log"):
            self.browser.call(f"{domain}.enable", self.session)
        self.browser.call("Emulation.setDeviceMetricsOverride", self.session, width=1200,
                          height=400, deviceScaleFactor=1, mobile=False)
        self.browser.call("Page.navigate", self.session, url=url)

    def evaluate(self, script):
        try:
            return self.browser.evaluate(self.session, script)
        except SystemExit:  # the page was just reloading
            return None

    def until(self, condition, then=""):
        """Waits for a state of the page and returns it. `then` is a script to run meanwhile."""
        deadline = time.monotonic() + 180
        while True:
            seen = json.loads(self.evaluate(SEEN) or "null")
            if seen and condition(seen):
                assert not complaints(self.browser.events), complaints(self.browser.events)
                return seen
            assert time.monotonic() < deadline, seen
            if then:
                self.evaluate(then)
            time.sleep(0.2)


def samples(text, name, **labels):
    """The values of the series with this name and at least these labels."""
    return [float(line.rsplit(" ", 1)[1]) for line in text.splitlines()
            if line.startswith(name + "{")
            and all(f'{label}="{value}"' in line for label, value in labels.items())]


class Watching(Case):
    def watch(self, *arguments):
        process = self.start(*arguments)
        for line in process.stderr:
            if found := re.match(r"live report: (file://\S+)$", line):
                return process, Tab(self, found[1])
        raise AssertionError("lockmark printed no address")

    def interrupt(self, process, tab):
        """Returns the page that replaces the live one."""
        process.send_signal(signal.SIGINT)
        self.finish(process)
        return tab.until(lambda page: not page["live"])

    def gateway(self):
        """Starts a Pushgateway. Returns its URL and a function that reads its metrics."""
        with socket.create_server(("127.0.0.1", 0)) as probe:
            address = f"127.0.0.1:{probe.getsockname()[1]}"
        process = self.enterContext(subprocess.Popen(
            ["prometheus-pushgateway", f"--web.listen-address={address}", "--persistence.file="],
            stderr=subprocess.DEVNULL))
        self.addCleanup(process.kill)
        direct = urllib.request.build_opener(urllib.request.ProxyHandler({}))

        def read():
            try:
                with direct.open(f"http://{address}/metrics") as reply:
                    return reply.read().decode()
            except OSError:
                return ""

        wait_for(read, "the Pushgateway")
        return f"http://{address}", read


class Quick(Watching):
    def test_timeline_grows_and_keeps_the_readers_place(self):
        name = "<img src=x onerror=alert(1)> #1"
        (self.path / f"{name}.yaml").write_text(JOB)
        process, tab = self.watch("run", f"{name}.yaml", "--on", "memory:", "--duration", "10m")
        first = tab.until(lambda page: page["points"] and page["latencies"])
        self.assertIn("doubtful", first["live"])
        self.assertIn(name, first["text"])
        self.assertGreaterEqual(first["progress"], 0)
        moved = tab.until(lambda page: page["open"] == 1 and page["top"] == 60,
                          then="document.querySelector('details').open = true; scrollTo(0, 60)")
        tab.until(lambda page: page["points"] > moved["points"]
                  and page["open"] == 1 and page["top"] == 60)
        self.assertIn("p99 latency", self.interrupt(process, tab)["text"])

    def test_table_rows_fill_in(self):
        process, tab = self.watch("table", "--on", "memory:", "--locks", "memory/lock,memory/try_lock",
                                  "--scenarios", "small.yaml", "--repeats", "500")
        tab.until(lambda page: page["live"] and " of 1000" in page["text"] and all(
            re.search(rf"{lock}\t", page["text"]) for lock in ("memory/lock", "memory/try_lock")))
        self.assertIn("memory/try_lock", self.interrupt(process, tab)["text"])

    def test_capacity_curve_gains_points(self):
        process, tab = self.watch("capacity", "small.yaml", "--on", "local:redis", "--slo", "p50<200ms",
                                  "--probe", "4s", "--budget", "10m")
        first = tab.until(lambda page: page["circles"])
        later = tab.until(lambda page: page["circles"] > first["circles"])
        self.assertTrue(later["live"])
        self.assertTrue(self.interrupt(process, tab)["circles"])

    def test_violation_shows_at_once_and_a_killed_command_is_noticed(self):
        process, tab = self.watch("run", "small.yaml", "--on", "local:redis", "--lock", "redis/lua",
                                  "--lease", "20ms", "--hold", "100ms", "--duration", "10m")
        seen = tab.until(lambda page: "bad" in page["live"])
        self.assertIn("Safety violations in the current run", seen["text"])
        process.kill()
        tab.browser.call("Page.addScriptToEvaluateOnNewDocument", tab.session,
                         source="{ const now = Date.now; Date.now = () => now() + 60000; }")
        tab.until(lambda page: "lockmark has stopped" in page["text"])

    def test_resume_does_not_hide_the_violations_of_a_killed_run(self):
        with Servers("redis") as redis:
            process = self.start("table", "--on", redis.url, "--locks", "redis/lua", "--scenarios",
                                 "small.yaml", "--lease", "20ms", "--hold", "100ms",
                                 "--duration", "10m", "--quiet")
            wait_for(lambda: any(run["verdict"]["violations"] for run in self.runs("runs")),
                     "a saved violation")
            process.kill()
            process.wait()
            refused = self.call("table", "--resume", "runs")
        self.assertEqual(refused.returncode, 2, refused.text)
        self.assertIn("was killed after a safety violation", refused.text)
        [killed] = (self.path / "runs").glob("*/run.json")
        self.assertIn("NOT HELD", self.call("report", killed.parent).text)

    def test_gate_that_cannot_start_leaves_no_earlier_pass(self):
        url, read = self.gateway()
        (self.path / "bencher.json").write_text("{}")
        done = self.call("gate", "small.yaml", "--on", "memory:", "--candidate", "lock=redis/lua",
                         "--push", url, "--bencher-json", "bencher.json")
        self.assertEqual(done.returncode, 2, done.text)
        self.assertEqual(samples(read(), "lockmark_gate_verdict"), [3])
        self.assertFalse((self.path / "bencher.json").exists())

    def test_earlier_report_survives_a_command_that_measures_nothing(self):
        table = ("table", "--scenarios", "small.yaml", "--repeats", "1", "--on")
        self.call(*table, "memory:", "--locks", "memory/lock")
        report = (self.path / "runs/report.html").read_text()
        self.assertNotIn("id=live", report)
        refused = self.call(*table, "memory:", "--locks", "memory/lock", "--prometheus", "nonsense")
        self.assertEqual(refused.returncode, 2)
        self.assertIn("--prometheus: expected", refused.text)
        self.assertEqual((self.path / "runs/report.html").read_text(), report)

    def test_results_of_each_command_stay_at_a_gateway(self):
        url, read = self.gateway()
        with Servers("redis") as redis:
            done = self.call("table", "--on", redis.url, "--locks", "redis/lua", "--scenarios",
                             "small.yaml", "--hold", "50ms", "--sweep", "lease=10ms,30s",
                             "--repeats", "2", "--push", url)
        self.assertEqual(done.returncode, 1, done.text)
        self.call("run", "small.yaml", "--on", "memory:", "--push", url, "--out", "single")
        self.check_table(read())
        [tps] = samples(read(), "lockmark_row_figure", command="run", figure="tps")
        self.assertAlmostEqual(tps, self.runs("single")[0]["tps"], places=6)

    def check_table(self, text):
        rows = json.loads((self.path / "runs/table.json").read_text())
        self.assertEqual(len(samples(text, "lockmark_finished_run_verdict", command="table")), 4)
        self.assertEqual(sorted(samples(text, "lockmark_row_verdict", command="table")), [0, 4])
        exported = samples(text, "lockmark_row_figure", command="table", figure="tps")
        for value, row in zip(sorted(exported), sorted(row["tps"] for row in rows), strict=True):
            self.assertAlmostEqual(value, row, delta=row / 1000)


class Extended(Watching):
    def test_gate_with_another_program_lists_its_pairs_and_exports_its_verdict(self):
        url, read = self.gateway()
        (self.path / "other").symlink_to(LOCKMARK)
        process, tab = self.watch(
            "gate", "small.yaml", "--on", "local:redis", "--quick", "--metrics", "throughput",
            "--baseline", "with=./other", "--candidate", "hold=20ms", "--push", url, *BRIEF)
        tab.until(lambda page: page["live"] and "pair 1\t" in page["text"])
        self.assertEqual(self.finish(process).returncode, 1)
        self.assertIn("REGRESSION", tab.until(lambda page: not page["live"])["text"])
        self.assertEqual(samples(read(), "lockmark_gate_verdict"), [4])

    def test_faults_export_their_rows_again_when_resumed(self):
        done = self.call("faults", "holder_paused", "--locks", "redis/lua", "--topologies", "redis")
        self.assertEqual(done.returncode, 1, done.text)
        url, read = self.gateway()
        self.call("faults", "--resume", "runs/faults", "--push", url)
        self.assertEqual(samples(read(), "lockmark_row_verdict", command="faults"), [4])

    def test_try_exports_its_three_scenes(self):
        url, read = self.gateway()
        self.assertEqual(self.call("try", "--push", url).returncode, 0)
        self.assertEqual(sorted(samples(read(), "lockmark_row_verdict", command="try")), [0, 4, 4])
        self.assertNotIn("id=live", (self.path / "runs/try/report.html").read_text())


if __name__ == "__main__":
    main()
