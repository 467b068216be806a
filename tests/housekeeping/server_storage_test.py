"""A command uses a tenth of etcd's free quota, and local servers keep their data on a disk."""
import re
import sys
import tempfile
import urllib.request
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1] / "support"))
from support import Case, Servers, main, with_query

QUOTA = 8 * 2**20
PEAK = ("--lock=etcd/mutex", "--set=keys=own", "--set=hold=0s", "--set=load.think=0s",
        "--set=load.clients=8")


def bytes_in_use(servers):
    with urllib.request.urlopen(f"http://127.0.0.1:{servers.port}/metrics") as page:
        return float(re.search(r"\netcd_mvcc_db_total_size_in_use_in_bytes (\S+)",
                               page.read().decode())[1])


class Quick(Case):
    def share_used_by(self, servers, *command):
        before = bytes_in_use(servers)
        done = self.call(*command, *PEAK)
        self.assertEqual(done.returncode, 2, done.text)
        self.assertIn("quota-percent", done.text)
        return (bytes_in_use(servers) - before) / (QUOTA - before)

    def test_all_runs_of_a_command_share_a_tenth_of_the_free_quota(self):
        with Servers(f"etcd?quota-backend-bytes={QUOTA}") as servers:
            for command in (("run", "small.yaml", "--duration=5m"),
                            ("table", "--scenarios=small.yaml", "--duration=5m", "--repeats=3"),
                            ("gate", "small.yaml", "--block=5m", "--candidate=hold=1us")):
                with self.subTest(command[0]):
                    self.assertLess(self.share_used_by(servers, *command, "--on", servers.url), 0.1)
            url = with_query(servers.url, "quota-percent=20")
            share = self.share_used_by(servers, "run", "small.yaml", "--duration=5m", "--on", url)
            self.assertTrue(0.1 < share < 0.2, share)

    def test_local_servers_avoid_a_temporary_directory_in_memory(self):
        with tempfile.TemporaryDirectory(dir="/dev/shm") as memory:
            self.addCleanup(self.call, "down")
            done = self.call("up", "etcd", env={"TMPDIR": memory})
            self.assertIn("log /var/tmp/lockmark-local-etcd-", done.text)

    def test_a_server_in_memory_is_not_marked_as_synced(self):
        no_disk = ("unshare", "-rm", "sh", "-c", 'mount -t tmpfs none /var/tmp && exec "$@"', "sh")
        done = self.call("table", "--on=local:etcd", "--scenarios=small.yaml", "--repeats=1",
                         "--out=out", launcher=no_disk, env={"TMPDIR": "/var/tmp"})
        self.assertNotIn("synced to disk", done.text)
        self.assertEqual(self.runs("out")[0]["provenance"]["server"]["server.durability"],
                         "none (in memory)")


if __name__ == "__main__":
    main()
