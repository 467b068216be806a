"""Built-in locks wait and give up like the libraries that they reimplement.

Each test asserts an upper bound, which a slow machine cannot exceed.
"""
import sys
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1] / "support"))
from support import ROOT, Case, main


class Quick(Case):
    def overload(self, lock, *options):
        done = self.call("run", ROOT / "results/compare/overload/job.yaml", "--lock", lock,
                         "--on", "local:" + lock.split("/")[0], "--set", "warmup=0s",
                         "--duration", "2s", "--out", "out", *options)
        # These locks can stop granting under overload, as their libraries do.
        [run] = self.runs("out")
        self.assertTrue(run["run"]["complete"], done.text)
        self.assertNotEqual(run["conclusion"]["grade"], "fail", done.text)
        return run

    def test_an_etcd_waiter_gives_up_if_its_last_read_is_late(self):
        # A stall can still delay the grant of a free key, which takes only one request.
        run = self.overload("etcd/mutex", "--set", "load.instances=8", "--set", "load.clients=4")
        self.assertGreater(run["counts"]["refused_deadline"], 0)
        self.assertLessEqual(run["late_grants"]["count"], 1 + len(run["marks"]))

    def test_etcd_watches_are_created_one_at_a_time(self):
        # Each of 32 clients could start a watch per attempt, but an attempt lasts only 7 round
        # trips. The server counts two messages per watch.
        run = self.overload("etcd/mutex", "--set", "rtt=50ms", "--wait", "300ms")
        commands = run["cost_per_acquire"]["server"]
        watches, attempts = commands["cmd.Watch"] / 2, commands["cmd.Txn"]
        self.assertLess(watches, attempts / 2)

    def test_a_fair_waiter_waits_until_it_has_left_the_queue(self):
        # A failed attempt takes two round trips: one to join the queue, and one to leave it.
        run = self.overload("redis/redisson_fair", "--set", "rtt=50ms", "--wait", "20ms")
        most_per_client = 1 + run["run"]["window_s"] / 0.1
        self.assertGreater(run["counts"]["refused_deadline"], 0)
        self.assertLessEqual(run["counts"]["refused_deadline"], 32 * most_per_client)


if __name__ == "__main__":
    main()
