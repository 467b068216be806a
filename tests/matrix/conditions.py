"""The ordinary conditions that every built-in lock must work under, and seeded choices of them.

A case is a dict with one value for each dimension.
"""
import itertools

from backends import per_backend

MYSQL = "mysql@9.6"  # MySQL itself; the other mysql topologies run MariaDB
CONNECTIONS = per_backend(
    redis=("per_client", "pool(4)", "shared"),
    mysql=("per_client", "pool(4)"),
    postgres=("per_client", "pool(4)"),
    zookeeper=("shared",),
    etcd=("shared",),
)
# Options that change a lock's sequence of requests. Each counts as another lock.
VARIANTS = {
    "redis/lua": ("script=loaded",),
    "redis/set_nx_px": ("release=compare_then_del",),
    "redis/redisson": ("watchdog=true",),
    "zookeeper/write": ("hold=downgraded",),
    "mysql/for_update": ("wait=nowait", "rows=on_demand",
                         "rows=on_demand:isolation=read_committed"),
    "mysql/optimistic_version": ("first=insert",),
    "postgres/for_update": ("wait=skip_locked", "rows=on_demand"),
    "postgres/advisory": ("wait=nowait",),
}
JITTER = {"0ms": "0ms", "1ms": "500us", "10ms": "3ms"}
# Clients in each of two instances, the wait timeout, a closed loop's think time, and an open loop's
# arrivals per second. One key allows about 30 grants per second.
LOADS = {
    "light": (2, "500ms", "100ms", 8),
    "overload": (16, "200ms", "0s", 120),
    "try_lock": (4, "1ms", "20ms", 60),  # the timeout is shorter than a round trip
    "no_wait": (4, "500us", "20ms", 60),
}
KEYS = {"one": ("one", 1), "several": ("uniform(3)", 1), "two_at_once": ("uniform(6)", 2)}


def writes_of(lock):
    """The values of resource.write with which the lock must lose nothing, unless it is a control."""
    if lock["needs_write"]:
        return ("locked",)
    if "shared mode" in lock["features"]:
        return ("none",)
    return ("none", "locked", "fenced") if "fencing token" in lock["features"] else ("none", "locked")


def cases_of(lock):
    """Yields every case of an entry of `lockmark list --format json`."""
    name, features = lock["lock"], lock["features"]
    backend = name.split("/")[0]
    if backend not in CONNECTIONS:
        return
    dimensions = {
        "lock": [name] + [f"{name}:{option}" for option in VARIANTS.get(name, ())],
        "topology": lock["topologies"] + ([MYSQL] if backend == "mysql" else []),
        "rtt": JITTER,
        "load": LOADS,
        "loop": ("closed", "open", "ramp"),
        "connections": CONNECTIONS[backend],
        "renew": ("no", "yes") if "renewable" in features else ("no",),
        "keys": ("one", "several") if "optimistic" in features else KEYS,
        "write": writes_of(lock),
        "retries": ("any_retries", "few_retries"),
    }
    for values in itertools.product(*dimensions.values()):
        case = dict(zip(dimensions, values, strict=True))
        # lockmark refuses this, because SCRIPT LOAD has no key to route by.
        if (case["lock"], case["topology"]) != ("redis/lua:script=loaded", "redis-cluster"):
            yield case


def label(case):
    return ",".join(case.values())


def job_of(case):
    lock, *options = case["lock"].split(":")
    clients, wait, think, rate = LOADS[case["load"]]
    keys, keys_per_attempt = KEYS[case["keys"]]
    stages = [{"duration": "1s", "target": 2 * clients},
              {"duration": "3s" if case["renew"] == "yes" else "1s", "target": clients}]
    pace = {"closed": {"think": think}, "ramp": {"think": think, "stages": stages},
            "open": {"loop": "open", "rate": f"{rate}/s"}}[case["loop"]]
    job = {
        "lock": lock, "options": dict(option.split("=") for option in options),
        "load": {"instances": 2, "clients": clients, "threads": 1, **pace},
        "connections": case["connections"], "keys": keys, "keys_per_attempt": keys_per_attempt,
        "rtt": case["rtt"], "rtt_jitter": JITTER[case["rtt"]], "wait": wait, "hold": "20ms",
        "warmup": "500ms", "floor": "0s", "stop": {"duration": "2s"},
        # A busy test machine must not look like a failed server.
        "command_timeout": "10s", "give_up_after": "30s", "session_timeout": "30s",
    }
    if case["write"] != "none":
        job["resource"] = {"write": case["write"]}
    if case["retries"] == "few_retries":
        job["max_retries"] = 3
    if lock == "redis/redlock":
        job["options"]["node_timeout"] = "10000ms"
    # Without a watchdog, Redisson first leases each part for twice the wait, and so loses it here.
    if lock in ("redis/redisson_multi", "redis/redisson_red") and may_starve(job):
        job["options"]["watchdog"] = "true"
    if case["renew"] == "yes":
        job |= {"renew": True, "lease": "3s", "hold": "1100ms", "stop": {"duration": "4s"}}
    return job


def far_away(job):
    """The job between continents, where the round trips of the setup and cleanup add up."""
    return job | {"rtt": "150ms", "keys": "own", "wait": "10s", "stop": {"duration": "5s"}}


def in_step(job):
    """The job with slow calls that keep the clients in step, and a few timeouts on shared keys."""
    return job | {
        "load": {"instances": 2, "clients": 32}, "rtt": "200ms", "rtt_jitter": "0ms",
        "keys": "uniform(1000)", "keys_per_attempt": 1, "wait": "1500ms", "stop": {"duration": "5s"},
    }


def with_long_queue(job):
    """The job with so many clients for one connection that each request queues for 12 s."""
    return job | {
        "load": {"instances": 1, "clients": 60}, "connections": "pool(1)", "rtt": "200ms",
        "keys": "own", "keys_per_attempt": 1, "wait": "20s", "lease": "600s", "warmup": "0s",
        "command_timeout": "3s", "give_up_after": "120s", "stop": {"duration": "5s"},
    }


def with_crowded_pool(job):
    """The job with attempts that mostly time out in the pool's queue, for longer than a lease."""
    return job | {
        "load": {"instances": 1, "clients": 100}, "connections": "pool(2)", "rtt": "40ms",
        "keys": "uniform(50)", "keys_per_attempt": 1 if "optimistic" in job["lock"] else 4,
        "wait": "1s", "lease": "3s", "stop": {"duration": "8s"},
    }


def may_starve(job):
    """Whether the lock's own algorithm can grant nothing in this job."""
    # Redisson gives a multi-lock back if the timeout has passed after any of its parts.
    if job["lock"] in ("redis/redisson_multi", "redis/redisson_red"):
        return job["wait"] in (LOADS["try_lock"][1], LOADS["no_wait"][1])
    # At REPEATABLE READ, the gap lock of each new client blocks the INSERTs of the others.
    return job["lock"] == "mysql/for_update" and job.get("options") == {"rows": "on_demand"}


def with_deadlines_apart(job):
    """The job with the same overload, but five times the time between two waiters' deadlines.

    etcd's queue grants nothing while a hand-off takes longer than that time, because each waiter
    gives up before its grant arrives. A hand-off includes a log sync, so it depends on the host.
    """
    if not job["lock"].startswith("etcd/") or job["wait"] != LOADS["overload"][1]:
        return job
    return job | {key: f"{5 * int(job[key].removesuffix('ms'))}ms" for key in ("wait", "hold")}


def all_pairs(cases, random):
    """Greedily chooses cases until each possible pair of values occurs in one of them."""
    cases = random.sample(cases, min(len(cases), 40_000))  # even the rarest pair is among these
    pairs = [set(itertools.combinations(case.items(), 2)) for case in cases]
    with_pair = {}
    for index, covered in enumerate(pairs):
        for pair in sorted(covered):
            with_pair.setdefault(pair, []).append(index)
    missing = set(with_pair)
    for pair in sorted(with_pair, key=lambda pair: len(with_pair[pair])):
        if pair in missing:
            best = max(with_pair[pair], key=lambda index: len(pairs[index] & missing))
            missing -= pairs[best]
            yield cases[best]


def each_topology(cases, random):
    """Chooses two light cases for each topology."""
    by_topology = {}
    for case in cases:
        if (case["load"], case["keys"], case["renew"]) == ("light", "one", "no") and case["loop"] != "ramp":
            by_topology.setdefault(case["topology"], []).append(case)
    for its_cases in by_topology.values():
        yield from random.sample(its_cases, 2)


def sample(cases, random):
    """Overloads each lock over a network, on MySQL too, and adds a few cases on one cluster."""
    def choose(count, condition):
        return random.sample([case for case in cases if condition(case)], count)

    first_topology = {}
    for case in cases:
        first_topology.setdefault((case["lock"], case["topology"] == MYSQL), case["topology"])
    overloads = {}
    for case in cases:
        if (case["load"], case["renew"]) == ("overload", "no") and case["rtt"] != "0ms":
            overloads.setdefault((case["lock"], case["topology"]), []).append(case)
    for (lock, _), topology in first_topology.items():
        yield random.choice(overloads[lock, topology])
    used = set(first_topology.values())
    for load in LOADS:
        yield from choose(1, lambda c, load=load: c["topology"] in used and c["load"] == load)
    cluster = choose(1, lambda c: c["topology"] not in used)[0]["topology"]
    yield from choose(3, lambda c: c["topology"] == cluster)
