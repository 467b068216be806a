"""Clients follow a failover that lockmark did not cause, and the result mentions it."""
import json
import os
import signal
import sys
import time
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1] / "support"))
from administration import etcd_status, etcdctl, redis, sql, zookeeper_mode
from backends import BACKENDS, per_backend
from support import Balancer, Case, Servers, main, wait_for, with_hosts


def redis_failover(servers):
    sentinel = next(port for name, port in servers.ports.items() if "sentinel" in name)
    old = redis(sentinel, "sentinel", "get-master-addr-by-name", "lockmark").split()[1]
    wait_for(lambda: redis(sentinel, "sentinel", "failover", "lockmark") == "OK", "a failover")
    return old


def zookeeper_failover(servers):
    [name] = [name for name, port in servers.ports.items() if zookeeper_mode(port) == "leader"]
    os.kill(servers.pids[name], signal.SIGKILL)
    return servers.ports[name]


def etcd_failover(servers):
    statuses = {port: etcd_status(port) for port in servers.ports.values()}
    ports = {status["header"]["member_id"]: port for port, status in statuses.items()}
    old = ports.pop(statuses[servers.port]["leader"])
    etcdctl(old, "move-leader", f"{min(ports):x}")
    return old


def mysql_failover(servers):
    position = sql(servers, "mariadb-1", "SET GLOBAL read_only=1; SELECT @@gtid_binlog_pos")
    sql(servers, "mariadb-2", f"SELECT MASTER_GTID_WAIT('{position}'); STOP SLAVE; "
                              "RESET SLAVE ALL; SET GLOBAL read_only=0")
    return servers.port


def postgres_failover(servers):
    os.kill(servers.pids["postgres-1"], signal.SIGINT)
    wait_for(lambda: sql(servers, "postgres-2", "SELECT count(*) FROM pg_stat_wal_receiver "
                                                "WHERE status = 'streaming'") == "0", "the stop")
    sql(servers, "postgres-2", "ALTER SYSTEM SET synchronous_commit = local")
    sql(servers, "postgres-2", "SELECT pg_promote()")
    return servers.port


FAILOVERS = per_backend(
    redis=("redis-sentinel", "redis/redisson", redis_failover),
    zookeeper=("zookeeper-3", "zookeeper/sequential", zookeeper_failover),
    etcd=("etcd-3", "etcd/mutex", etcd_failover),
    mysql=("mysql-replicated", "mysql/get_lock", mysql_failover),
    postgres=("postgres-replicated", "postgres/advisory", postgres_failover),
)


class Failovers(Case):
    def run_during(self, change, url, lock, seconds):
        """Returns the run and the result of `change`. The load lasts `seconds` beyond the change."""
        out = f"run-{len(list(self.path.glob('run-*')))}"
        process = self.start("run", "small.yaml", "--on", url, "--lock", lock, "--out", out,
                             "--duration", "10m", "--wait", "500ms", "--hold", "1ms",
                             "--set", "give_up_after=2m")
        for line in process.stderr:
            if "measuring" in line:
                break
        result = change()
        time.sleep(seconds)
        process.send_signal(signal.SIGINT)
        done = self.finish(process)
        self.assertNotEqual(done.returncode, 2, done.text)
        [run] = self.runs(out)
        run["text"] = done.text
        [timeline] = (self.path / out).glob("*/timeline.jsonl")
        run["timeline"] = [json.loads(line) for line in timeline.read_text().splitlines()]
        return run, result

    def assert_followed(self, run, old_port):
        kinds = [event["kind"] for event in run["cluster"]["events"]]
        self.assertIn("failover", kinds, run["text"])
        self.assertNotIn("split_target", kinds, run["text"])
        self.assertRegex(run["text"], rf"lockmark did not cause .* from .*:{old_port}\b.* to ")
        self.assertIn("failover", [mark["kind"] for mark in run["marks"]])
        at_s = max(mark["at_s"] for mark in run["marks"] if mark["kind"] == "failover")
        self.assertGreater(sum(row["granted"] for row in run["timeline"]
                               if row["at_s"] > at_s + 1), 0, run["text"])

    def follows(self, backend, seconds):
        topology, lock, fail_over = FAILOVERS[backend]
        with self.subTest(backend), Servers(topology) as servers:
            self.assert_followed(
                *self.run_during(lambda: fail_over(servers), servers.url, lock, seconds))


class Quick(Failovers):
    def test_a_switch_of_read_only_and_a_leader_move(self):
        for backend in ("mysql", "etcd"):
            self.follows(backend, seconds=5)


class Extended(Failovers):
    def test_every_backend(self):
        for backend in BACKENDS:
            self.follows(backend, seconds=15)

    def test_an_address_that_moves_to_the_new_primary(self):
        for backend in ("mysql", "postgres"):
            topology, lock, fail_over = FAILOVERS[backend]
            with (self.subTest(backend), Servers(topology) as servers,
                  Balancer(servers.port) as address):
                def move(servers=servers, address=address, fail_over=fail_over):
                    address.ports = [list(servers.ports.values())[1]]
                    return fail_over(servers)

                url = with_hosts(servers.url, address.address)
                self.assert_followed(*self.run_during(move, url, lock, seconds=10))

    def test_a_second_primary_is_a_split_and_not_a_failover(self):
        with Servers("postgres-replicated") as servers:
            run, _ = self.run_during(lambda: sql(servers, "postgres-3", "SELECT pg_promote()"),
                                     servers.url, "postgres/advisory", seconds=8)
            self.assertEqual([event["kind"] for event in run["cluster"]["events"]],
                             ["split_target"])

    def test_a_run_starts_although_one_member_is_paused(self):
        with Servers("zookeeper-3") as servers:
            pid = next(servers.pids[name] for name, port in servers.ports.items()
                       if zookeeper_mode(port) == "follower")
            os.kill(pid, signal.SIGSTOP)
            done = self.call("run", "small.yaml", "--on", servers.url, "--set", "load.instances=8")
            os.kill(pid, signal.SIGCONT)
            self.assert_passed_or_noisy(done)
            self.assertIn("1 of 3 servers could not be reached", done.text)

    def test_a_silent_replica_is_no_event(self):
        for backend in ("mysql", "postgres"):
            topology, lock, _ = FAILOVERS[backend]
            with self.subTest(backend), Servers(topology) as servers:
                pid = list(servers.pids.values())[2]
                run, _ = self.run_during(lambda pid=pid: os.kill(pid, signal.SIGSTOP), servers.url,
                                         lock, seconds=5)
                os.kill(pid, signal.SIGCONT)
                self.assertEqual(run["cluster"]["events"], [])


if __name__ == "__main__":
    main()
