"""lockmark and a plain SQL client agree on whether updates are lost, and on which errors occur.

The plain client (plain_client.py) finds what can happen. lockmark's clients race, so its run is
repeated with longer durations until it has shown all of that. Anything else fails at once.
PLAIN_CLIENT_SEED draws another sample for Quick.
"""
import importlib.util
import itertools
import os
import random
import re
import shlex
import sys
import tempfile
import time
from collections import defaultdict
from dataclasses import dataclass
from pathlib import Path

# Debian installs the SQL libraries only for the system's Python.
SYSTEM_PYTHON = "/usr/bin/python3"
if sys.executable != SYSTEM_PYTHON and not all(map(importlib.util.find_spec,
                                                   ("psycopg2", "pymysql"))):
    os.execv(SYSTEM_PYTHON, [SYSTEM_PYTHON, "-B", *sys.argv])

sys.path.append(str(Path(__file__).resolve().parents[1] / "support"))
import plain_client  # noqa: E402
import sql_configurations  # noqa: E402
from plain_client import Outcome  # noqa: E402
from sql_configurations import Configuration  # noqa: E402
from support import Case, Servers, main  # noqa: E402

# The timeouts are long, so that a busy machine causes no errors.
JOB = """\
load: {instances: 2, clients: 2, think: 1ms}
keys: one
hold: uniform(0ms, 4ms)
wait: 60s
command_timeout: 60s
give_up_after: 60s
retry: jittered(100us, 1ms)
probe: false
warmup: 0s
floor: 0s
stop: {samples: 40, at_most: 60s}
"""
DURATIONS = ("200ms", "500ms", "1s", "2s", "4s", "8s", "16s")
GALERA_CONFLICT = "1213"
ROW_LOCKS = ("for_update", "optimistic_version", "atomic_update", "no_lock")
WRITE_MODES = ("locked", "early_release", "fenced")


@dataclass(frozen=True)
class Strategy:
    name: str  # of a SQL lock or a resource.write mode, and of a function in plain_client.py
    lease_expires: bool = False
    isolation: str = ""  # the job's own level

    def needs_lag(self, server):
        """Whether only a stale read can lose an update, which is rare on an idle cluster."""
        return server.has_several_writers and self.name == "locked" and not self.lease_expires

    def arguments(self, server, redis):
        if self.name not in WRITE_MODES:
            backend = "mysql" if server.url.startswith("mysql") else "postgres"
            on, lock = server.url, f"{backend}/{self.name}"
            keys = {"resource.write": "locked", "options.isolation": self.isolation}
        else:
            on, lock = redis.url, "redis/redisson_fenced" if self.name == "fenced" else "redis/lua"
            keys = {"resource.write": self.name, "resource.target": server.url,
                    "resource.isolation": self.isolation}
        if self.lease_expires:
            keys |= {"lease": "2ms", "hold": "uniform(0ms, 12ms)"}
        if self.needs_lag(server):
            # A stale read loses an update only if the node catches up before the write.
            keys |= {"hold": "15ms", "stop.samples": 80}
        settings = [("--set", f"{key}={value}") for key, value in keys.items() if value]
        return ["--on", on, "--lock", lock, *itertools.chain(*settings)]


def strategies(configuration):
    yield from map(Strategy, ROW_LOCKS + WRITE_MODES)
    yield from (Strategy(name, lease_expires=True) for name in ("locked", "fenced"))
    if configuration.topology.startswith("mysql"):
        yield Strategy("optimistic_update_time")
    if configuration.scope != "server":
        yield from (Strategy(name, isolation="read_committed")
                    for name in ("for_update", "early_release"))
    if configuration.isolation == "read committed":
        yield Strategy("for_update", isolation="repeatable_read")
        yield Strategy("early_release", isolation="serializable")


def matrix():
    return [(configuration, strategy) for configuration in sql_configurations.configurations()
            for strategy in strategies(configuration)]


def outcome_of(run):
    writes = run["writes"]
    codes = {re.search(r"error (\w+):", each["text"])[1] for each in writes["conflicts"]}
    return Outcome(writes["lost_updates"] > 0, codes)


class Comparison(Case):
    def compare_all(self, cases):
        """Returns lockmark's outcome for each case in which both sides agree."""
        agreed = {}
        (self.path / "job.yaml").write_text(JOB)
        self.redis = self.enterContext(Servers("redis"))
        plan = defaultdict(lambda: defaultdict(list))
        for configuration, strategy in cases:
            plan[configuration.topology][configuration].append(strategy)
        for topology, configurations in plan.items():
            with sql_configurations.start(topology) as server:
                for configuration, chosen in configurations.items():
                    server.configure(configuration)
                    for strategy in chosen:
                        with self.subTest(f"{configuration}: {strategy}"):
                            agreed[configuration, strategy] = self.compare(server, strategy)
        return agreed

    def compare(self, server, strategy):
        possible = plain_client.predict(server, getattr(plain_client, strategy.name),
                                        strategy.isolation, strategy.lease_expires)
        required = possible
        if server.has_several_writers:
            # Neither side controls the race between a statement and Galera's replication. Errors
            # are therefore compared in one direction, and a certification conflict is allowed.
            required = Outcome(possible.loses_updates)
            possible.errors.add(GALERA_CONFLICT)
        seen = Outcome()
        for duration in DURATIONS:
            done, run = self.run_job(server, strategy, duration)
            seen.add(outcome_of(run))
            report = (f"\nplain client: {possible}\nlockmark:     {seen}\n"
                      f"{shlex.join(done.args)}\n{done.stdout}")
            self.assertEqual(run["verdict"]["errors"]["total"], 0, report)
            self.assertTrue(possible.includes(seen), report)
            if seen.includes(required) and run["writes"]["acknowledged_updates"] > 0:
                break
        else:
            self.fail(report)
        return seen

    def run_job(self, server, strategy, duration):
        out = tempfile.mkdtemp(dir=self.path)
        process = self.start("run", "job.yaml", *strategy.arguments(server, self.redis),
                             "--set", f"stop.duration={duration}", "--quiet", "--out", out)
        # The sleeps set the rhythm in which one node falls behind and catches up.
        while strategy.needs_lag(server) and process.poll() is None:
            with server.lagging():
                time.sleep(0.01)
            time.sleep(0.002)
        done = self.finish(process)
        runs = self.runs(out)
        self.assertEqual(len(runs), 1, f"{shlex.join(done.args)}\n{done.text}")
        return done, runs[0]


class Quick(Comparison):
    def test_settings_that_prevent_lost_updates_and_a_sample(self):
        galera = {"topology": "mysql-galera", "isolation": "repeatable read",
                  "several_writers": True}
        # These show that the settings take effect. Otherwise, both sides could agree by accident.
        known = {
            (Configuration("postgres", "serializable"), Strategy("early_release")):
                Outcome(False, {"40001"}),
            (Configuration("mysql", "repeatable read", snapshot_isolation=True),
             Strategy("early_release")): Outcome(False, {"1020"}),
            (Configuration(**galera, sync_wait=1), Strategy("locked")): Outcome(False),
            (Configuration(**galera, sync_wait=0), Strategy("locked")): Outcome(True)}
        topologies = ("postgres", "postgres-pgbouncer", "mysql", "mysql-galera")
        others = [case for case in matrix() if case[0].topology in topologies and case not in known]
        draw = random.Random(int(os.environ.get("PLAIN_CLIENT_SEED", "1")))
        agreed = self.compare_all([*known, *draw.sample(others, 10)])
        for case, outcome in known.items():
            self.assertTrue(case in agreed, case)
            agreed[case].errors.discard(GALERA_CONFLICT)
            self.assertEqual(agreed[case], outcome, case)


class Extended(Comparison):
    def test_every_strategy_with_every_configuration(self):
        self.compare_all(matrix())


if __name__ == "__main__":
    main()
