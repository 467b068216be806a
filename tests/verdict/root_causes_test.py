"""The conclusion names a slow node, a dead process or a stop, and none of their effects."""
import os
import shutil
import signal
import sys
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1] / "support"))
from backends import BACKENDS
from support import LOCKMARK, Balancer, Case, Servers, main, wait_for, with_hosts

DEAD_PROCESS = """\
load: {instances: 2, clients: 4}
participants: 2
keys: one
hold: 50ms
wait: 5s
lease: 1s
warmup: 500ms
stop: {duration: 6s}
faults: [{do: kill, who: %s, at: 500ms}]
"""
MANY_KEYS = ("many_keys", "--rate", "100/s", "--hold", "1ms", "--duration", "2s")


def cause(run):
    return run["verdict"]["bottleneck"]["text"]


def addresses(servers):
    return [f"127.0.0.1:{port}" for port in servers.ports.values()]


class RootCauses(Case):
    def measure(self, *arguments):
        done, (run,) = self.run_unstalled(*arguments)
        return run, done.text

    def after_a_kill(self, victim, *arguments):
        (self.path / "job.yaml").write_text(DEAD_PROCESS % victim)
        return self.measure("job.yaml", *arguments)[0]

    def start_measuring(self, *arguments):
        """Returns the process, and a function that counts the intervals of its timeline."""
        process = self.start("run", *arguments, "--out", "out")

        def intervals():
            assert process.poll() is None, process.stderr.read()
            return sum(file.read_text().count("\n") for file in self.path.glob("out/*/timeline.jsonl*"))

        wait_for(lambda: intervals() >= 1, "the measurement")
        return process, intervals


class Quick(RootCauses):
    def test_dead_waiters_keep_their_places(self):
        run = self.after_a_kill("participant 2", "--on", "local:redis", "--lock", "redis/redisson_fair")
        self.assertRegex(cause(run), "^a dead process: its waiters kept their places")

    def test_dead_holders_keep_their_permits(self):
        run = self.after_a_kill("holder", "--on", "local:zookeeper", "--lock", "zookeeper/semaphore",
                                "--set", "options.leases=5", "--set", "session_timeout=10s")
        self.assertRegex(cause(run), "^a dead process: ")

    def test_a_stop_comes_before_the_backlog_that_it_caused(self):
        process, _ = self.start_measuring("open_rate", "--on", "local:redis", "--duration", "3s")
        process.send_signal(signal.SIGSTOP)
        self.call("run", "small.yaml", "--on", "memory:", "--duration", "3s", "--out", "meanwhile")
        process.send_signal(signal.SIGCONT)
        done = self.finish(process)
        (run,) = self.runs("out")
        self.assertRegex(cause(run), "^lockmark itself: it was stopped")
        self.assertIn("stalled unexpectedly", run["verdict"]["reasons"][0])
        self.assertNotIn("--clients", done.text)

    def test_a_distant_shard_is_named_with_and_without_agents(self):
        servers = self.enterContext(Servers("redis-independent"))
        distant = self.enterContext(Balancer(servers.port))
        distant.delay_s = 0.025
        hosts = [distant.address, *addresses(servers)[1:3]]
        agents = ("--agents", "1", "--launch", f"{LOCKMARK} agent")
        for more in ((), ("--set", "participants=2"), agents):
            with self.subTest(more):
                run, text = self.measure(*MANY_KEYS, "--on", with_hosts(servers.url, ",".join(hosts)),
                                         "--lock", "redis/sharded", *more)
                self.assertRegex(cause(run), f"^one server, {distant.address}: ")
                latency = {node["address"]: node["p50_ns"] for node in run["nodes"]}
                self.assertCountEqual(latency, hosts)
                self.assertGreaterEqual(latency[distant.address], 50e6)
                self.assertIn(f"nodes {distant.address} p50", text)

    def test_a_paused_node_of_a_redis_cluster_is_named(self):
        servers = self.enterContext(Servers("redis-cluster"))
        name = next(iter(servers.pids))
        process, intervals = self.start_measuring(
            "peak", "--on", servers.url, "--clients", "8", "--hold", "5ms", "--duration", "4s",
            "--keys", "uniform(1000)")
        os.kill(servers.pids[name], signal.SIGSTOP)
        try:
            until = intervals() + 3
            wait_for(lambda: intervals() >= until, "the end of the stall")
        finally:
            os.kill(servers.pids[name], signal.SIGCONT)
        self.finish(process)
        self.assertRegex(cause(self.runs("out")[0]), f"one server.*127.0.0.1:{servers.ports[name]}")

    def test_every_backend_records_its_node(self):
        for backend in BACKENDS:
            with self.subTest(backend):
                run, _ = self.measure("small.yaml", "--on", f"local:{backend}")
                (node,) = run["nodes"]
                self.assertIn(node["address"], run["run"]["target"])
                self.assertGreaterEqual(node["requests"], run["counts"]["granted"] / 2)
                self.assertEqual(node["errors"], 0)


class Extended(RootCauses):
    def test_a_distant_member_is_named(self):
        for topology in ("zookeeper-3", "etcd-3"):
            with self.subTest(topology), Servers(topology) as servers, Balancer(servers.port) as distant:
                url = with_hosts(servers.url, ",".join([distant.address, *addresses(servers)[1:]]))
                process, _ = self.start_measuring(
                    "small.yaml", "--on", url, "--set", "load.instances=24", "--clients", "24",
                    "--set", "load.think=exponential(2s)", "--keys", "own", "--wait", "10s",
                    "--set", "warmup=3s", "--duration", "8s")
                distant.delay_s = 0.15  # only now, because a driver may leave a node whose login is slow
                self.finish(process)
                (run,) = self.runs("out")
                shutil.rmtree(self.path / "out")
                self.assertRegex(cause(run), f"^one server, {distant.address}: ", run["nodes"])


if __name__ == "__main__":
    main()
