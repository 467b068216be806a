"""Draws a command, its job and its world from a seed. Times are in seconds.

A model lock has a round-trip time, a service time for each request, the order in which it serves
waiters ("poll" if it has none), a quota of acquires per second, and perhaps a defect. A defect
strikes a share (`rate`) of the calls in its scope between its start and its end:

  refuse        an acquire is not granted, even if the key is free
  error         an acquire fails
  unavailable   an acquire reaches no server
  hang          calls get their replies only when the defect ends
  leak, stuck   a release is confirmed, but the key stays locked for its lease, or for good
  lose          the lock is gone at its release
  long_lease    every lease lasts longer than the client asked for, `by` this much
  two_holders   a held key is granted again
  no_reconnect  every call fails once the connection has been cut
"""
import copy
import random
from dataclasses import dataclass, field

LENGTH = 12
NEVER = 1e6
LOCK = "mysql/model"
OTHER_LOCK = "mysql/other_model"
TARGET = ["--on", "local:mysql"]
LIMITS = {"max": "max<200ms", "p90": "p90<100ms", "tps": "tps>30/s", "recovery": "recovery<1s",
          "success_rate": "success_rate>90%"}


@dataclass
class Case:
    command: str
    seed: int
    arguments: list
    job: dict
    locks: dict
    stalls: list = field(default_factory=list)
    limit: tuple = ()  # a metric and its bound
    host: dict = field(default_factory=dict)  # short stalls and CPU readings; see noisy_hosts.py
    records: bool = True
    database: dict = field(default_factory=dict)  # see writes.py

    def world(self):
        return {"seed": self.seed, "locks": self.locks, "stalls": self.stalls, "host": self.host,
                "database": self.database,
                "records": self.records and self.command not in ("gate", "capacity")}


def ms(seconds):
    return f"{round(seconds * 1000)}ms"


def draw_lock(draw):
    return {"rtt": draw.choice([0.0004, 0.0004, 0.002, 0.02]),
            "service": draw.choice([0.00002, 0.00002, 0.0005]),
            "order": draw.choice(["poll", "poll", "poll", "fifo", "fifo", "lifo", "random"]),
            "quota": 0, "defect": None}


def draw_defect(draw, kinds=("refuse", "refuse", "refuse", "error", "hang", "leak", "leak", "stuck",
                             "lose", "two_holders", "two_holders")):
    kind, start = draw.choice(kinds), draw.uniform(1, 4)
    defect = {"kind": kind, "scope": draw.choice(["all", "key", "client"]),
              "victims": draw.choice([[0], [1], [0, 1]]),
              "rate": draw.choice([1, 1, 1, 0.3, 0.05]),
              "start": start, "end": start + draw.choice([4, 6.5, NEVER])}
    if kind == "hang":
        defect.update(rate=1, end=start + 3.7)
    if kind in ("leak", "stuck") and defect["scope"] == "all":
        defect["rate"] = 0.03
    return defect


def draw_load(draw):
    rate = f"{draw.choice([20, 40, 80])}/s"
    stages = [{"duration": length, "target": target} for length, target in
              (("5s", rate), ("0s", "0/s"), ("2s", "0/s"), ("5s", "120/s"))]
    return {"instances": draw.choice([2, 2, 3]), **draw.choice([
        {"clients": 1, "think": "exponential(30ms)"},
        {"clients": 3, "think": "exponential(80ms)"},
        {"clients": 3, "think": "60ms"},
        {"clients": 2, "think": "exponential(900ms)"},
        {"clients": 2},
        {"clients": 6, "loop": "open", "rate": rate},
        {"clients": 2, "loop": "open", "rate": "80/s", "backlog": 5},
        {"clients": 12, "loop": "poisson", "rate": rate},
        {"clients": 8, "loop": "poisson", "rate": rate, "stages": stages},
        {"clients": 8, "loop": "partly_open", "rate": "12/s", "cycles": 4, "think": "20ms"},
        {"clients": 30, "burst": 60},
    ])}


def draw_job(draw):
    load = draw_load(draw)
    job = {"load": load, "seed": draw.randrange(1, 10**6), "give_up_after": "30s",
           "keys": draw.choice(["one", "one", "own", "unique", "uniform(4)", "uniform(4)",
                                "uniform(16)", "zipf(50, 1.2)", "uniform(100000)",
                                "hotspot(5000, 2, 60%)"]),
           "hold": draw.choice(["2ms", "10ms", "exponential(10ms)", "uniform(5ms, 60ms)"]),
           "wait": draw.choice(["100ms", "300ms", "1s", "2s", "5s"]),
           "lease": draw.choice(["2s", "2s", "3s", "30s"]),
           "retry": draw.choice(["jittered(5ms, 20ms)", "jittered(5ms, 20ms)", "fixed(50ms)",
                                 "exponential(5ms, 200ms)", "none"])}
    if load.keys() == {"instances", "clients"}:
        job["hold"] = draw.choice(["40ms", "200ms", "1200ms"])
        job["renew"] = draw.random() < 0.5
        job["retry"] = job["retry"].replace("none", "fixed(20ms)")  # it would spin
    if "(" in job["keys"] and draw.random() < 0.2:
        job["operations"] = {"one": {"weight": 4}, "two": {"weight": 1, "keys_per_attempt": 2}}
        if job.get("renew") and job["wait"] in ("2s", "5s"):
            job["lease"] = "30s"  # a client cannot renew its first key while it waits for the next
    if "backlog" in load:
        job["hold"] = "100ms"  # more than the clients can deliver
    if "burst" not in load:
        job["warmup"] = draw.choice(["0s", "0s", "1s"])
    if not load.keys() & {"burst", "stages"}:
        job["stop"] = {"duration": f"{LENGTH}s"}
    return job


def draw_harmless_fault(draw):
    at = draw.uniform(0.2, LENGTH - 1)
    return draw.choice([
        {"do": "delay", "who": "servers", "by": "1ms", "at": ms(at), "for": "100ms"},
        {"do": "delay", "who": "servers", "by": "100us", "at": "100ms", "for": "1m"},
        {"do": "delay", "who": "servers", "by": "21ms", "at": ms(at / 4), "for": "1m"},
        {"do": "stall", "who": "servers", "at": "500ms", "for": "50ms", "every": "3s"},
        {"do": "jump_clock", "who": "servers", "by": "1ms", "at": ms(at / 4)},
        {"do": "stall", "who": "servers", "at": ms(at), "for": "5ms"}])


def draw_fault(draw):
    action, who = draw.choice([
        ("kill", "holder"), ("kill", "holder"), ("pause", "holder"), ("cut", "holder"),
        ("stall", "holder"), ("kill", "servers"), ("pause", "servers"), ("cut", "servers"),
        ("fail_over", "master")])
    fault = {"do": action, "who": who, "at": ms(draw.choice([0.3, 8.5]) + draw.random() / 2)}
    if action == "fail_over" and draw.random() < 0.3:
        fault["at"] = ms(LENGTH - 0.1)
    if action != "fail_over" and (action, who) != ("kill", "holder"):
        fault["for"] = draw.choice(["300ms", "1500ms"])
    if (action, who) == ("pause", "holder") and draw.random() < 0.3:
        fault.update({"at": "500ms", "for": "9s"})
    return fault


def draw_stalls(draw):
    starts = [draw.uniform(0, LENGTH) for _ in range(draw.choice([0, 0, 0, 1, 2]))]
    return [[start, start + draw.choice([0.03, 0.3, 1.4])] for start in starts]


def timed_case(draw, seed):
    """A steady load with events in an order that independent draws seldom produce."""
    rate = f"{draw.choice([40, 80])}/s"
    job = {"load": {"instances": 2, "clients": 6, "loop": "open", "rate": rate}, "hold": "2ms",
           "keys": draw.choice(["uniform(16)", "unique"]), "warmup": "0s", "seed": seed,
           "give_up_after": "30s", "stop": {"duration": f"{LENGTH}s"}}
    lock = draw_lock(draw)
    case = Case("run", seed, ["run", "job.yaml", *TARGET, "--lock", LOCK], job, {LOCK: lock})
    if seed % 2 == 0:  # a stall that is long enough to reach a percentile
        start = draw.uniform(1, 8)
        case.stalls, case.limit = [[start, start + 2]], ("p90", 0.1)
        case.arguments += ["--require", LIMITS["p90"]]
    elif seed % 4 == 1:  # a defect that is over before a fault begins
        lock["defect"] = {**draw_defect(draw, ("error",)), "scope": "all", "start": 1, "end": 5}
        job["faults"] = [{"do": "cut", "who": "servers", "at": "8s", "for": "300ms"}]
    else:  # a wait from the warm-up into the measurement, whose start only stages fix in advance
        job["load"].update(loop="poisson", clients=50, stages=[{**job.pop("stop"), "target": rate}])
        job.update(warmup="1s", wait=draw.choice(["700ms", "1s"]))
        lock["defect"] = {**draw_defect(draw, ("hang",)), "scope": "all", "start": -0.3, "end": 1.6}
    return case


def closed_case(draw, seed):
    """A closed loop with leaks after long holds, or with a stall that decides on a limit."""
    job = {"load": {"instances": 2, "clients": 1}, "keys": "own", "wait": "5s",
           "lease": "2s", "warmup": "0s", "seed": seed, "stop": {"duration": f"{LENGTH}s"}}
    lock = draw_lock(draw)
    case = Case("run", seed, ["run", "job.yaml", *TARGET, "--lock", LOCK], job, {LOCK: lock})
    if seed % 2:
        job.update(hold=draw.choice(["400ms", "900ms"]), renew=draw.random() < 0.3)
        lock["defect"] = {**draw_defect(draw, ("leak",)), "rate": 1, "end": NEVER}
    else:
        start = draw.uniform(1, 8)
        case.stalls, case.limit = [[start, start + 1.4]], draw.choice([("tps", 30), ("max", 0.2)])
        job["hold"] = ms(0.061 - 2 * lock["rtt"] - 2 * lock["service"])  # about 33 grants a second
        case.arguments += ["--require", LIMITS[case.limit[0]]]
    return case


def recovery_case(draw, seed):
    """A fault whose effect is late, partial or nil, or an outage that lasts for just one lease."""
    job = {"load": {"instances": 3, "clients": 1, "think": "exponential(20ms)"}, "participants": 3,
           "keys": draw.choice(["one", "one", "unique", "uniform(20)", "uniform(1000)"]),
           "hold": draw.choice(["10ms", "300ms", "1500ms"]), "wait": draw.choice(["1s", "10s"]),
           "lease": "5s", "warmup": "0s", "seed": seed, "give_up_after": "30s",
           "stop": {"duration": f"{LENGTH}s"}}
    lock = draw_lock(draw)
    case = Case("run", seed, ["run", "job.yaml", *TARGET, "--lock", LOCK], job, {LOCK: lock})
    if seed % 8 == 1:
        job.update(keys=draw.choice(["one", "own"]), hold="2ms", wait="5s", lease="2s")
        lock["defect"] = {**draw_defect(draw, ("hang", "unavailable")), "scope": "all", "rate": 1,
                          "start": 3, "end": 5}
        return case
    action, who, lock["shards"] = draw.choice([
        ("pause", "participant 1", 1), ("kill", "participant 1", 1), ("cut", "servers", 1),
        ("cut", "servers", 3), ("pause", "servers", 3)])
    if who != "servers":
        job.update(keys="one", hold=draw.choice(["300ms", "1500ms"]))
    job["faults"] = [{"do": action, "who": who, "at": ms(draw.uniform(1, 2))}]
    if action != "kill":
        job["faults"][0]["for"] = "3s"
    case.limit = ("recovery", 1)
    case.arguments += ["--require", LIMITS["recovery"]]
    return case


def excuse_case(draw, seed):
    """A fault that explains less than it seems to."""
    job = {"load": {"instances": 3, "clients": 1, "think": "exponential(20ms)"}, "participants": 3,
           "keys": "one", "hold": "100ms", "wait": draw.choice(["1s", "5s"]), "lease": "2s",
           "warmup": "0s", "seed": seed, "give_up_after": "30s", "stop": {"duration": f"{LENGTH}s"}}
    lock, at = draw_lock(draw), draw.uniform(1, 2)
    always = {"scope": "all", "victims": [], "rate": 1, "start": 0, "end": NEVER}
    if seed % 4 == 0:
        fault, lock["fails_over_without_gap"] = {"do": "fail_over", "who": "master"}, True
        job.update(hold="2ms", keys=draw.choice(["one", "own", "uniform(20)"]))
    elif seed % 4 == 2:
        fault, job["lease"] = {"do": "pause", "who": "servers", "for": "250ms"}, "30s"
        lock["defect"] = {**always, "kind": "lose", "start": at + 0.7, "end": at + 2.7}
    else:
        fault = {"do": "kill", "who": "holder"}
        lock["defect"] = {**always, "kind": "long_lease", "by": 6 if seed % 4 == 1 else NEVER}
    if seed % 4 == 3:
        job["keys"], job["load"]["clients"] = draw.choice(["own", "uniform(1000)"]), 3
    job["faults"] = [{**fault, "at": ms(at)}]
    return Case("run", seed, ["run", "job.yaml", *TARGET, "--lock", LOCK], job, {LOCK: lock})


def sparse_case(draw, seed):
    """Requests are further apart than `give_up_after`, and one of them fails, or all later ones."""
    job = {"load": {"instances": 1, "clients": 1, "think": "1500ms"}, "give_up_after": "1s",
           "keys": "unique", "hold": "2ms", "retry": "none", "warmup": "0s", "seed": seed,
           "stop": {"duration": f"{LENGTH}s"}}
    defect = {**draw_defect(draw, ("error", "unavailable")), "scope": "all", "rate": 1, "start": 1.8,
              "end": NEVER if seed % 200 < 100 else 3.4}
    return Case("run", seed, ["run", "job.yaml", *TARGET, "--lock", LOCK], job,
                {LOCK: {**draw_lock(draw), "defect": defect}})


def backlog_case(draw, seed):
    """A stall leaves a queue on a key that has little time to spare."""
    job = {"load": {"instances": 1, "clients": 60, "loop": "open", "rate": "40/s"}, "wait": "20s",
           "keys": draw.choice(["hotspot(5000, 1, 90%)", "hotspot(20, 1, 90%)"]),
           "hold": draw.choice(["18ms", "21ms"]), "warmup": "0s", "seed": seed,
           "stop": {"duration": f"{LENGTH}s"}}
    lock = {**draw_lock(draw), "rtt": draw.choice([0.0004, 0.002]), "order": "lifo"}
    start = draw.uniform(1, 3)
    arguments = ["run", "job.yaml", *TARGET, "--lock", LOCK, "--require", LIMITS["max"]]
    return Case("run", seed, arguments, job, {LOCK: lock}, [[start, start + 0.8]], ("max", 0.2))


def run_case(draw, seed):
    if seed % 100 == 80:
        return backlog_case(draw, seed)
    if seed % 100 == 55:
        return sparse_case(draw, seed)
    if seed % 25 == 4:
        return excuse_case(draw, seed)
    if seed % 25 in (10, 21):
        return recovery_case(draw, seed)
    if seed % 25 == 17:
        return closed_case(draw, seed)
    if seed % 25 == 24:
        return timed_case(draw, seed)
    job, lock = draw_job(draw), draw_lock(draw)
    if seed % 2:
        lock["defect"] = draw_defect(draw)
    elif draw.random() < 0.1:
        lock["quota"] = 60
    limits = [(), (), ("max", 0.2), ("p90", 0.1), ("tps", 30), ("success_rate", 0.9)]
    if "burst" not in job["load"] and draw.random() < 0.3:
        job["faults"] = [draw_fault(draw)]
        job["participants"] = job["load"]["instances"]
        limits = [(), ("recovery", 1)]
        if lock["defect"] and job["faults"][0]["do"] == "cut":
            rate, end = draw.choice([(1, NEVER), (1, NEVER), (0.3, 10)])
            lock["defect"].update(kind="no_reconnect", scope="all", rate=rate, start=0, end=end)
            job["faults"][0]["at"] = ms(draw.uniform(0.3, 4))
        elif lock["defect"] and draw.random() < 0.7:  # a defect that has nothing to do with the fault
            is_early = int(job["faults"][0]["at"][:-2]) < 1000
            lock["defect"].update({"start": 7, "end": 11} if is_early else {"start": 1, "end": 5})
    arguments = ["run", "job.yaml", *TARGET, "--lock", LOCK]
    limit = draw.choice(limits)
    if limit:
        arguments += ["--require", LIMITS[limit[0]]]
    return Case("run", seed, arguments, job, {LOCK: lock}, draw_stalls(draw), limit)


def table_case(draw, seed):
    locks = {LOCK: draw_lock(draw), OTHER_LOCK: draw_lock(draw)}
    if seed % 2:
        locks[LOCK]["defect"] = draw_defect(draw)
    arguments = ["table", *TARGET, "--locks", "mysql/*model", "--scenarios", "job.yaml",
                 "--repeats", draw.choice(["1", "1", "3"])]
    return Case("table", seed, arguments, draw_job(draw), locks, draw_stalls(draw))


def faults_case(draw, seed):
    lock = draw_lock(draw)
    if seed % 2:
        lock["defect"] = draw_defect(draw, ("no_reconnect", "stuck", "two_holders"))
        lock["defect"].update(scope="all", rate=1, start=0.1, end=NEVER)
    scenario = draw.choice(["holder_killed", "holder_paused", "holder_cut_off", "connection_cut",
                            "server_killed"])
    arguments = ["faults", scenario, *TARGET, "--locks", LOCK, "--repeats", "1"]
    return Case("faults", seed, arguments, {}, {LOCK: lock})


def gate_case(draw, seed):
    baseline = {**draw_lock(draw), "rtt": draw.choice([0.004, 0.01])}
    candidate = dict(baseline)
    if seed % 4 == 1:
        candidate["rtt"] *= draw.choice([1.3, 2])
    elif seed % 4 == 3:
        candidate["defect"] = draw_defect(draw, ("error", "stuck", "lose"))
        candidate["defect"].update(scope="all", rate=0.2, start=0, end=NEVER)
    job = {"load": {"instances": 2, "clients": draw.choice([1, 3])}, "lease": "2s",
           "keys": draw.choice(["own", "uniform(300)"]), "hold": "exponential(5ms)",
           "stop": {"duration": "1s"}}
    arguments = ["gate", "job.yaml", *TARGET, "--quick", "--seed", str(seed), "--metrics", "p50,tps",
                 "--baseline", f"lock={OTHER_LOCK}", "--candidate", f"lock={LOCK}"]
    if seed % 8 == 6:
        job["resource"] = {"write": "locked"}
        arguments = [word for word in arguments if word not in ("--metrics", "p50,tps")]
    if seed % 8 == 5:  # too slow to fill its blocks, or to finish any attempt of an open loop
        candidate["rtt"] = draw.choice([0.12, 0.25, 0.4])
        arguments = [word for word in arguments if word not in ("--quick", "--metrics", "p50,tps")]
        if draw.random() < 0.6:
            job["load"].update(loop="poisson", rate="60/s", clients=draw.choice([2, 8]))
            job.update(keys="uniform(300)", warmup=draw.choice(["1s", "8s"]))
        elif draw.random() < 0.5:
            job["resource"] = {"write": "locked"}
    return Case("gate", seed, arguments, job, {LOCK: candidate, OTHER_LOCK: baseline},
                database={"rtt": 0.0003, "commit": 0.03})


def capacity_case(draw, seed):
    lock = {**draw_lock(draw), "service": draw.choice([0.002, 0.003])}
    want = round(draw.choice([0.2, 0.4, 2, 3]) / (2 * lock["service"]))
    if seed % 2:
        lock["defect"] = draw_defect(draw, ("error", "refuse"))
        lock["defect"].update(scope="all", rate=0.2, start=0, end=NEVER)
    arguments = ["capacity", "many_keys", *TARGET, "--lock", LOCK, "--want", f"{want}/s",
                 "--slo", "p99<200ms", "--set", "retry=none", "--budget", "1m", "--require", "yes"]
    return Case("capacity", seed, arguments, {}, {LOCK: lock}, limit=("want", want))


COMMANDS = {"run": run_case, "table": table_case, "gate": gate_case, "capacity": capacity_case,
            "faults": faults_case}


def case_of(command, seed):
    return COMMANDS[command](random.Random(f"{command} {seed}"), seed)


def relative_of(case):
    """The same run with one change that must not hide a finding, or None."""
    draw = random.Random(case.seed)
    other = copy.deepcopy(case)
    job, load = other.job, other.job["load"]
    if "burst" in load:
        return None
    defect = case.locks[LOCK]["defect"] or {}
    if defect.get("scope") == "key" and job["keys"] == "own" and "loop" not in load:
        load["instances"] += 3
    elif defect.get("scope") == "key" and job["keys"] == "one" and load.get("loop") == "open":
        job["keys"] = "hotspot(5000, 1, 50%)"
        load.update(rate=f"{2 * int(load['rate'][:-2])}/s", clients=8 * load["clients"])
    elif "faults" in job:
        # Two faults on one link end together, so this one must not overlap the other.
        job["faults"].insert(0, {"do": "stall", "who": "servers", "at": "100ms", "for": "5ms"})
    else:
        job["faults"] = [draw_harmless_fault(draw)]
    return other
