"""lockmark refuses a target that is not one writable cluster, and accepts every healthy one."""
import contextlib
import os
import re
import shlex
import signal
import subprocess
import sys
from pathlib import Path
from unittest import mock
from urllib.parse import urlsplit

sys.path.append(str(Path(__file__).resolve().parents[1] / "support"))
from administration import (
    etcdctl,
    folder_of,
    free_port,
    listens,
    local,
    output_of,
    redis,
    share_password,
    sql,
    zookeeper_mode,
)
from backends import BACKENDS
from support import Balancer, Case, Servers, main, wait_for, with_hosts


def with_mount(source, target):
    """A launcher for a command that sees `source` at `target`."""
    script = f'mount --bind {shlex.quote(str(source))} {shlex.quote(str(target))} && exec "$@"'
    return ["unshare", "-rm", "sh", "-c", script, "sh"]


class Targets(Case):
    def refusal(self, url, *arguments, **options):
        done = self.call("run", "small.yaml", "--on", url, "--out", "refused", *arguments,
                         **options)
        self.assertEqual(done.returncode, 2, done.text)
        self.assertEqual(self.runs("refused"), [])
        return done.text

    def assert_split(self, url, **options):
        text = self.refusal(url, **options)
        self.assertRegex(text, "do not share their (keys|locks)")
        return text

    def assert_accepted(self, url, *arguments, proven=True, **options):
        out = f"run-{len(list(self.path.glob('run-*')))}"
        done = self.call("run", "small.yaml", "--on", url, "--out", out, *arguments, **options)
        self.assert_passed_or_noisy(done)
        [run] = self.runs(out)
        self.assertEqual(run["cluster"]["events"], [])
        if proven:
            self.assertIsNone(run["cluster"]["unproven"])
        return done.text

    @contextlib.contextmanager
    def background(self, command, stop=signal.SIGKILL, **options):
        with (self.path / "server.log").open("a") as log:
            process = subprocess.Popen(list(map(str, command)), stdout=log, stderr=log, **options)
        try:
            yield process
        finally:
            process.send_signal(stop)
            process.wait()


class Quick(Targets):
    def test_two_unrelated_servers(self):
        hosts = self.path / "hosts"
        hosts.write_text("127.0.0.2 both.test\n127.0.0.3 both.test\n")
        own_names = with_mount(hosts, "/etc/hosts")
        for backend in BACKENDS:
            with (self.subTest(backend), Servers(backend) as one, Servers(backend) as other,
                  Balancer(one.port, other.port) as balancer,
                  Balancer(one.port, host="127.0.0.2") as first,
                  Balancer(other.port, host="127.0.0.3", port=first.port) as second):
                share_password(one, other)
                balanced = with_hosts(one.url, balancer.address)
                self.assertIn(balancer.address, self.assert_split(balanced))
                named = with_hosts(one.url, f"both.test:{first.port}")
                self.assert_split(named, launcher=own_names)
                if backend != "redis":  # where a list of servers means Redlock
                    text = self.assert_split(with_hosts(one.url, local(one.port, other.port)))
                    self.assertIn(local(one.port), text)
                    self.assertIn(local(other.port), text)
                for server in (one, other):
                    self.assertIn("Nothing to remove", self.call("clean", server.url).text)
                second.ports = [one.port]
                self.assert_accepted(named, launcher=own_names)


class Extended(Targets):
    def test_healthy_clusters(self):
        for topology in ("redis-cluster", "zookeeper-3", "etcd-3", "mysql-replicated",
                         "postgres-replicated", "etcd-tls", "zookeeper-tls", "postgres-pgbouncer"):
            with self.subTest(topology), Servers(topology) as servers:
                pooled = topology == "postgres-pgbouncer"
                self.assert_accepted(servers.url, *["--lock", "postgres/advisory_xact"] * pooled)
                listed = urlsplit(servers.url).netloc.rpartition("@")[2].split(",")
                if len(listed) > 1:
                    hosts = ",".join([local(free_port()), *reversed(listed)])
                    self.assert_accepted(with_hosts(servers.url, hosts), proven=False)

    def test_a_balancer_over_the_members_of_one_cluster(self):
        for topology in ("zookeeper-3", "etcd-3", "mysql-galera"):
            with (self.subTest(topology), Servers(topology) as servers,
                  Balancer(*servers.ports.values()) as balancer):
                lock = ("--lock", "mysql/unique_key") if topology == "mysql-galera" else ()
                self.assert_accepted(with_hosts(servers.url, balancer.address), *lock)
                self.assert_accepted(servers.url, *lock)

    def test_a_balancer_over_a_primary_and_its_replica(self):
        for topology in ("mysql-replicated", "postgres-replicated"):
            with (self.subTest(topology), Servers(topology) as servers,
                  Balancer(*list(servers.ports.values())[:2]) as balancer):
                texts = {self.refusal(with_hosts(servers.url, balancer.address)) for _ in range(3)}
                self.assertEqual(len(texts), 1, texts)
                self.assertIn("some are read-only", texts.pop())
                replicas = local(*list(servers.ports.values())[1:])
                self.assertIn("no writable server", self.refusal(with_hosts(servers.url, replicas)))

    def test_a_redis_replica(self):
        with (Servers("redis") as primary, Servers("redis") as replica,
              Balancer(primary.port, replica.port) as balancer):
            redis(replica.port, "replicaof", "127.0.0.1", primary.port)
            for url in (replica.url, f"redis://{balancer.address}"):
                self.assertIn("replica", self.refusal(url))

    def test_an_etcd_learner(self):
        with Servers("etcd") as servers:
            port, peer = free_port(), f"http://{local(free_port())}"
            added = etcdctl(servers.port, "member", "add", "learner", "--learner", "--peer-urls",
                            peer)
            settings = dict(re.findall(r'(ETCD_\w+)="(.*)"', added))
            client = f"http://{local(port)}"
            command = ["etcd", "--data-dir", self.path / "learner", "--listen-peer-urls", peer,
                       "--listen-client-urls", client, "--advertise-client-urls", client]
            with self.background(command, env=dict(os.environ, **settings)):
                wait_for(lambda: client in etcdctl(servers.port, "member", "list"), "the learner")
                for hosts in (local(servers.port, port), local(port, servers.port), local(port)):
                    self.assertIn("is a learner", self.refusal(f"etcd://{hosts}"))
                self.assert_accepted(servers.url)

    def test_zookeeper_in_read_only_mode(self):
        with (mock.patch.dict(os.environ, JAVA_TOOL_OPTIONS="-Dreadonlymode.enabled=true"),
              Servers("zookeeper-3") as servers):
            for pid in list(servers.pids.values())[1:]:
                os.kill(pid, signal.SIGKILL)
            wait_for(lambda: zookeeper_mode(servers.port) == "read-only", "read-only mode")
            self.assertIn("read-only mode", self.refusal(servers.url))

    @contextlib.contextmanager
    def clone(self, servers, *arguments):
        """Starts a copy of the server on 127.0.0.2, with the same paths, port and ids."""
        [(name, pid)] = servers.pids.items()
        folder, copy = folder_of(servers, name), self.path / f"copy-of-{servers.port}"
        os.kill(pid, signal.SIGSTOP)
        output_of("cp", "-a", folder, copy)
        os.kill(pid, signal.SIGCONT)
        for config in copy.glob("zoo.cfg"):
            config.write_text(config.read_text().replace("127.0.0.1", "127.0.0.2"))
        command = Path(f"/proc/{pid}/cmdline").read_text().replace("127.0.0.1", "127.0.0.2")
        with self.background([*with_mount(copy, folder), *command.split("\0")[:-1], *arguments]):
            wait_for(lambda: listens(servers.port, "127.0.0.2"), "the clone")
            url = with_hosts(servers.url, f"127.0.0.2:{servers.port}")
            wait_for(lambda: self.call("clean", url).returncode == 0, "the clone's start")
            yield url

    def test_clones_of_one_data_directory(self):
        for backend, *arguments in (("zookeeper",), ("etcd",), ("mysql", "--user=root")):
            with (self.subTest(backend), Servers(backend) as servers,
                  self.clone(servers, *arguments)):
                both = f"127.0.0.1:{servers.port},127.0.0.2:{servers.port}"
                self.assert_split(with_hosts(servers.url, both))
        with Servers("postgres-replicated") as servers:
            sql(servers, "postgres-3", "SELECT pg_promote()")
            self.assert_split(servers.url)

    def test_innodb_read_only(self):
        with (Servers("mysql") as servers,
              self.clone(servers, "--user=root", "--innodb-read-only",
                         "--innodb-force-recovery=6") as reader):
            text = self.refusal(reader, "--lock", "mysql/get_lock")
            self.assertIn("innodb_read_only is on", text)
            both = f"127.0.0.2:{servers.port},127.0.0.1:{servers.port}"
            self.assert_accepted(with_hosts(servers.url, both))

    def test_postgres_without_information_functions(self):
        with (Servers("postgres") as one, Servers("postgres") as other,
              Balancer(one.port, other.port) as balancer):
            share_password(one, other)
            for server in (one, other):
                sql(server, "postgres",
                    "REVOKE EXECUTE ON FUNCTION pg_postmaster_start_time() FROM PUBLIC")
            self.assert_split(with_hosts(one.url, balancer.address))
            self.assert_accepted(one.url)


if __name__ == "__main__":
    main()
