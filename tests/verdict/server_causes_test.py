"""A cause that is planted in a real server is named, and is no longer named once it is removed."""
import contextlib
import json
import os
import signal
import socket
import sys
import tempfile
import threading
import time
import urllib.request
from pathlib import Path
from unittest import mock

HERE = Path(__file__).resolve().parent
sys.path.insert(0, str(HERE.parent / "support"))
from administration import output_of, sql  # noqa: E402
from support import Case, Servers, main, with_hosts  # noqa: E402

BRIEF = ["--set", "warmup=300ms", "--set", "floor=0s", "--set", "stop.samples=0", "--wait", "20s",
         "--set", "command_timeout=20s"]
SECRET = "private-name"


def etcd(servers, path, **fields):
    url = f"http://127.0.0.1:{servers.port}/v3/{path}"
    with urllib.request.urlopen(url, json.dumps(fields).encode()) as reply:
        return json.load(reply)


def four_letters(port, word):
    with socket.create_connection(("127.0.0.1", port)) as server:
        server.sendall(word.encode())
        return b"".join(iter(lambda: server.recv(4096), b"")).decode()


@contextlib.contextmanager
def repeating(action, pause_s=0.1):
    stop = threading.Event()

    def repeat():
        while not stop.wait(pause_s):
            action()

    action()
    thread = threading.Thread(target=repeat)
    thread.start()
    try:
        yield
    finally:
        stop.set()
        thread.join()


def pausing(pids):
    """Makes these processes slow, as if they were far away."""
    def pause():
        for number in (signal.SIGSTOP, signal.SIGCONT):
            for pid in pids:
                os.kill(pid, number)
            time.sleep(0.1 if number == signal.SIGSTOP else 0)

    return repeating(pause, 0.002)


class Quick(Case):
    def measure(self, servers, *job, duration="3s"):
        """Returns what the report says about causes and costs."""
        out = f"out{len(list(self.path.iterdir()))}"
        done = self.call("run", job[0], *BRIEF, *job[1:], "--on", servers.url, "--duration", duration, "--out", out)
        self.assertIn(done.returncode, (0, 3), done.text)
        [run] = self.runs(out)
        self.assertNotIn(SECRET, json.dumps(run) + done.text)
        found = run["verdict"]["bottleneck"] or {}
        texts = [cause["text"] for cause in (found, found.get("second"), found.get("tail")) if cause]
        return " | ".join(texts + run["server"]["costs"])

    def check(self, servers, planted, pattern, *job):
        with planted:
            self.assertRegex(self.measure(servers, *job), pattern)
        self.assertNotRegex(self.measure(servers, *job, duration="1s"), pattern)

    def check_slow_disk(self, topology, *job):
        folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        folder.chmod(0o755)  # servers may run as another user
        flag, library = folder / "slow", folder / "slow_sync.so"
        output_of("cc", "-shared", "-fPIC", f'-DSLOW_SYNC_FLAG="{flag}"', "-o", library, HERE / "slow_sync.c")
        with mock.patch.dict(os.environ, LD_PRELOAD=str(library)):
            servers = self.enterContext(Servers(topology))

        @contextlib.contextmanager
        def slow_disk():
            flag.touch()
            yield
            flag.unlink()

        self.check(servers, slow_disk(), "log sync", *job)

    def test_redis_runs_a_slow_command_of_another_client(self):
        with Servers("redis") as servers:
            def redis(*words):
                return output_of("redis-cli", "-p", servers.port, *words)

            redis("eval", "for i = 1, 500000 do redis.call('hset', KEYS[1], i, i) end", 1, SECRET)
            self.check(servers, repeating(lambda: redis("copy", SECRET, "copy", "replace")),
                       "COPY from another client", "many_keys", "--rate", "200/s")

    def test_redis_runs_a_slow_script_of_another_client(self):
        script = f"""local function now() local t = redis.call('time') return t[1] + t[2] / 1e6 end
                     local start = now() while now() < start + 0.3 do end return '{SECRET}'"""
        with Servers("redis") as servers:
            planted = repeating(lambda: output_of("redis-cli", "-p", servers.port, "eval", script, 0))
            self.check(servers, planted, "EVAL from another client", "one_client")
            self.assertRegex(self.call("doctor", servers.url).text, r"EVAL takes \d+ ms on average")

    def test_redis_is_polled(self):
        job = ["contended", "--clients", "48", "--hold", "50ms"]
        with Servers("redis") as servers:
            self.assertIn("polling", self.measure(servers, *job, "--set", "retry=fixed(1ms)", duration="1s"))
            self.assertNotIn("polling", self.measure(servers, *job, "--set", "retry=jittered(100ms, 400ms)", duration="1s"))

    def test_zookeeper_has_a_slow_disk(self):
        self.check_slow_disk("zookeeper", "contended", "--hold", "0s", "--clients", "4")

    def test_zookeeper_waits_for_its_followers(self):
        with Servers("zookeeper-3") as servers:
            followers = [name for name, port in servers.ports.items() if "leader" not in four_letters(port, "srvr")]
            [leader] = servers.ports.keys() - followers
            servers.url = with_hosts(servers.url, f"127.0.0.1:{servers.ports[leader]}")
            self.check(servers, pausing([servers.pids[name] for name in followers]),
                       r"quorum of the members takes about ([3-9]\d|\d{3}) ms", "one_client", "--hold", "20ms")

    def test_etcd_is_defragmented(self):
        with Servers("etcd") as servers:
            for _ in range(60):
                etcd(servers, "kv/put", key="a2V5", value="AAAA" * 300_000)
            self.check(servers, repeating(lambda: etcd(servers, "maintenance/defragment"), 0.02), "defragmentation", "one_client")

    def test_etcd_keeps_its_history_until_it_is_compacted(self):
        job = ["uncontended", "--set", "stop.samples=200"]
        with Servers("etcd?auto-compaction-retention=0") as servers:
            self.assertRegex(self.measure(servers, *job, duration="1s"), r"2\.\d revisions per grant")
            etcd(servers, "kv/compaction", revision=100, physical=True)
            self.assertNotIn("revisions", self.measure(servers, *job, duration="1s"))

    def test_mysql_has_a_slow_disk(self):
        self.check_slow_disk("mysql?innodb_flush_method=fsync", "one_client", "--lock", "mysql/unique_key")

    def test_mysql_is_locked_for_a_backup(self):
        with Servers("mysql") as servers:
            [name] = servers.ports
            backup = f"FLUSH TABLES WITH READ LOCK; SELECT SLEEP(0.3), '{SECRET}'"
            self.check(servers, repeating(lambda: sql(servers, name, backup), 0), "backup lock from another client",
                       "one_client", "--lock", "mysql/unique_key")

    def test_postgres_has_its_tables_locked(self):
        locking = f"""DO $$ DECLARE name text; BEGIN -- {SECRET}
            FOR name IN SELECT oid::regclass FROM pg_class WHERE relname LIKE 'lockmark%' AND relkind = 'r'
            LOOP EXECUTE 'LOCK TABLE ' || name || ' IN SHARE MODE'; END LOOP;
            PERFORM pg_sleep(0.3); EXCEPTION WHEN OTHERS THEN NULL; END $$"""
        with Servers("postgres") as servers:
            [name] = servers.ports
            self.check(servers, repeating(lambda: sql(servers, name, locking), 0), "table lock from another client",
                       "one_client", "--lock", "postgres/unique_key")

    def test_postgres_waits_for_a_standby(self):
        with Servers("postgres-replicated") as servers:
            senders = output_of("psql", "-XAt", servers.url, "-c", "SELECT pid FROM pg_stat_replication")
            self.check(servers, pausing(list(map(int, senders.split()))), "synchronous standby",
                       "one_client", "--lock", "postgres/unique_key", "--hold", "20ms")


if __name__ == "__main__":
    main()
