"""Jobs that write, on real databases: who loses updates, and what the commands say about it."""
import csv
import json
import os
import sys
from pathlib import Path
from unittest import mock
from urllib.parse import urlsplit

HERE = Path(__file__).resolve().parent
sys.path.insert(0, str(HERE.parent / "support"))
from administration import free_port, output_of, sql  # noqa: E402
from support import ROOT, Case, Servers, main, wait_for  # noqa: E402


def settings(*assignments):
    return [word for assignment in assignments for word in ("--set", assignment)]


BRIEF = settings("warmup=0s", "floor=0s", "wait=20s", "command_timeout=20s", "give_up_after=60s",
                 "stop.duration=0s", "stop.samples=200", "stop.at_most=100s", "retry=jittered(100us, 2ms)")


class Writes(Case):
    def run_stock(self, url, *options):
        done, runs = self.run_unstalled("stock", "--on", url, *BRIEF, *options)
        self.assertTrue(runs, done.text)
        return done, runs[0]

    def check_table(self, database):
        done = self.call("table", "--scenarios", "stock", "--repeats", 1, "--out", database, *BRIEF,
                         *settings(f"resource.target=local:{database}"))
        self.assert_passed_or_noisy(done)
        rows = list(csv.DictReader((self.path / database / "table.csv").read_text().splitlines()))
        self.assertEqual(len(rows), 8)
        controls = {database.split("@")[0] + "/no_lock", "redis/lua [early_release]"}
        self.assertEqual({row["name"] for row in rows if row["lost_updates"] != "0"}, controls)
        self.assertEqual({row["name"] for row in rows if row["control"] == "true"}, controls)
        for run in self.runs(database):
            self.assertEqual(run["writes"]["stored_updates"], run["writes"]["acknowledged_updates"])
            self.assertEqual(run["verdict"]["violations"], 0)
            self.assertGreater(run["verdict"]["exposure"]["chances"], 0)


class Quick(Writes):
    @classmethod
    def setUpClass(cls):
        cls.redis, cls.mysql, cls.postgres = (cls.enterClassContext(Servers(name)) for name in ("redis", "mysql", "postgres"))

    def test_only_the_controls_lose_updates(self):
        self.check_table("mysql")
        self.check_table("postgres")

    def test_a_finite_stock_sells_out_exactly(self):
        for name, servers in (("mysql", self.mysql), ("postgres", self.postgres)):
            for lock in ("for_update", "optimistic_version", "atomic_update"):
                with self.subTest(f"{name}/{lock}"):
                    _, run = self.run_stock(servers.url, "--lock", f"{name}/{lock}", *settings("resource.stock=20"))
                    self.assertEqual((run["writes"]["stored_updates"], run["writes"]["oversold"]), (20, 0))
                    self.assertEqual(run["success_rate"], 1)

    def test_an_early_release_oversells_and_no_file_has_the_password(self):
        done, run = self.run_stock(self.redis.url, *settings(
            "resource.write=early_release", "resource.stock=100", "stop.samples=1000", "participants=2",
            f"resource.target={self.postgres.url}"))
        self.assertEqual(done.returncode, 1, done.text)
        self.assertIn(f"oversold by {run['writes']['acknowledged_updates'] - 100} ", done.text)
        saved = [file.read_text() for file in self.path.rglob("*") if file.is_file()]
        self.assertFalse([text for text in (done.text, *saved) if urlsplit(self.postgres.url).password in text])

    def test_mistakes_are_reported_before_any_load(self):
        [server] = self.mysql.ports
        sql(self.mysql, server, "CREATE USER reader@'127.0.0.1'; GRANT SELECT, CREATE, INSERT, DROP ON lockmark.* TO reader@'127.0.0.1'")
        for servers, assignments, expected in (
                (self.redis, [], "resource.target: is required"),
                (self.redis, [f"resource.target={self.redis.url}"], "cannot store rows"),
                (self.redis, [f"resource.target=postgres://me@127.0.0.1:{free_port()}/db"], "resource.target: "),
                (self.redis, [f"resource.target=mysql://reader@127.0.0.1:{self.mysql.port}/lockmark"], "UPDATE"),
                (self.postgres, ["resource.write=fenced"], "needs fencing tokens"),
                (self.postgres, ["lock=postgres/advisory_shared"], "one holder at a time"),
                (self.mysql, ["resource.write=early_release"], "outside the row's transaction"),
                (self.mysql, ["resource.write=none", "lock=mysql/atomic_update"], "needs a job that writes"),
                (self.mysql, ["keys=unique"], "a row for each key")):
            with self.subTest(expected):
                done = self.call("run", "stock", "--on", servers.url, *settings(*assignments))
                self.assertEqual(done.returncode, 2, done.text)
                self.assertIn(expected, done.text)
        self.assertEqual(self.runs("."), [])

    def test_operations_and_deadlocks_are_exported(self):
        self.call("run", "mixed", "--on", self.redis.url, "--duration", "500ms", "--out", "out")
        [run] = self.runs("out")
        [row] = csv.DictReader(self.call("report", "out", "--format", "csv").stdout.splitlines())
        self.assertEqual(int(row["operation.checkout.samples"]), run["operations"][1]["samples"])
        self.assertEqual(row["deadlocks"], "0")


class Extended(Writes):
    def test_mysql_itself(self):
        output_of(ROOT / "deploy/conda-mysql")
        self.check_table("mysql@9.6")

    def test_a_fence_rejects_the_write_of_a_paused_holder(self):
        for mode in ("locked", "fenced"):
            _, [run] = self.run_unstalled("faults/holder_paused", "--on", "local:redis", "--lock", "redis/redisson_fenced",
                                          *settings(f"resource.write={mode}"))
            self.assertEqual(run["writes"]["lost_updates"] > 0, mode == "locked")
            self.assertEqual(run["writes"]["counts"]["rejected"] > 0, mode == "fenced")

    def test_clean_keeps_the_rows_of_a_run_until_it_is_killed(self):
        for name in ("mysql", "postgres"):
            with self.subTest(name), Servers(name) as database:
                target = settings(f"resource.target={database.url}")
                self.assertIn("created the rows", self.call("doctor", "memory:", "--job", "stock", *target).text)
                run = self.start("run", "stock", "--on", "memory:", "--duration", "5m", "--out", name, *target)
                wait_for(lambda name=name: self.runs(name), "the load")
                self.assertIn("Kept", self.call("clean", database.url, "--yes").text)
                run.kill()
                wait_for(lambda url=database.url: "Removed" in self.call("clean", url, "--yes").text, "the removal")

    def test_a_slow_disk_limits_a_row_lock_only_if_it_writes(self):
        self.path.chmod(0o755)  # servers may run as another user
        flag, library = self.path / "slow", self.path / "slow_sync.so"
        output_of("cc", "-shared", "-fPIC", f'-DSLOW_SYNC_FLAG="{flag}"', "-o", library, HERE / "slow_sync.c")
        with mock.patch.dict(os.environ, LD_PRELOAD=str(library)):
            servers = Servers("mysql-replicated")
        with servers:
            flag.touch()
            question = ["capacity", "hot_lock", "--on", servers.url, "--lock", "mysql/for_update", "--hold", "1ms",
                        "--want", "80/s", "--slo", "p99<500ms", "--budget", "40s", "--format", "json"]
            answer = json.loads(self.call(*question, *settings("resource.write=locked")).stdout)["answer"]
            self.assertEqual(answer["verdict"], "NO", answer)
            self.assertIn("includes a write", answer["reason"])
            self.assertIn("Nothing was written", self.call(*question).text)


class Interop(Writes):
    def test_redisson_loses_nothing(self):
        output_of(ROOT / "deploy/conda-mysql")
        for database in ("mysql", "mysql@9.6", "postgres"):
            with self.subTest(database):
                _, run = self.run_stock("local:redis", "--client", "redisson", *settings(f"resource.target=local:{database}"))
                self.assertEqual(run["writes"]["lost_updates"], 0)
                self.assertGreaterEqual(run["writes"]["stored_updates"], 200)


if __name__ == "__main__":
    main()
