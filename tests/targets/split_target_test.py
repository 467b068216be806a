"""Targets that are not one cluster, and failovers that lockmark did not cause."""
import json
import re
import subprocess
import sys
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1] / "support"))
from administration import share_password
from backends import BACKENDS
from support import ROOT, Balancer, Case, Servers, main, wait_for, with_hosts

COMMANDS = (("run", "small.yaml"), ("table", "--scenarios", "small.yaml"), ("audit",),
            ("capacity", "small.yaml", "--slo", "p99<200ms"),
            ("gate", "small.yaml", "--quick", "--candidate", "hold=6ms"),
            ("run", "small.yaml", "--client", ROOT / "clients/examples/python/my_lock.py"))


def redis(port, *words):
    return subprocess.run(["redis-cli", "-p", str(port), *map(str, words)], text=True,
                          capture_output=True, check=True).stdout.strip()


def calls_of(port, command):
    found = re.search(rf"cmdstat_{command}:calls=(\d+)", redis(port, "info", "commandstats"))
    return int(found[1]) if found else 0


class Overflow(Balancer):
    """Sends all new connections to the second server once more than 12 have been open."""

    def _forward(self, client, port):
        if len(self._open) > 12:
            self.ports = self.ports[-1:]
        super()._forward(client, self.ports[0])


class Split(Case):
    def refuses_split(self, backend, commands):
        with (Servers(backend) as one, Servers(backend) as other,
              Balancer(one.port, other.port) as balancer):
            share_password(one, other)
            url = with_hosts(one.url, balancer.address)
            for command in commands:
                with self.subTest(backend=backend, command=command):
                    done = self.call(*command, "--on", url, "--out", "refused")
                    self.assertEqual(done.returncode, 2, done.text)
                    self.assertNotIn("NOT HELD", done.text)
                    self.assertIn(balancer.address, done.text)
            # On MySQL, clean reaches every server behind a balancer.
            for command in ("doctor",) if backend == "mysql" else ("doctor", "clean"):
                with self.subTest(backend=backend, command=command):
                    done = self.call(command, url)
                    self.assertEqual(done.returncode, 2, done.text)
                    self.assertIn(balancer.address, done.text)
            self.assertEqual(self.runs("refused"), [])
            for server in (one, other):
                self.assertIn("Nothing to remove", self.call("clean", server.url).text)

            balancer.ports = [one.port]
            done = self.call("run", "small.yaml", "--on", url, "--out", backend)
            self.assert_passed_or_noisy(done)
            [run] = self.runs(backend)
            self.assertEqual(run["cluster"], {"unproven": None, "events": []})
            self.assertIsNone(run["verdict"]["cause"])

    def fail_over_during(self, *command):
        """Runs the command while the balancer's address moves from a primary to its replica."""
        old, new = self.enterContext(Servers("redis")), self.enterContext(Servers("redis"))
        balancer = self.enterContext(Balancer(old.port))
        redis(old.port, "config", "set", "repl-diskless-sync-delay", 0)
        redis(new.port, "replicaof", "127.0.0.1", old.port)
        wait_for(lambda: "master_link_status:up" in redis(new.port, "info"), "the replica")
        process = self.start(*command, "--on", f"redis://{balancer.address}", "--out", "out")
        wait_for(lambda: calls_of(old.port, "evalsha") > 100, "the load")
        redis(new.port, "replicaof", "no", "one")
        redis(old.port, "replicaof", "127.0.0.1", new.port)
        balancer.ports = [new.port]
        # The reset can also hit the inspection that first reaches the new primary.
        balancer.cuts_once_at = b"*1\r\n$4\r\nINFO\r\n"
        balancer.reset()
        done = self.finish(process)
        self.assertRegex(
            done.text, rf"failover that lockmark did not cause .*{old.port}.* to .*{new.port}")
        return done


class Quick(Split):
    def test_every_command_refuses_two_primaries(self):
        self.refuses_split("redis", COMMANDS)

    def test_a_split_during_the_run_is_the_cause_and_its_keys_can_be_removed(self):
        with Servers("redis") as one, Servers("redis") as other, Balancer(one.port) as balancer:
            url = f"redis://{balancer.address}"
            process = self.start("run", "small.yaml", "--on", url, "--out", "out", "--duration",
                                 "5s", "--clients", "16", "--lock", "redis/redisson_fenced",
                                 "--lease", "1s", "--wait", "200ms")
            wait_for(lambda: calls_of(one.port, "hincrby") > 50, "the load")
            balancer.ports = [one.port, other.port]
            balancer.reset()
            done = self.finish(process)
            self.assertEqual(done.returncode, 1, done.text)
            self.assertIn("probable cause: the target was not one cluster", done.text)
            [run] = self.runs("out")
            self.assertIn("split_target", [mark["kind"] for mark in run["marks"]])
            self.assertFalse(run["verdict"]["valid"])
            self.assertIn(f"lockmark clean URL --run {run['run']['id']}", done.text)
            table = self.call("report", *(self.path / "out").glob("*/run.json"), "--format", "html")
            self.assertIn("probable cause", table.text)

            refused = self.call("clean", url, "--yes")
            self.assertEqual(refused.returncode, 2, refused.text)
            for server in (one, other):
                self.assertIn(str(server.port), refused.text)
            cleaning = [self.start("clean", server.url, "--yes") for server in (one, other)]
            for server, process in zip((one, other), cleaning):
                self.assertEqual(self.finish(process).returncode, 0)
                self.assertEqual(redis(server.port, "dbsize"), "0")

    def test_new_connections_that_move_to_another_primary_are_a_split(self):
        for backend in BACKENDS:
            with (self.subTest(backend), Servers(backend) as one, Servers(backend) as other,
                  Balancer(one.port) as balancer):
                share_password(one, other)
                process = self.start("run", "small.yaml", "--duration", "4s", "--out", backend,
                                     "--on", with_hosts(one.url, balancer.address))
                wait_for(lambda b=balancer: b.busiest > 100, "the load")
                balancer.ports = [other.port]
                done = self.finish(process)
                self.assertEqual(done.returncode, 3, done.text)
                self.assertIn("verdict unknown: no violation", done.text)
                self.assertNotIn("verdict held", done.text)
                [run] = self.runs(backend)
                self.assertEqual({event["kind"] for event in run["cluster"]["events"]},
                                 {"split_target"}, done.text)

    def test_a_command_of_the_job_does_not_hide_a_split(self):
        (self.path / "faulty.yaml").write_text(
            (self.path / "small.yaml").read_text() + "faults:\n  - {at: 100ms, do: run, command: "
            "'touch running; while [ ! -e moved ]; do sleep 0.02; done'}\n")
        with Servers("redis") as one, Servers("redis") as other, Balancer(one.port) as balancer:
            process = self.start("run", "faulty.yaml", "--duration", "4s", "--out", "out",
                                 "--on", f"redis://{balancer.address}")
            wait_for((self.path / "running").exists, "the command")
            balancer.ports = [one.port, other.port]
            (self.path / "moved").touch()
            done = self.finish(process)
            self.assertEqual(done.returncode, 3, done.text)
            self.assertIn("verdict unknown", done.text)

    def test_a_missing_table_on_a_second_server_is_reported_as_a_split(self):
        for backend in ("mysql", "postgres"):
            with (self.subTest(backend), Servers(backend) as one, Servers(backend) as other,
                  Overflow(one.port, other.port) as balancer):
                share_password(one, other)
                done = self.call("run", "small.yaml", "--lock", f"{backend}/for_update",
                                 "--clients", "24", "--on", with_hosts(one.url, balancer.address))
                self.assertEqual(done.returncode, 2, done.text)
                self.assertRegex(done.text,
                                 rf"{other.port}.* a client failed with: .*(not|n't) exist")

    def test_a_failover_is_no_excuse_for_expired_leases(self):
        self.fail_over_during("run", "small.yaml", "--duration", "3s", "--lease", "20ms",
                              "--hold", "50ms", "--set", "warmup=0s")
        [run] = self.runs("out")
        self.assertFalse(run["verdict"]["held"])
        self.assertIsNone(run["verdict"]["cause"])

    def test_a_failover_is_in_the_summary_and_the_timeline(self):
        self.fail_over_during("run", "small.yaml", "--duration", "4s", "--lease", "1s")
        [run] = self.runs("out")
        self.assertEqual([mark["kind"] for mark in run["marks"]].count("failover"), 1)
        self.assertIn("failover", [event["kind"] for event in run["cluster"]["events"]])

    def test_a_broken_lock_on_a_healthy_cluster_gets_no_excuse(self):
        with Servers("redis") as server:
            done = self.call("run", "small.yaml", "--on", server.url, "--out", "out",
                             "--lease", "10ms", "--hold", "50ms")
            self.assertEqual(done.returncode, 1, done.text)
            self.assertIsNone(self.runs("out")[0]["verdict"]["cause"])

    def test_housekeeping_is_not_counted_as_the_cost_of_a_grant(self):
        with Servers("redis") as server:
            self.call("run", "small.yaml", "--on", server.url, "--out", "out", "--rate", "5/s",
                      "--duration", "4s", "--keys", "own", "--lock", "redis/set_nx_px",
                      "--set", "options.release=compare_then_del")
            cost = self.runs("out")[0]["cost_per_acquire"]
            self.assertAlmostEqual(cost["server_commands_per_grant"], 3, delta=0.3,
                                   msg=json.dumps(cost))


class Extended(Split):
    def test_every_backend_refuses_two_clusters(self):
        for backend in (name for name in BACKENDS if name != "redis"):  # Quick has Redis
            self.refuses_split(backend, COMMANDS[:-1])

    def test_table_mentions_a_failover(self):
        self.fail_over_during("table", "--scenarios", "small.yaml", "--lock", "redis/lua",
                              "--duration", "4s", "--lease", "1s")

    def test_gate_mentions_a_failover(self):
        self.fail_over_during("gate", "small.yaml", "--quick", "--candidate", "hold=50ms",
                              "--block", "3s", "--lease", "1s")

    def test_capacity_mentions_a_failover(self):
        self.fail_over_during("capacity", "small.yaml", "--slo", "p99<200ms", "--lease", "1s",
                              "--budget", "1m")

    def test_audit_mentions_a_failover(self):
        self.fail_over_during("audit", "--case", "e*", "--case", "*stress*")

    def test_a_failover_of_the_job_is_reported_once(self):
        with Servers("redis-sentinel") as servers:
            sentinel = next(port for name, port in servers.ports.items() if "sentinel" in name)
            name = redis(sentinel, "sentinel", "masters").split()[1]
            command = f"redis-cli -p {sentinel} sentinel failover {name}"
            (self.path / "faulty.yaml").write_text(
                (self.path / "small.yaml").read_text()
                + f"faults:\n  - {{at: 1s, do: run, command: '{command}'}}\n")
            before = redis(sentinel, "sentinel", "get-master-addr-by-name", name)
            done = self.call("run", "faulty.yaml", "--on", servers.url, "--out", "out",
                             "--duration", "8s", "--lease", "1s")
            self.assertNotEqual(redis(sentinel, "sentinel", "get-master-addr-by-name", name),
                                before, done.text)
            [run] = self.runs("out")
            self.assertEqual(run["cluster"]["events"], [])
            self.assertIn("run_command", [mark["kind"] for mark in run["marks"]])


if __name__ == "__main__":
    main()
