"""`lockmark clean` removes a run that is suspended and disconnected, and the run then continues."""
import signal
import sys
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1] / "support"))
from backends import per_backend
from support import Balancer, Case, Servers, main, wait_for, with_hosts

LOCKS = per_backend(redis="redis/setnx", zookeeper="zookeeper/persistent", etcd="etcd/mutex",
                    mysql="mysql/unique_key", postgres="postgres/unique_key").values()
# One client holds the key throughout, so the removal gives it to the second client too.
JOB = """\
load: {instances: 1, clients: 2, think: 0s}
keys: one
hold: 30s
wait: 1s
lease: 5m
session_timeout: 5m
give_up_after: 5m
warmup: 0s
floor: 0s
stop: {duration: 25s}
"""


class Quick(Case):
    def suspend(self, lock, servers, prefix):
        """Starts a run, and suspends and disconnects it during the load."""
        link = self.enterContext(Balancer(servers.port))
        out = self.path / f"{prefix}{lock.partition('/')[0]}"
        process = self.start("run", "held.yaml", "--on", with_hosts(servers.url, link.address),
                             "--lock", lock, "--prefix", prefix, "--out", out)
        wait_for(lambda: process.poll() is not None
                 or any(file.stat().st_size for file in out.rglob("timeline.jsonl*")), "the load")
        process.send_signal(signal.SIGSTOP)
        link.reset()
        return process, out

    def resume(self, process, out):
        process.send_signal(signal.SIGCONT)
        done = self.finish(process)
        self.assertEqual(len(self.runs(out)), 1, done.text)
        return done, self.runs(out)[0]

    def check(self, lock, servers):
        spared = self.suspend(lock, servers, "b_")
        removed = self.suspend(lock, servers, "a_")
        wait_for(lambda: "Removed" in self.call("clean", servers.url, "--prefix=a_", "--yes").text,
                 "the removal")
        removed[0].send_signal(signal.SIGCONT)
        done, _ = self.resume(*spared)
        self.assertNotIn("lockmark clean does", done.text)
        self.assertNotIn("may have removed", done.text)
        done, run = self.resume(*removed)
        self.assertEqual(done.returncode, 3, done.text)
        self.assertRegex(run["conclusion"]["headline"], "^INVALID.*lockmark clean does")
        self.assertEqual(run["verdict"]["violations"], 0)

    def test_the_run_is_invalid_and_the_lock_is_not_blamed(self):
        (self.path / "held.yaml").write_text(JOB)
        with ThreadPoolExecutor(len(LOCKS)) as pool:
            servers = list(pool.map(Servers, (lock.partition("/")[0] for lock in LOCKS)))
            checks = [pool.submit(self.check, lock, self.enterContext(each))
                      for lock, each in zip(LOCKS, servers, strict=True)]
        for lock, check in zip(LOCKS, checks, strict=True):
            with self.subTest(lock):
                check.result()


if __name__ == "__main__":
    main()
