"""Runs the built-in locks on healthy servers, under the conditions of conditions.py.

    python3 tests/matrix/matrix_test.py build/release/bin/lockmark Sample

MATRIX_SEED chooses other cases. MATRIX_ONLY keeps those whose label matches a regular expression.
"""
import json
import os
import random
import re
import subprocess
import sys
import tempfile
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))
import conditions
import support

SEED = int(os.environ.get("MATRIX_SEED", "1"))
RUNS_AT_ONCE = 3  # they mostly wait
ENDINGS = ("granted", "refused_busy", "refused_deadline", "refused_conflict")
FAILURES = ("unavailable", "doubt_deadline", "doubt_lost", "release_not_owner", "release_doubt",
            "release_unavailable", "renewals_lost", "broken_promises")


def lacks_grants(job, run, timeline):
    half = run["run"]["window_s"] / 2
    late_rows = [row for row in timeline if row["at_s"] + row["length_s"] > half]
    return not any(row["granted"] for row in late_rows) and not conditions.may_starve(job)


def misleading_parts_of(run):
    """Yields the labels and times that the run's own counts contradict."""
    counts, response = run["counts"], run["quantiles"]["response"]
    refusals = counts["refused_busy"] + counts["refused_conflict"]
    for entry in response["quantiles"]:
        is_censored = isinstance(entry["value_ns"], str)
        if entry.get("refused") and not refusals:
            yield f"a percentile reads refused, but no attempt was: {entry}"
        if is_censored and not entry.get("refused") and (
                counts["refused_busy"] == response["not_granted"]):
            yield f"a percentile reads timed out, but no attempt did: {entry}"
    # A release waits for no lock, so a slow one shows that the server did stall, as for a log sync.
    has_stalled = 2 * (run["durations"]["release"]["max_ns"] or 0) > run["longest_gap"]["length_ns"]
    advice = (run["verdict"]["bottleneck"] or {}).get("message", {})
    if advice.get("id") == "bottleneck_stall" and not has_stalled:
        yield f"the server is blamed: {run['verdict']['bottleneck']}"


def problems_of(job, run, timeline):
    """Yields whatever a correct lock on a healthy server must not show."""
    counts, verdict = run["counts"], run["verdict"]
    if run["run"]["status"] != "complete":
        yield f"incomplete: {run['run']['why']}"
    yield from (f"{name}: {counts[name]}" for name in FAILURES if counts[name])
    if verdict["errors"]["total"] or verdict["errors"]["texts"]:
        yield f"errors: {verdict['errors']['texts']}"
    if verdict["violations"]:
        yield f"violations: {verdict['violations']}"
    if verdict["stuck"] or verdict["progress"]["keys"]:
        yield f"stuck or leaked keys: {verdict['progress']}"
    if lacks_grants(job, run, timeline):
        yield f"no grant in the second half, {counts['granted']} in all"
    yield from misleading_parts_of(run)
    if writes := run["writes"]:
        if writes["counts"]["committed"] != counts["granted"]:
            yield f"writes: {writes['counts']} of {counts['granted']} grants"
        if writes["stored_updates"] != writes["acknowledged_updates"]:
            yield f"the rows have {writes['stored_updates']} of {writes['acknowledged_updates']} updates"
    tries_once = job["wait"] == conditions.LOADS["no_wait"][1] or "max_retries" in job
    if counts["refused_busy"] and not (tries_once or job.get("options") or run["deadlocks"]):
        yield f"refused before the timeout: {counts['refused_busy']}"
    if job.get("renew") and counts["granted"] > 1 and not counts["renewals"]:
        yield "no renewal"
    ended = sum(counts[name] for name in ENDINGS + FAILURES[:3])
    if counts["attempts"] != ended + counts["in_flight_at_end"] or counts["tries"] < ended:
        yield f"attempts do not add up: {counts}"
    if sum(row["granted"] for row in timeline) != counts["granted"]:
        yield "the timeline has another number of grants"
    if "rate" in job["load"]:
        rate = int(job["load"]["rate"].removesuffix("/s"))
        due = rate * run["run"]["window_s"]
        if abs(due - counts["attempts"] - counts["dropped"]) > job["load"]["instances"]:
            yield f"{due:.0f} arrivals were due: {counts}"


class Matrix(support.Case):
    def setUp(self):
        super().setUp()
        self.databases = []  # for the rows that other servers guard

    def start_servers(self, topology):
        if topology == conditions.MYSQL:
            subprocess.run([support.ROOT / "deploy/conda-mysql"], check=True, capture_output=True)
        return support.Servers(topology)

    def play_once(self, job, url):
        """Returns run.json and the rows of the timeline."""
        out = Path(tempfile.mkdtemp(dir=self.path))
        (out / "job.yaml").write_text(json.dumps(job | {"seed": SEED}))
        done = self.call("run", out / "job.yaml", "--on", url, "--out", out / "runs")
        self.assertNotEqual(done.returncode, 2, done.text)
        [run] = self.runs(out)
        [timeline] = out.glob("**/timeline.jsonl")
        return run, [json.loads(line) for line in timeline.read_text().splitlines()]

    def play(self, job, servers):
        """Returns the run and its problems.

        The run is repeated if lockmark saw the machine stall. An overloaded queue grants rarely,
        because its first waiter is about to give up, so a run that only lacks grants is extended.
        """
        url = servers.url
        if re.match(r"redis\+(sentinel|cluster)", url):  # lists every server for the rtt proxy
            hosts = [f"127.0.0.1:{port}" for port in servers.ports.values()]
            url = support.with_query(url, "nat=" + ",".join(f"{h}>{h}" for h in hosts))
        if "resource" in job and not url.startswith(("mysql", "postgres")):
            database = random.Random(json.dumps(job)).choice(self.databases)
            job = job | {"resource": job["resource"] | {"target": database.url}}
        for _ in range(3):
            run, rows = self.play_once(job, url)
            problems = list(problems_of(job, run, rows))
            if len(problems) == 1 and lacks_grants(job, run, rows):
                longer = {"duration": f"{round(5 * run['run']['window_s'])}s"}
                job = conditions.with_deadlines_apart(job) | {"stop": longer}
                if stages := job["load"].get("stages"):
                    job["load"] = job["load"] | {"stages": [stages[0], stages[1] | longer]}
            elif not problems or not run["marks"]:
                break
        return run, problems

    def check(self, topology, jobs):
        """Plays a dict of jobs on one set of servers, and returns a dict of their runs."""
        runs = {}
        with self.start_servers(topology) as servers, ThreadPoolExecutor(RUNS_AT_ONCE) as pool:
            results = {name: pool.submit(self.play, job, servers) for name, job in jobs.items()}
            for name, job in jobs.items():
                with self.subTest(name, seed=SEED):
                    runs[name], problems = results[name].result()
                    print(name, f"{runs[name]['tps']:.1f}/s", *problems, flush=True)
                    self.assertFalse(problems, f"on local:{topology}, the job {json.dumps(job)}")
            with self.subTest("leftovers", topology=topology):
                support.wait_for(lambda: "which may lag" not in self.call("clean", servers.url).text,
                                 "the replicas")
                self.assertIn("Nothing to remove", self.call("clean", servers.url).text)
        return runs

    def check_cases(self, choose, change=lambda job: job):
        locks = json.loads(self.call("list", "--format", "json").stdout)
        jobs = {}
        for backend in conditions.CONNECTIONS:
            cases = [case for lock in locks if lock["lock"].startswith(backend + "/")
                     for case in conditions.cases_of(lock)]
            for case in choose(cases, random.Random(SEED)):
                name = conditions.label(case)
                if re.search(os.environ.get("MATRIX_ONLY", ""), name):
                    jobs.setdefault(case["topology"], {})[name] = change(conditions.job_of(case))
        self.assertTrue(jobs, "MATRIX_ONLY matches no case")
        self.databases = [self.enterContext(support.Servers(name)) for name in ("mysql", "postgres")]
        for topology, its_jobs in jobs.items():
            self.check(topology, its_jobs)
        for database in self.databases:
            self.assertIn("Nothing to remove", self.call("clean", database.url).text)

    def check_long_queues(self, choose):
        """Time in the queue for a connection must become neither an error nor a leaked key."""
        jobs = {}
        for lock in json.loads(self.call("list", "--format", "json").stdout):
            case = next(conditions.cases_of(lock), None)
            backend = lock["lock"].split("/")[0]
            # A lock that belongs to a connection keeps it, so its release does not queue.
            if case and case["write"] == "none" and len(conditions.CONNECTIONS[backend]) > 1 and (
                    "session-bound" not in lock["features"]):
                jobs.setdefault(case["topology"], []).append(conditions.job_of(case))
        with ThreadPoolExecutor(32) as pool:
            results = []
            for topology, its_jobs in choose(jobs).items():
                url = self.enterContext(support.Servers(topology)).url
                for change in (conditions.with_long_queue, conditions.with_crowded_pool):
                    results += [(job, pool.submit(self.play_once, job, url))
                                for job in map(change, its_jobs)]
            for job, result in results:
                with self.subTest(json.dumps(job)):
                    run, _ = result.result()
                    self.assertEqual(run["run"]["status"], "complete", run["run"])
                    self.assertEqual(run["verdict"]["errors"]["texts"], [])
                    self.assertEqual([name for name in FAILURES if run["counts"][name]], [])
                    self.assertEqual(run["verdict"]["progress"]["keys"], [])
                    if run["run"]["topology"] != "redis-independent":  # it has a pool per server
                        self.assertGreater(run["durations"]["pool_wait"]["max_ns"],
                                           0.55 * run["run"]["wait_ns"])


class Sample(Matrix):
    def test_sample(self):
        self.check_cases(conditions.sample)


class AllPairs(Matrix):
    def test_all_pairs(self):
        self.check_cases(conditions.all_pairs)

    def test_every_topology_far_away(self):
        self.check_cases(conditions.each_topology, conditions.far_away)

    def test_long_queues(self):
        self.check_long_queues(lambda jobs: jobs)


class Overload(Matrix):
    """32 clients on one key, most of which time out."""

    @staticmethod
    def job(lock, rtt="10ms", clients=32, wait="200ms"):
        return {"lock": lock, "load": {"instances": 1, "clients": clients}, "keys": "one",
                "hold": "20ms", "wait": wait, "rtt": rtt, "warmup": "1s", "floor": "0s",
                "command_timeout": "10s", "stop": {"duration": "3s"}}

    def test_clients_that_give_up_do_not_stop_a_mysql_lock(self):
        locks = ("mysql/for_update", "mysql/get_lock")
        jobs = {f"{lock},10ms": self.job(lock) for lock in locks}
        jobs |= {f"{lock},1ms": self.job(lock, "1ms", 100, "100ms") for lock in locks}
        for topology in ("mysql", conditions.MYSQL):
            runs = self.check(topology, jobs).values()
            # The server ends the waits. Its counters cover all the runs that overlap.
            kills = max(run["cost_per_acquire"]["server"]["cmd.kill"] for run in runs)
            timeouts = sum(run["counts"]["refused_deadline"] for run in runs)
            self.assertLess(kills, timeouts / 2, topology)

    def test_a_timeout_does_not_cut_a_sequence(self):
        for backend, locks in (("redis", ("setnx_expire", "getset", "redisson_multi")),
                               ("mysql", ("unique_key_reentrant",))):
            self.check(backend, {f"{lock},{rtt}": self.job(f"{backend}/{lock}", rtt)
                                 for lock in locks for rtt in ("1ms", "10ms")})

    def test_a_release_outlasts_a_long_queue_for_the_pool(self):
        self.check_long_queues(lambda jobs: {
            name: random.Random(SEED).sample(jobs[name], 2) for name in ("redis", "mysql")})

    def test_several_redis_servers_far_away(self):
        for lock, topology in (("redis/redisson", "redis-cluster"),
                               ("redis/redisson_red", "redis-independent")):
            self.check(topology, {lock: conditions.far_away(self.job(lock, clients=2))})

    def test_clients_that_run_in_step_have_no_outage(self):
        locks = ("lua", "redisson_fair", "redisson_multi")
        self.check("redis", {lock: conditions.in_step(self.job(f"redis/{lock}")) for lock in locks})

    def test_etcd_lock_service_times_out_while_it_holds_another_key(self):
        job = self.job("etcd/lock_service", "1ms") | {"keys": "uniform(6)", "keys_per_attempt": 2}
        self.check("etcd", {"two keys": job})

    def test_the_server_is_not_blamed_if_no_attempt_has_time_for_all_its_requests(self):
        job = self.job("redis/redisson_multi", "40ms", 4, "1ms")
        with support.Servers("redis") as servers:
            run, problems = self.play(job | {"stop": {"duration": "6s"}}, servers)
        self.assertEqual(problems, [])
        self.assertEqual(run["verdict"]["bottleneck"]["message"]["id"], "bottleneck_no_grant")


if __name__ == "__main__":
    support.main()
