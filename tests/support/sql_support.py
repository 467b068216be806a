"""Assertions for the tests of SQL proxies and replication groups."""
from support import Case

SPLIT = "do not share their locks"


class SqlCase(Case):
    def run_lock(self, url, lock, *arguments):
        """Returns the process and its run.json documents."""
        return self.run_unstalled(
            "small.yaml", "--on", url, "--lock", lock, "--duration", "100ms",
            "--set", "stop.samples=40", "--set", "stop.at_most=60s", *arguments)

    def assert_refused(self, url, lock, reason):
        done, runs = self.run_lock(url, lock)
        self.assertEqual((done.returncode, runs), (2, []), done.text)
        self.assertIn(reason, done.text)

    def assert_holds(self, url, lock, *arguments):
        """Returns the output and the run.json document. A noisy machine may make it INVALID."""
        done, runs = self.run_lock(url, lock, *arguments)
        self.assert_passed_or_noisy(done)
        [run] = runs
        self.assertTrue(run["verdict"]["held"], done.text)
        self.assertEqual(run["cluster"], {"unproven": None, "events": []})
        self.assertNotIn("clean-up is incomplete", done.text)
        return done.text, run

    def assert_healthy(self, url, lock):
        done = self.call("doctor", url, "--lock", lock)
        self.assertEqual(done.returncode, 0, done.text)
        return done.text
