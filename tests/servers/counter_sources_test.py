"""A run's server-side counts are right, or missing if they would mix the totals of other servers.

Each lock sends a known number of commands for a grant if it has no competitor.
"""
import os
import signal
import sys
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1] / "support"))
from administration import etcd_status, zookeeper_mode
from backends import BACKENDS
from support import Balancer, Case, Servers, main, with_hosts

ALONE = ("--set", "load.instances=1", "--set", "load.clients=1", "--set", "load.think=1ms",
         "--set", "hold=0s", "--set", "stop.samples=300", "--set", "stop.at_most=2m")
CLUSTERS = {"zookeeper-3": 3, "etcd-3": 2}  # with the commands for a grant


def follower_of(servers):
    for name, port in servers.ports.items():
        if servers.url.startswith("zookeeper"):
            if zookeeper_mode(port) == "follower":
                return name
        elif etcd_status(port)["leader"] != etcd_status(port)["header"]["member_id"]:
            return name
    raise AssertionError("no follower")


class Sources(Case):
    def run_alone(self, url, out, action=None):
        process = self.start("run", "small.yaml", "--on", url, *ALONE, "--out", out,
                             *(("--set", "stop.duration=2m") if action else ()))
        if action:
            self.assertTrue(any("measuring" in line for line in process.stderr))
            action()
            process.send_signal(signal.SIGINT)
        done = self.finish(process)
        self.assertEqual(len(self.runs(out)), 1, done.text)
        return self.runs(out)[0]

    def assert_not_counted(self, run):
        self.assertIsNone(run["cost_per_acquire"]["server"])
        self.assertEqual(run["server"]["work"], [])


class Quick(Sources):
    def test_clusters_as_they_are_behind_a_balancer_and_with_a_lost_member(self):
        for topology, commands in CLUSTERS.items():
            with self.subTest(topology), Servers(topology) as servers:
                cost = self.run_alone(servers.url, topology + "-whole")["cost_per_acquire"]
                self.assertAlmostEqual(cost["server_commands_per_grant"], commands, delta=0.2)
                self.assertFalse([name for name in cost["server"]
                                  if name.startswith(("source", "max_", "p99_", "znode"))
                                  or "_zookeeper_" in name])

                ports = list(servers.ports.values())
                for count in (2, 3):
                    with Balancer(*ports[:count]) as balancer:
                        url = with_hosts(servers.url, balancer.address)
                        self.assert_not_counted(self.run_alone(url, f"{topology}-{count}"))

                pid = servers.pids[follower_of(servers)]
                self.assert_not_counted(self.run_alone(
                    servers.url, topology + "-lost", lambda pid=pid: os.kill(pid, signal.SIGKILL)))


class Extended(Sources):
    def test_a_restarted_server(self):
        for backend in BACKENDS:
            with self.subTest(backend):
                (self.path / "restart.yaml").write_text(
                    (self.path / "small.yaml").read_text()
                    + "faults: [{at: 3s, do: kill, who: server 1, for: 500ms}]\n")
                done = self.call("run", "restart.yaml", "--on", f"local:{backend}", "--duration",
                                 "20s", "--out", backend)
                self.assertEqual(len(self.runs(backend)), 1, done.text)
                self.assert_not_counted(self.runs(backend)[0])


if __name__ == "__main__":
    main()
