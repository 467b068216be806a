"""Every command respects a shared server's connection limit, quota and prefix, and cleans up."""
import json
import re
import socket
import subprocess
import sys
from pathlib import Path
from urllib.parse import urlsplit

sys.path.append(str(Path(__file__).resolve().parents[1] / "support"))
from support import ROOT, Balancer, Case, Servers, main, wait_for, with_hosts

LIMIT = 30
CASES = ("--case", "exclusion.*", "--case", "waiter.order", "--case", "release.by-stranger",
         "--case", "acquire.reset.N", "--case", "release.reset.N", "--case", "shared.stress")
LOADS = (("run", "small.yaml"), ("table", "--scenarios", "small.yaml", "--repeat", "1"),
         ("gate", "small.yaml", "--quick", "--candidate", "hold=6ms"))
CROWD = ("--set", f"load.instances={2 * LIMIT}", "--set", "load.clients=1")


def output_of(*command, cwd=None):
    return subprocess.run(list(map(str, command)), text=True, capture_output=True, cwd=cwd,
                          check=True).stdout


def data_folder(server):
    [pid] = server.pids.values()
    return Path(f"/proc/{pid}/cwd").resolve()


def free_port():
    with socket.create_server(("127.0.0.1", 0)) as listener:
        return listener.getsockname()[1]


def replies(port, request, expected):
    try:
        with socket.create_connection(("127.0.0.1", port), timeout=5) as server:
            server.sendall(request)
            return expected in server.recv(4096)
    except OSError:
        return False


class Counter(Balancer):
    """Records the largest number of connections that were open at once."""

    peak = 0

    def _forward(self, client, port):
        self.peak = max(self.peak, len(self._open))
        super()._forward(client, port)


class Careful(Case):
    def launch(self, *command):
        process = subprocess.Popen(list(map(str, command)), stdout=subprocess.DEVNULL,
                                   stderr=subprocess.DEVNULL)
        self.addCleanup(process.wait)
        self.addCleanup(process.kill)

    def respects_the_limit(self, url, lock, setting):
        counter = self.enterContext(Counter(urlsplit(url).port))
        target = ("--on", with_hosts(url, counter.address), "--lock", lock, "--prefix", "app_")
        done = self.call("audit", *target, *CASES, "--format", "json")
        self.assert_passed_or_noisy(done)
        notes = " ".join(json.loads(done.stdout)["notes"])
        self.assertRegex(notes, rf"--parallel was lowered from 12 to \d+, .*{setting}")
        for command in LOADS:
            with self.subTest(command=command):
                done = self.call(*command, *target, *CROWD)
                self.assertEqual(done.returncode, 2, done.text)
                self.assertIn(setting, done.text)
        done = self.call("doctor", *target[1:], *CROWD)
        self.assertEqual(done.returncode, 1, done.text)
        self.assertIn(setting, done.text)
        self.assertLess(counter.peak, LIMIT)
        self.assertIn("Nothing to remove", self.call("clean", url, "--prefix", "app_").text)


class Quick(Careful):
    def setUp(self):
        super().setUp()
        self.server = self.enterContext(Servers("redis"))

    def redis(self, *words):
        return output_of("redis-cli", "-p", self.server.port, *words)

    def test_redis_connection_limit_and_prefix(self):
        self.redis("config", "set", "maxclients", LIMIT)
        self.redis("acl", "setuser", "app", "on", ">secret", "~app_*", "&app_*", "+@all")
        url = f"redis://app:secret@127.0.0.1:{self.server.port}"
        self.respects_the_limit(url, "redis/lua", "maxclients")
        self.assertIn("rejected_connections:0", self.redis("info", "stats"))
        self.assertEqual(self.redis("acl", "log").strip(), "")

    def test_the_limit_applies_to_external_clients(self):
        self.redis("config", "set", "maxclients", LIMIT)
        target = ("--on", self.server.url, "--client", ROOT / "clients/examples/python/my_lock.py")
        done = self.call("run", "small.yaml", *target, *CROWD)
        self.assertEqual(done.returncode, 2, done.text)
        self.assertIn("maxclients", done.text)
        done = self.call("audit", *target, "--case", "exclusion.*")
        self.assertIn("--parallel was lowered", done.text)
        self.assertIn("rejected_connections:0", self.redis("info", "stats"))
        self.assertEqual(self.redis("dbsize").strip(), "0")

    def test_an_audit_is_lowered_or_refused_only_if_necessary(self):
        audit = ("audit", "--on", self.server.url, "--case", "exclusion.two-processes")
        done = self.call(*audit)
        self.assert_passed_or_noisy(done)
        self.assertNotIn("lowered", done.text)
        self.redis("config", "set", "maxclients", 10)
        done = self.call(*audit)
        self.assertEqual(done.returncode, 2, done.text)
        self.assertIn("maxclients", done.text)

    def test_an_audit_does_not_start_near_the_memory_limit(self):
        used = int(re.search(r"used_memory:(\d+)", self.redis("info", "memory"))[1])
        self.redis("config", "set", "maxmemory", used + 150_000)
        done = self.call("audit", "--on", self.server.url)
        self.assertEqual(done.returncode, 2, done.text)
        self.assertIn("maxmemory", done.text)


class Extended(Careful):
    def test_mysql_connection_limit(self):
        server = self.enterContext(Servers("mysql"))
        output_of("mariadb", "--no-defaults", "--user=root", "--socket=mariadb.sock", "-e",
                  f"SET GLOBAL max_connections={LIMIT}", cwd=data_folder(server))
        self.respects_the_limit(server.url, "mysql/for_update", "max_connections")

    def test_postgres_connection_limit(self):
        server = self.enterContext(Servers("postgres"))
        logins = data_folder(server).parent / "logins"
        output_of("psql", f"host=127.0.0.1 port={server.port} user=postgres passfile={logins}",
                  "-c", f"ALTER ROLE lockmark CONNECTION LIMIT {LIMIT}")
        self.respects_the_limit(server.url, "postgres/advisory", "CONNECTION LIMIT")

    def test_zookeeper_connection_limit(self):
        with Servers("zookeeper") as model:
            [pid] = model.pids.values()
            words = Path(f"/proc/{pid}/cmdline").read_text().split("\0")
        class_path = words[words.index("-cp") + 1]
        port = free_port()
        (self.path / "zoo.cfg").write_text(
            f"dataDir={self.path}/data\nclientPort={port}\nclientPortAddress=127.0.0.1\n"
            f"maxClientCnxns={LIMIT}\ntickTime=500\nmaxSessionTimeout=60000\n"
            "4lw.commands.whitelist=*\nadmin.enableServer=false\n")
        self.launch(words[0], "-cp", class_path, "org.apache.zookeeper.server.ZooKeeperServerMain",
                    self.path / "zoo.cfg")
        wait_for(lambda: replies(port, b"srvr", b"Mode:"), "ZooKeeper")
        self.respects_the_limit(f"zookeeper://127.0.0.1:{port}", "zookeeper/sequential",
                                "maxClientCnxns")

    def test_etcd_quota(self):
        """etcd has no connection limit."""
        port, peer = free_port(), f"http://127.0.0.1:{free_port()}"
        address = f"http://127.0.0.1:{port}"
        self.launch("etcd", "--data-dir", self.path / "data", "--quota-backend-bytes", 1_000_000,
                    "--listen-client-urls", address, "--advertise-client-urls", address,
                    "--listen-peer-urls", peer, "--initial-advertise-peer-urls", peer,
                    "--initial-cluster", f"default={peer}")
        wait_for(lambda: replies(port, b"GET /health HTTP/1.0\r\n\r\n", b"true"), "etcd")
        etcdctl = ("etcdctl", "--endpoints", address)
        output_of(*etcdctl, "put", "first", "x")
        subprocess.run([*etcdctl, "put", "filler"], input=b"x" * 850_000, check=True,
                       capture_output=True)
        wait_for(lambda: json.loads(output_of(*etcdctl, "endpoint", "status", "-w", "json"))
                 [0]["Status"]["dbSize"] > 850_000, "the filler")
        url = f"etcd://127.0.0.1:{port}"
        for command in (*LOADS, ("audit",)):
            with self.subTest(command=command):
                done = self.call(*command, "--on", url, "--lock", "etcd/mutex")
                self.assertEqual(done.returncode, 2, done.text)
                self.assertIn("quota", done.text)
        self.assertEqual(self.call("doctor", url).returncode, 1)
        self.assertEqual(output_of(*etcdctl, "alarm", "list"), "")
        self.assertIn("Nothing to remove", self.call("clean", url).text)


if __name__ == "__main__":
    main()
