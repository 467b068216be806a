"""The load outlasts the measured attempts, and a grant is checked however late it is."""
import json
import shutil
import sys
import tempfile
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

HERE = Path(__file__).resolve().parent
sys.path.insert(0, str(HERE.parent / "support"))
from support import ROOT, Case, Servers, main  # noqa: E402

CLIENT = ["--client", "late_lock.py"]
ON_AGENTS = [ROOT / "tests/agents/isolated_agents", "2"]
# If the load stopped, every waiter would get its turn. While it continues, `wait` has room for
# fewer than two holds per client, so a sixth of them time out even if the key is passed at random.
UNFAIR = """
load: {instances: 2, clients: 48}
keys: one
hold: 20ms
wait: 3500ms
retry: jittered(100ms, 200ms)
stop: {duration: 300ms}
"""
# The late call of late_lock.py returns about a second after the measurement.
BUSY = """
load: {instances: 1, clients: 4}
keys: one
hold: 40ms
wait: 200ms
command_timeout: 100ms
stop: {duration: 800ms}
"""
EACH_CALL = ["--set", "max_retries=1000"]
OPEN = ["--rate", "30/s"]


class RedisCase(Case):
    @classmethod
    def setUpClass(cls):
        cls.redis = cls.enterClassContext(Servers("redis"))

    def runs(self, job, cases, launcher=()):
        """Yields the exit status and the run.json of each list of arguments."""
        shutil.copy(HERE / "late_lock.py", self.path)
        (self.path / "job.yaml").write_text(job + "warmup: 0s\nfloor: 0s\nprobe: false\n")

        def run(arguments):
            return self.call("run", "job.yaml", "--on", self.redis.url, "--format", "json",
                             "--out", tempfile.mkdtemp(dir=self.path), *arguments,
                             launcher=launcher)

        with ThreadPoolExecutor(3) as pool:
            for arguments, done in zip(cases, pool.map(run, cases), strict=True):
                self.assertTrue(done.stdout, done.stderr)
                yield arguments, done.returncode, json.loads(done.stdout)

    def assert_waiters_starve(self, cases, launcher=()):
        for arguments, _, run in self.runs(UNFAIR, cases, launcher):
            self.assertGreaterEqual(run["counts"]["refused_deadline"], 3, arguments)

    def assert_not_held(self, cases, launcher=()):
        cases = [[*CLIENT, "--set", "options.late=nothing", *more] for more in cases]
        for arguments, status, run in self.runs(BUSY, cases, launcher):
            self.assertGreater(run["counts"]["doubt_deadline"], 0, arguments)
            self.assertGreater(run["safety"]["certain_violations"], 0, arguments)
            self.assertEqual(status, 1, arguments)


class Quick(RedisCase):
    def test_the_last_waiters_meet_the_full_load(self):
        self.assert_waiters_starve([["--lock", "redis/lua", "--set", "cooldown=false"],
                                    ["--lock", "redis/lua", "--set", "participants=2"], CLIENT])

    def test_a_late_grant_of_a_held_key_is_a_violation(self):
        self.assert_not_held([[], EACH_CALL, [*EACH_CALL, *OPEN, "--clients", "4"],
                              [*EACH_CALL, "--set", "participants=1", "--set", "load.think=5ms"]])

    def test_a_correct_lock_may_be_late(self):
        cases = [[*CLIENT, "--set", f"options.late={late}", "--lease", "1s", *mode]
                 for late in ("before", "after") for mode in ([], EACH_CALL)]
        for arguments, _, run in self.runs(BUSY, cases):
            self.assertGreater(run["counts"]["doubt_deadline"], 0, arguments)
            self.assertEqual(run["verdict"]["violations"], 0, arguments)


class Agents(RedisCase):
    def test_the_last_waiters_meet_the_full_load(self):
        self.assert_waiters_starve([["--lock", "redis/lua"]], ON_AGENTS)

    def test_a_late_grant_of_a_held_key_is_a_violation(self):
        self.assert_not_held([[*EACH_CALL, "--set", "load.instances=2"]], ON_AGENTS)


if __name__ == "__main__":
    main()
