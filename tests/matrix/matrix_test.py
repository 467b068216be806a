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

import conditions

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "environments"))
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
    if job.get("renew") and counts["granted"] > 1 and not counts["renewals"]:
        yield "no renewal"
    ended = sum(counts[name] for name in ENDINGS + FAILURES[:3])
    if counts["attempts"] != ended + counts["in_flight_at_end"] or counts["tries"] < ended:
        yield f"attempts do not add up: {counts}"
    if sum(row["granted"] for row in timeline) != counts["granted"]:
        yield "the timeline has another number of grants"
    if "rate" in job["load"]:
        due = int(job["load"]["rate"].removesuffix("/s")) * run["run"]["window_s"]
        if abs(counts["attempts"] + counts["dropped"] - due) > job["load"]["instances"]:
            yield f"{due:.0f} arrivals were due: {counts}"


class Matrix(support.Case):
    def start_servers(self, topology):
        if topology == conditions.MYSQL:
            subprocess.run([support.ROOT / "deploy/conda-mysql"], check=True, capture_output=True)
        return support.Servers(topology)

    def play(self, job, servers):
        """Returns the run and its problems.

        The run is repeated if lockmark saw the machine stall. An overloaded queue grants rarely,
        because its first waiter is about to give up, so a run that only lacks grants is extended.
        """
        url = servers.url
        if re.match(r"redis\+(sentinel|cluster)", url):  # lists every server for the rtt proxy
            hosts = [f"127.0.0.1:{port}" for port in servers.ports.values()]
            url = support.with_query(url, "nat=" + ",".join(f"{h}>{h}" for h in hosts))
        for _ in range(3):
            out = Path(tempfile.mkdtemp(dir=self.path))
            (out / "job.yaml").write_text(json.dumps(job | {"seed": SEED}))
            done = self.call("run", out / "job.yaml", "--on", url, "--out", out / "runs")
            if done.returncode == 2:
                return None, [done.text]
            [run] = self.runs(out)
            [timeline] = out.glob("**/timeline.jsonl")
            rows = [json.loads(line) for line in timeline.read_text().splitlines()]
            problems = list(problems_of(job, run, rows))
            if len(problems) == 1 and lacks_grants(job, run, rows):
                job = job | {"stop": {"duration": f"{round(5 * run['run']['window_s'])}s"}}
            elif not problems or not run["marks"]:
                break
        return run, problems

    def check(self, topology, jobs):
        """Plays a dict of jobs on one set of servers, and returns their runs under the same keys."""
        runs = {}
        with self.start_servers(topology) as servers, ThreadPoolExecutor(RUNS_AT_ONCE) as pool:
            results = pool.map(lambda job: self.play(job, servers), jobs.values())
            for (name, job), (run, problems) in zip(jobs.items(), results, strict=True):
                runs[name] = run
                print(name, run and f"{run['tps']:.1f}/s", *problems, flush=True)
                with self.subTest(name, seed=SEED):
                    self.assertFalse(problems, f"on local:{topology}, the job {json.dumps(job)}")
            with self.subTest("leftovers", topology=topology):
                self.assertIn("Nothing to remove", self.call("clean", servers.url).text)
        return runs

    def check_cases(self, choose):
        locks = json.loads(self.call("list", "--format", "json").stdout)
        jobs = {}
        for backend in conditions.CONNECTIONS:
            cases = [case for lock in locks if lock["lock"].startswith(backend + "/")
                     for case in conditions.cases_of(lock)]
            for case in choose(cases, random.Random(SEED)):
                name = conditions.label(case)
                if re.search(os.environ.get("MATRIX_ONLY", ""), name):
                    jobs.setdefault(case["topology"], {})[name] = conditions.job_of(case)
        self.assertTrue(jobs, "MATRIX_ONLY matches no case")
        for topology, its_jobs in jobs.items():
            self.check(topology, its_jobs)


class Sample(Matrix):
    def test_sample(self):
        self.check_cases(conditions.sample)


class AllPairs(Matrix):
    def test_all_pairs(self):
        self.check_cases(conditions.all_pairs)


class Overload(Matrix):
    """32 clients on one key, most of which time out."""

    @staticmethod
    def job(lock, rtt="10ms", clients=32, wait="200ms"):
        return {"lock": lock, "load": {"instances": 1, "clients": clients}, "keys": "one",
                "hold": "20ms", "wait": wait, "rtt": rtt, "warmup": "1s", "floor": "0s",
                "command_timeout": "10s", "stop": {"duration": "3s"}}

    def check_against_patient_clients(self, topology, lock):
        """Clients that give up must not slow the lock down. The three runs share the machine."""
        runs = self.check(topology, {
            "patient": self.job(lock, clients=4, wait="20s"),
            "10 ms": self.job(lock),
            "1 ms": self.job(lock, rtt="1ms", clients=100, wait="100ms")})
        for name in ("10 ms", "1 ms"):
            self.assertGreater(runs[name]["counts"]["refused_deadline"], 0, name)
            self.assertGreater(runs[name]["tps"], runs["patient"]["tps"] / 2, name)

    def test_mariadb_row_lock(self):
        self.check_against_patient_clients("mysql", "mysql/for_update")

    def test_mysql_row_lock(self):
        self.check_against_patient_clients(conditions.MYSQL, "mysql/for_update")

    def test_mysql_user_lock(self):
        self.check_against_patient_clients(conditions.MYSQL, "mysql/get_lock")

    def test_a_timeout_does_not_cut_a_sequence(self):
        for backend, locks in (("redis", ("setnx_expire", "getset", "redisson_multi")),
                               ("mysql", ("unique_key_reentrant",))):
            self.check(backend, {f"{lock},{rtt}": self.job(f"{backend}/{lock}", rtt)
                                 for lock in locks for rtt in ("1ms", "10ms")})

    def test_etcd_lock_service_times_out_while_it_holds_another_key(self):
        job = self.job("etcd/lock_service", "1ms") | {"keys": "uniform(6)", "keys_per_attempt": 2}
        self.check("etcd", {"two keys": job})


if __name__ == "__main__":
    support.main()
