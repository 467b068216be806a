"""The server's CPU time per cycle agrees with /proc, or is left empty with the reason."""
import os
import signal
import socket
import sys
import threading
import urllib.request
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1] / "support"))
from backends import BACKENDS
from support import Case, Servers, main, wait_for

LOAD = ["many_keys", "--keys", "uniform(1000)", "--hold", "0s", "--rate", "400/s", "--clients", "8",
        "--set", "floor=0s", "--set", "warmup=0s"]


def cpu_seconds(pid):
    """Of a process and its descendants, including those that have ended."""
    try:
        ticks = Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()[11:15]
    except (FileNotFoundError, ProcessLookupError):
        return 0
    children = []
    for stat in Path("/proc").glob("[0-9]*/stat"):
        try:
            if stat.read_text().rpartition(")")[2].split()[1] == str(pid):
                children.append(int(stat.parent.name))
        except (FileNotFoundError, ProcessLookupError):
            continue
    return sum(map(int, ticks)) / os.sysconf("SC_CLK_TCK") + sum(map(cpu_seconds, children))


class Measured(Case):
    def measure(self, target):
        done = self.call("run", *LOAD, "--duration", "3s", "--on", target, "--out", "out")
        return self.runs("out")[-1], done.text

    def compare_with_proc(self, topology, by_url, seconds=4):
        """Reads /proc when the run starts to measure, and again near its end."""
        with Servers(topology) as servers:
            target = servers.url if by_url else f"local:{topology}"
            # The first run warms the server up, so that the cost of the second one is steady.
            shared = {"launcher": ["env", f"XDG_RUNTIME_DIR={servers.folder}"]}
            self.call("run", *LOAD, "--duration", f"{seconds}s", "--on", target, "--out", "warm", **shared)
            out = self.path / f"{topology}-{by_url}"
            process = self.start("run", *LOAD, "--duration", f"{seconds}s", "--on", target, "--out", out, **shared)

            def reading_after(intervals):
                def so_far():
                    return sum(file.read_text().count("\n") for file in out.glob("*/timeline.jsonl*"))
                wait_for(lambda: so_far() >= intervals, "the measurement")
                return os.times().elapsed, sum(map(cpu_seconds, servers.pids.values()))

            (began, before), (ended, after) = reading_after(1), reading_after(2 * seconds - 1)
            text = self.finish(process).text
        (run,) = self.runs(out)
        self.assertEqual(run["server_cpu"]["source"], "statistics" if by_url else "process", text)
        self.assertEqual(run["server_cpu"]["nodes"], len(servers.pids))
        self.assertIsNotNone(run["server_cpu_ns_per_cycle"], text)
        cores = (after - before) / (ended - began) - run["server_cpu"]["idle_cores"]
        return run["server_cpu_ns_per_cycle"] / (1e9 * cores / run["tps"])


class Quick(Measured):
    def test_a_local_server_has_a_cost_with_its_rate_and_connection_mode(self):
        run, text = self.measure("local:redis")
        cpu = run["server_cpu"]
        self.assertEqual((cpu["source"], cpu["connections"], cpu["nodes"]), ("process", "per_client", 1))
        self.assertRegex(text, r"server CPU [\d.]+ [um]s per cycle at [\d,]+/s, with one connection per client")
        reported_us = sum(count for name, count in run["cost_per_acquire"]["server"].items()
                          if name.startswith("cpu_us."))
        measured_us = 1e6 * cpu["cores"] / cpu["cycles_per_s"] * run["cost_per_acquire"]["grants"]
        self.assertAlmostEqual(measured_us / reported_us, 1, delta=0.2)

    def test_a_cluster_has_the_sum_and_its_busiest_node(self):
        with Servers("etcd-3") as servers:
            run, _ = self.measure(servers.url)
            alone, text = self.measure(f"etcd://127.0.0.1:{servers.port}")
        self.assertEqual((run["server_cpu"]["nodes"], run["server_cpu"]["unknown"]), (3, None), run["server_cpu"])
        self.assertTrue(1 < run["server_cpu_ns_per_cycle"] / run["server_cpu"]["busiest_node_ns_per_cycle"] <= 3)
        self.assertIsNone(alone["server_cpu_ns_per_cycle"])
        self.assertIn("reads only 1 of the cluster's 3 nodes", text)

    def test_a_server_without_cpu_statistics_has_no_cost(self):
        with Servers("postgres") as servers:
            run, text = self.measure(servers.url)
        self.assertIsNone(run["server_cpu_ns_per_cycle"])
        self.assertIn("does not report its CPU time", text)

    def test_the_work_of_other_clients_is_not_taken_for_the_cost(self):
        stop = threading.Event()

        def send_the_commands_of_a_lock(port):
            with socket.create_connection(("127.0.0.1", port)) as server:
                while not stop.is_set():
                    server.sendall(b"SET other-lock some-owner NX PX 1000\r\n")
                    server.recv(100)

        with Servers("redis") as servers:
            process = self.start("run", *LOAD, "--duration", "3s", "--on", servers.url, "--out", "out")
            self.assertTrue(any("live report" in line or "measuring" in line for line in process.stderr))
            other = threading.Thread(target=send_the_commands_of_a_lock, args=[servers.port])
            other.start()
            try:
                self.finish(process)
                self.measure(servers.url)
            finally:
                stop.set()
                other.join()
        for run in self.runs("out"):
            self.assertIsNone(run["server_cpu_ns_per_cycle"])
            self.assertEqual(run["server_cpu"]["unknown"]["id"], "cpu_other_clients")

    def test_costly_requests_of_other_clients_are_not_taken_for_the_cost(self):
        with Servers("etcd") as servers:
            for path, body in [("metrics", None), ("v3/maintenance/hash", b"{}")]:
                process = self.start("run", *LOAD, "--duration", "3s", "--on", servers.url, "--out", "out")
                self.assertTrue(any("live report" in line or "measuring" in line for line in process.stderr))
                while process.poll() is None:
                    with urllib.request.urlopen(f"http://127.0.0.1:{servers.port}/{path}", body) as reply:
                        reply.read()
                self.finish(process)
        self.assertEqual([run["server_cpu"]["unknown"]["id"] for run in self.runs("out")], 2 * ["cpu_other_requests"])

    def test_a_few_reads_of_another_client_are_not_taken_for_the_cost(self):
        every_key = b'{"key": "AA==", "range_end": "AA=="}'
        with Servers("etcd") as servers:
            process = self.start("run", *LOAD, "--set", "stop.duration=3s", "--set", "stop.samples=1000",
                                 "--on", servers.url, "--out", "out")
            self.assertTrue(any("measuring" in line for line in process.stderr))
            # The stopped run cannot end before the reads have.
            process.send_signal(signal.SIGSTOP)
            for _ in range(40):
                urllib.request.urlopen(f"http://127.0.0.1:{servers.port}/v3/kv/range", every_key).close()
            process.send_signal(signal.SIGCONT)
            self.finish(process)
        self.assertEqual(self.runs("out")[0]["server_cpu"]["unknown"]["id"], "cpu_other_requests")

    def test_its_own_requests_are_not_taken_for_those_of_other_clients(self):
        with Servers("etcd-3") as servers:
            done = self.call("run", "long_hold_renewed", "--duration", "3s", "--on", servers.url, "--out", "out")
        self.assertEqual(self.runs("out")[0]["server_cpu"]["unknown"]["id"], "cpu_light_load", done.text)


class Extended(Measured):
    def test_the_cost_is_within_a_fifth_of_proc(self):
        for topology, by_url in [*((backend, False) for backend in BACKENDS), ("redis", True), ("etcd", True)]:
            with self.subTest(topology=topology, by_url=by_url):
                ratio = self.compare_with_proc(topology, by_url, seconds=6)
                print(topology, "by URL" if by_url else "local", f"{ratio:.2f}")
                self.assertAlmostEqual(ratio, 1, delta=0.2)


if __name__ == "__main__":
    main()
