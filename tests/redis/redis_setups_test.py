"""Redis targets that are not one writable deployment, outside failovers, and restricted servers."""
import json
import os
import re
import signal
import socket
import subprocess
import sys
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1] / "support"))
from support import ROOT, Balancer, Case, Servers, main, wait_for

NO_INFO = "rename-command INFO ''"
NO_SCRIPTS = "\n".join(f"rename-command {name} ''" for name in ("EVAL", "EVALSHA", "SCRIPT"))


def free_port():
    with socket.create_server(("127.0.0.1", 0)) as listener:
        return listener.getsockname()[1]


def is_listening(port):
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) == 0


def cli(port, command, database=0):
    return subprocess.run(["redis-cli", "-p", str(port), "-n", str(database), *command.split()],
                          capture_output=True, text=True, check=False).stdout.strip()


def calls(port, command):
    found = re.search(rf"cmdstat_{command}:calls=(\d+)", cli(port, "INFO commandstats"))
    return int(found[1]) if found else 0


def url(topology, *ports, login=""):
    return f"redis{topology}://{login}" + ",".join(f"127.0.0.1:{port}" for port in ports)


class RedisCase(Case):
    """Each method that starts a server returns its port."""

    def serve(self, command, settings):
        """`settings` is the configuration file, with PORT in place of the port."""
        port = free_port()
        folder = self.path / str(port)
        folder.mkdir()
        (folder / "config").write_text(settings.replace("PORT", str(port)) + "\n")
        with (folder / "log").open("w") as log:
            server = subprocess.Popen(command, cwd=folder, stdout=log, stderr=log,
                                      env=dict(os.environ, PATH=os.environ["PATH"] + ":/usr/sbin"))
        self.addCleanup(server.wait)
        self.addCleanup(server.kill)
        wait_for(lambda: server.poll() is not None or is_listening(port), command[0])
        self.assertIsNone(server.poll(), (folder / "log").read_text())
        return port

    def redis(self, settings="", program="redis-server"):
        port = self.serve([program, "config"], "port PORT\nbind 127.0.0.1\nsave ''\n"
                          "repl-diskless-sync-delay 0\n" + settings)
        log = self.path / str(port) / "log"
        wait_for(lambda: "Ready to accept" in log.read_text(), program)
        return port

    def replica(self, primary, settings=""):
        port = self.redis(f"replicaof 127.0.0.1 {primary}\n{settings}")
        wait_for(lambda: "connected" in cli(port, "ROLE").split(), "the replica")
        return port

    def sentinel(self, primary):
        return self.serve(["redis-server", "config", "--sentinel"],
                          f"port PORT\nbind 127.0.0.1\nsentinel monitor m 127.0.0.1 {primary} 1")

    def clusters(self, count, settings="", program="redis-server"):
        """Unrelated Clusters with one node each."""
        ports = [self.redis(f"cluster-enabled yes\ncluster-port {free_port()}\n"
                            f"cluster-announce-ip 127.0.0.1\n{settings}", program)
                 for _ in range(count)]
        for port in ports:
            cli(port, "CLUSTER ADDSLOTSRANGE 0 16383")
        wait_for(lambda: all("cluster_state:ok" in cli(port, "CLUSTER INFO") for port in ports),
                 "the Clusters")
        return ports

    def haproxy(self, *ports):
        return self.serve(["haproxy", "-db", "-f", "config"],
                          "global\n maxconn 200\nlisten redis\n mode tcp\n bind 127.0.0.1:PORT\n"
                          " balance roundrobin\n" +
                          "".join(f" server s{port} 127.0.0.1:{port}\n" for port in ports))

    def twemproxy(self, *ports):
        return self.serve(["nutcracker", "-c", "config", "-a", "127.0.0.1", "-s", str(free_port())],
                          "pool:\n  listen: 127.0.0.1:PORT\n  redis: true\n  servers:" +
                          "".join(f"\n   - 127.0.0.1:{port}:1" for port in ports))

    def balancer(self, *ports):
        return self.enterContext(Balancer(*ports)).port

    def start_run(self, target, lock, *settings):
        options = [word for setting in settings for word in ("--set", setting)]
        return self.start("run", "small.yaml", "--on", target, "--lock", f"redis/{lock}",
                          "--out", "out", *options)

    def assert_runs(self, target, lock="set_nx_px", *settings):
        stop = ("stop.duration=200ms", "stop.owner_changes=20", "stop.at_most=60s")
        done, _ = self.run_unstalled("small.yaml", "--on", target, "--lock", f"redis/{lock}",
                                     *(f"--set={setting}" for setting in (*stop, *settings)))
        self.assert_passed_or_noisy(done)
        self.assertIn("verdict held", done.text)
        self.assertNotIn("lockmark clean", done.text)
        return done.text

    def assert_refused(self, target, *phrases, lock="set_nx_px"):
        done = self.finish(self.start_run(target, lock))
        self.assertEqual(done.returncode, 2, done.text)
        for phrase in phrases:
            self.assertIn(str(phrase), done.text)
        return done.text

    def assert_empty(self, *ports):
        for port in ports:
            self.assertNotIn("keys=", cli(port, "INFO keyspace"))

    def assert_follows(self, target, lock, old, new, fail_over, *settings, others=()):
        """Calls `fail_over` during a run, which must move from port `old` to port `new`."""
        def has_moved():
            on_old, on_new = calls(old, "evalsha"), calls(new, "evalsha")
            wait_for(lambda: run.poll() is not None or calls(new, "evalsha") > on_new + 100,
                     "load on the new primary")
            return calls(old, "evalsha") == on_old

        def beats():
            markers = ((port, cli(port, "KEYS *:running")) for port in (new, *others))
            values = (cli(port, f"GET {marker}") for port, marker in markers if marker)
            return max((int(value) for value in values if value.isdigit()), default=0)

        before = calls(old, "evalsha")
        run = self.start_run(target, lock, "stop.duration=200s", "lease=500ms", "keys=uniform(20)",
                             *settings)
        wait_for(lambda: run.poll() is not None or calls(old, "evalsha") > before + 100, "the load")
        fail_over()
        wait_for(has_moved, "the clients to leave the old primary")
        # The marker is refreshed once a second, and so is the inspection.
        later = beats() + 3
        wait_for(lambda: beats() >= later, "the run to refresh its marker")
        run.send_signal(signal.SIGINT)
        done = self.finish(run)
        self.assertIn(f"from 127.0.0.1:{old} to 127.0.0.1:{new}", done.text)
        # An unlock latch expires by itself if the failover interrupts its removal.
        self.assertEqual([key for key in cli(new, "KEYS *").split() if "latch" not in key], [])

    def assert_follows_sentinel(self, lock, *settings):
        # The sentinel cannot demote this primary, so no error makes the clients leave it.
        old = self.redis("rename-command SLAVEOF ''")
        new = self.replica(old)
        sentinel = self.sentinel(old)

        def fail_over():
            wait_for(lambda: cli(sentinel, "SENTINEL FAILOVER m") == "OK", "the failover")

        self.assert_follows(url("+sentinel", sentinel) + "/m", lock, old, new, fail_over, *settings)


class Quick(RedisCase):
    def test_a_tls_cluster_that_announces_addresses_needs_server_name(self):
        key, pem = self.path / "server.key", self.path / "server.pem"
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt",
                        "ec_paramgen_curve:P-256", "-nodes", "-subj", "/CN=localhost", "-keyout",
                        key, "-out", pem], check=True, capture_output=True)
        secure = free_port()
        plain = self.redis(
            f"tls-port {secure}\ntls-cert-file {pem}\ntls-key-file {key}\ntls-ca-cert-file {pem}\n"
            f"tls-auth-clients no\ntls-cluster yes\ncluster-enabled yes\n"
            f"cluster-port {free_port()}\ncluster-announce-ip 127.0.0.1\n")
        cli(plain, "CLUSTER ADDSLOTSRANGE 0 16383")
        wait_for(lambda: "cluster_state:ok" in cli(plain, "CLUSTER INFO"), "the cluster")
        target = f"rediss+cluster://localhost:{secure}?ca={pem}"
        done = self.call("run", "small.yaml", "--on", target)
        self.assertEqual(done.returncode, 2, done.text)
        self.assertIn("set server-name=NAME", done.text)
        done = self.call("run", "small.yaml", "--on", target + "&server-name=localhost")
        self.assert_passed_or_noisy(done)

    def test_balancer_over_two_primaries(self):
        ports = self.redis(), self.redis()
        target = url("", self.haproxy(*ports))
        names = [f"127.0.0.1:{port}" for port in ports]
        self.assert_refused(target, "do not share their keys", *names, lock="redisson_fenced")
        self.assert_empty(*ports)
        for command in (["doctor", target], ["clean", target, "--yes"]):
            done = self.call(*command)
            self.assertNotEqual(done.returncode, 0, done.text)
            self.assertIn("do not share their keys", done.text)
        self.assert_runs(url("", self.haproxy(ports[0])))

    def test_balancer_over_primaries_without_info(self):
        one, other = self.redis(NO_INFO), self.redis(NO_INFO)
        self.assert_refused(url("", self.balancer(one, one, one, other)), "do not share their keys")
        self.assert_runs(url("", self.balancer(one, self.balancer(one))))

    def test_balancer_over_a_primary_and_its_replica(self):
        primary = self.redis()
        replica = self.replica(primary)
        balancer = self.enterContext(Balancer(primary, replica))
        texts = set()
        for _ in range(4):
            balancer.ports.reverse()
            texts.add(self.assert_refused(url("", balancer.port), f"127.0.0.1:{replica} is a "
                                          f"read-only replica of 127.0.0.1:{primary}"))
        self.assertEqual(len(texts), 1, texts)
        cli(replica, "CONFIG SET replica-read-only no")
        self.assert_refused(url("", balancer.port), "is a writable replica")

    def test_read_only_servers(self):
        orphan = f"replicaof 127.0.0.1 {self.redis('requirepass other')}\n"
        for settings, phrase in ((orphan, "read-only replica"),
                                 (orphan + NO_INFO, "read-only replica"),
                                 (orphan + "replica-serve-stale-data no", "read-only replica"),
                                 (orphan + "replica-read-only no", "writable replica"),
                                 ("min-replicas-to-write 1", "min-replicas-to-write"),
                                 ("maxmemory 1", "maxmemory"),
                                 ("user default on nopass ~* &* +@all -@write", "does not allow")):
            with self.subTest(settings):
                self.assert_refused(url("", self.redis(settings)), phrase)

    def test_server_that_cannot_save(self):
        port = self.redis("save 3600 1")
        (self.path / str(port) / "dump.rdb").mkdir()
        cli(port, "BGSAVE")
        wait_for(lambda: "MISCONF" in cli(port, "DEL x"), "the failed save")
        self.assert_refused(url("", port), "cannot save its data")

    def test_sentinels_of_different_deployments(self):
        one, other = self.redis(), self.redis()
        first, second, foreign = self.sentinel(one), self.sentinel(one), self.sentinel(other)
        self.assert_refused(url("+sentinel", first, second, foreign) + "/m",
                            "name different primaries", one, other)
        self.assert_runs(url("+sentinel", first, second) + "/m/3")
        self.assertGreater(calls(one, "select"), 0)
        self.assert_refused(url("+sentinel", first) + "/other", "do not monitor a master")
        cli(one, "CONFIG SET min-replicas-to-write 1")
        self.assert_refused(url("+sentinel", first) + "/m", "min-replicas-to-write")

    def test_nodes_of_different_clusters(self):
        one, other = self.clusters(2)
        self.assert_refused(url("+cluster", one, other), "name different primaries", one, other)
        alias = self.balancer(one)
        self.assert_runs(url("+cluster", one, alias))
        self.assert_runs(url("+clusters", one, other), "sharded")
        self.assert_refused(url("+clusters", one, alias), "not independent", lock="sharded")
        self.assert_refused(url("+cluster", one) + "/3", "remove /3 from the URL")
        self.assert_refused(url("+cluster", self.redis()), "is not a Redis Cluster")

    def test_redlock_needs_independent_servers(self):
        for settings in ("", NO_INFO):
            with self.subTest(settings):
                a, b, c = (self.redis(settings) for _ in range(3))
                alias = self.balancer(a)
                self.assert_refused(url("+independent", a, b, alias), "not independent", a, alias,
                                    lock="redlock")
                self.assert_runs(url("+independent", a, b, c) + "/3", "redlock",
                                 "options.node_timeout=5s")
                self.assertEqual([cli(port, "DBSIZE", 3) for port in (a, b, c)], ["0"] * 3)
        a, b = self.redis(), self.redis()
        self.assert_refused(url("+independent", a, b, self.replica(a)), "read-only replica",
                            lock="redlock")
        self.assert_runs(url("+independent", a, b, free_port()), "redlock",
                         "options.node_timeout=5s")

    def test_sharding_proxy_is_one_deployment(self):
        shards = self.redis(), self.redis()
        self.assert_runs(url("", self.twemproxy(*shards)))
        self.assert_runs(url("", self.balancer(self.twemproxy(*shards), self.twemproxy(*shards))))
        self.assert_empty(*shards)

    def test_least_privileges_are_enough_to_inspect(self):
        ports = self.redis(), self.redis()
        checked = self.call("doctor", url("", ports[0]), "--lock", "redis/set_nx_px",
                            "--format", "json")
        for port in ports:
            self.assertEqual(cli(port, json.loads(checked.stdout)["permissions"][0] + " >pw"), "OK")
        self.assert_runs(url("", ports[0], login="lockmark:pw@"))
        self.assert_refused(url("", self.balancer(*ports), login="lockmark:pw@"),
                            "do not share their keys")

    def test_locks_without_scripts(self):
        for settings in (NO_SCRIPTS, "user default on nopass ~* &* +@all -@scripting"):
            with self.subTest(settings):
                port = self.redis(settings)
                self.assert_runs(url("", port), "set_nx_px", "options.release=compare_then_del")
                self.assert_refused(url("", port), "EVAL", "options.release=compare_then_del")
        for lock in (["set_nx_px", "options.release=del"], ["setnx"], ["setnx_expire"], ["getset"]):
            self.assert_runs(url("", port), *lock)
        self.assert_empty(port)

    def test_cached_scripts_without_eval(self):
        target = url("", self.redis("rename-command EVAL ''"))
        self.assertIn("empties the script cache", self.assert_runs(target, "redisson"))
        self.assert_refused(target, "to run EVAL", lock="redisson_fair")

    def test_sentinel_failover(self):
        self.assert_follows_sentinel("redisson")


class Extended(RedisCase):
    def test_sentinel_failover_with_each_kind_of_connection(self):
        for connections in ("per_client", "shared", "pool(1)"):
            with self.subTest(connections):
                self.assert_follows_sentinel("lua", f"connections={connections}")

    def test_cluster_failover(self):
        with Servers("redis-cluster") as servers:
            ports = list(servers.ports.values())

            def knows_all_replicas(port):
                return cli(port, "CLUSTER NODES").count("slave") == 3

            for lock in ("lua", "redisson"):
                # Nodes ignore a failover request from a node that they do not know as a replica.
                wait_for(lambda: all(map(knows_all_replicas, ports)), "the nodes to agree")
                new = next(port for port in ports if "connected" in cli(port, "ROLE").split())
                old = int(cli(new, "ROLE").split()[2])
                self.assert_follows(servers.url, lock, old, new,
                                    lambda port=new: cli(port, "CLUSTER FAILOVER"), others=ports)

    def test_valkey_cluster_with_databases(self):
        subprocess.run([ROOT / "deploy/servers", "valkey@9.1"], check=True, capture_output=True)
        program = ROOT / "build/servers/valkey@9.1/usr/bin/valkey-server"
        port, = self.clusters(1, "cluster-databases 16", program)
        target = url("+cluster", port) + "/3"
        for lock in (["set_nx_px", "options.release=command"], ["redisson"], ["redisson_fenced"]):
            self.assert_runs(target, *lock)
        self.assert_empty(port)
        run = self.start_run(target, "redisson_fenced", "stop.duration=200s")
        wait_for(lambda: "redisson_lock_token" in cli(port, "KEYS *", 3), "keys in database 3")
        self.assertEqual(cli(port, "DBSIZE"), "0")
        run.kill()
        run.communicate()
        done = self.call("clean", target, "--yes")
        self.assertEqual(done.returncode, 0, done.text)
        self.assert_empty(port)


if __name__ == "__main__":
    main()
