"""Healthy systems, and clear questions, on hosts with noise.

A host stalls for about `length` seconds, about once in `every`. It also reports its CPU `steal`, and
whether it is `starved`. The same case on a quiet host gives the true values.
"""
import dataclasses
import json
import re

import generator
from command_oracle import check_capacity, check_gate
from generator import LOCK, TARGET, Case, draw_lock


def draw_mild_host(draw):
    """Stalls take up to 1.5 % of the time, as on an idle virtual machine."""
    return {"every": draw.choice([0.2, 0.5, 2]), "length": draw.choice([0.0003, 0.001, 0.003]),
            "steal": draw.choice([0, 0, 0.01, 0.03, 0.07])}


def draw_busy_host(draw):
    length = draw.choice([0.002, 0.02, 0.2])
    return {"every": length * draw.choice([2, 5, 20]), "length": length,
            "starved": draw.random() < 0.2}


def run_case(seed, job, lock, host):
    job = {"wait": "10s", "warmup": "0s", "seed": seed, "stop": {"duration": "8s"}, **job}
    return Case("run", seed, ["run", "job.yaml", *TARGET, "--lock", LOCK], job, {LOCK: lock},
                host=host, records=False)


def draw_healthy_job(draw, lock):
    arrivals = {"instances": 2, "clients": 16, "loop": draw.choice(["open", "poisson"])}
    load, keys, hold = draw.choice([
        ({"instances": 1, "clients": 1}, "one", "1ms"),
        ({"instances": 2, "clients": 2}, "own", draw.choice(["5ms", "50ms", "2s"])),
        ({"instances": 2, "clients": 3, "think": "exponential(20ms)"}, "one", "5ms"),
        ({"instances": 2, "clients": 8, "think": "exponential(200ms)"}, "uniform(50)", "10ms"),
        ({**arrivals, "rate": "200/s"}, draw.choice(["uniform(100000)", "unique"]), "2ms"),
        ({**arrivals, "rate": "80/s"}, "zipf(1000, 0.8)", "5ms")])
    if keys == "one" and lock["order"] == "lifo":
        lock["order"] = "fifo"  # otherwise some clients starve
    return {"load": load, "keys": keys, "hold": hold}


def check_ranges(noisy, quiet, small=1.03):
    """A value is either marked or close to the true one, and its range includes the true one."""
    noise = noisy["verdict"]["noise"]
    by_chance = small + 2 / quiet["samples"] ** 0.5
    if noisy["tps"] * by_chance * (noise["tps_gain"] if noise["marks_tps"] else 1) < quiet["tps"]:
        yield f"range: TPS {noisy['tps']:.1f} x {noise['tps_gain']:.2f}, but {quiet['tps']:.1f}"
    best = {entry["q"]: entry["value_ns"] for entry in noise["best_latencies"]}
    for seen, true in zip(*(run["quantiles"]["response"]["quantiles"] for run in (noisy, quiet)),
                          strict=True):
        if seen["q"] > 0.99 or not all(isinstance(x, int) for x in (seen["low_ns"], true["high_ns"])):
            continue
        is_marked = seen["q"] >= (noise["marks_from_quantile"] or 2)
        lowest = min(seen["low_ns"], best[seen["q"]]) if is_marked else seen["low_ns"]
        if lowest > max(1.15, small) * true["high_ns"] + 250_000:
            yield f"range: q{seen['q']} is at least {lowest} ns, but {true['high_ns']} at most"


def play_run(draw, seed, play):
    """Even seeds have a mild host."""
    lock = draw_lock(draw)
    host = draw_busy_host(draw) if seed % 2 else draw_mild_host(draw)
    case = run_case(seed, draw_healthy_job(draw, lock), lock, host)
    noisy = play(case).saved("run.json")
    quiet = play(dataclasses.replace(case, host={})).saved("run.json")
    problems = list(check_ranges(noisy, quiet)) if noisy["verdict"]["valid"] else []
    grade, headline = noisy["conclusion"]["grade"], noisy["conclusion"]["headline"]
    if quiet["conclusion"]["grade"] != "pass" or quiet["verdict"]["bound"]:
        problems.append(f"quiet: {quiet['conclusion']['headline']} {quiet['verdict']['reasons']}")
    if grade == "fail" or (grade == "pass" and host.get("starved")):
        problems.append(f"grade: {headline} on {host}")
    if noisy["verdict"]["noise"]["source"] == "load_generator":
        problems.append(f"source: lockmark is blamed for {host}")
    kinds = [run["verdict"]["bottleneck"] and run["verdict"]["bottleneck"]["kind"]
             for run in (noisy, quiet)]
    if kinds[0] in ("server", "unknown", "outage") and kinds[0] != kinds[1]:
        problems.append(f"cause: {noisy['verdict']['bottleneck']['text']}")
    return problems, [] if seed % 2 else ["mild", "plain" if grade == "pass" else headline]


def play_slow_generator(draw, seed, play):
    """Each call costs the load thread CPU time. Even seeds need at most a tenth of what it has."""
    rtt = draw.choice([0.002, 0.01])
    cpu = rtt / draw.choice([25, 100])
    demand = draw.uniform(0.3, 1.3) if seed % 2 else draw.uniform(0.02, 0.1)
    rate = demand / (2 * cpu)
    hold, keys = draw.choice([0, rtt, 5 * rtt]), draw.choice(["own", "uniform(100000)"])
    busy = rate * (2 * rtt + hold)
    load = draw.choice([
        {"clients": max(2, round(busy)), "think": f"exponential({rtt}s)"},
        {"clients": max(2, round(busy * (draw.choice([1, 4]) if seed % 2 else 1)))},
        {"clients": round(4 * busy) + 16, "loop": draw.choice(["open", "poisson"]),
         "rate": f"{rate:.0f}/s"}])
    job = {"load": {"instances": 1, **load}, "keys": keys, "hold": f"{hold}s",
           "warmup": f"{20 * rtt}s", "stop": {"duration": f"{200 * rtt}s"}}
    lock = {**draw_lock(draw), "rtt": rtt, "service": cpu / 100}
    limited, true = (play(run_case(seed, job, {**lock, "client_cpu": each}, {})).saved("run.json")
                     for each in (cpu, 0))
    verdict = limited["verdict"]
    # The cost of a client's own call and a small lag together are below a fifth.
    problems = list(check_ranges(limited, true, small=1.2)) if verdict["valid"] else []
    if verdict["valid"] and verdict["saturated"]:
        problems.append(f"saturated: the lock is blamed at {demand:.2f} of the generator's limit")
    if not verdict["valid"] and demand < 0.9:
        problems.append(f"invalid: {verdict['reasons']} at {demand:.2f} of the generator's limit")
    if verdict["bound"] and verdict["noise"]["source"] != "load_generator":
        problems.append(f"source: the host is blamed for {verdict['reasons']}")
    kind = "invalid" if not verdict["valid"] else "bound" if verdict["bound"] else "exact"
    return problems, [f"{'heavy' if seed % 2 else 'light'} {kind}"]


def play_shared_core(draw, seed, play):
    """lockmark takes a share of the server's only core, so no reply waits for a load thread."""
    share, service = draw.uniform(0.2, 0.5), draw.choice([0.0002, 0.001])
    load = draw.choice([{"clients": 32},
                        {"clients": 200, "loop": "poisson", "rate": f"{0.45 / service:.0f}/s"}])
    job = {"load": {"instances": 1, **load}, "keys": "uniform(100000)", "hold": "0s",
           "warmup": "200ms", "stop": {"duration": "2s"}}
    lock = {**draw_lock(draw), "rtt": 0.0004}
    limited, true = (
        play(run_case(seed, job, {**lock, "service": each}, host)).saved("run.json")
        for each, host in ((service / (1 - share), {"shared_core": share}), (service, {})))
    verdict = limited["verdict"]
    problems = list(check_ranges(limited, true, small=1.2)) if verdict["valid"] else []
    if verdict["noise"]["source"] != "load_generator":
        problems.append(f"source: lockmark is not named in {verdict['reasons']}")
    return problems, ["played"]


def play_busy_neighbor(draw, seed, play):
    """A starved machine has an overloaded server. Even seeds seldom need a core, so the server is
    the limit. With odd ones, the server would be twice as fast on a quiet machine."""
    service = draw.choice([0.0005, 0.002])
    lock = {**draw_lock(draw), "rtt": 0.0004, "service": service}
    load = {"clients": 32}
    if seed % 4 > 0:
        load.update(loop="poisson", rate=f"{draw.uniform(0.55, 0.9) / service:.0f}/s")
    job = {"load": {"instances": 1, **load}, "keys": "uniform(100000)", "hold": "0s",
           "warmup": "1s", "stop": {"duration": "3s"}}
    demand = draw.uniform(1, 2) if seed % 2 else draw.uniform(0.1, 0.4)
    host = {"starved": True, "demand_for_cores": demand}
    run = play(run_case(seed, job, lock, host)).saved("run.json")
    verdict, headline = run["verdict"], run["conclusion"]["headline"]
    problems = []
    if seed % 2:
        quiet = play(run_case(seed, job, {**lock, "service": service / 2}, {})).saved("run.json")
        problems += check_ranges(run, quiet)
    if (verdict["bottleneck"]["kind"] == "load_generator") != bool(seed % 2):
        problems.append(f"cause: {verdict['bottleneck']['text']} at a demand of {demand:.2f} cores")
    if verdict["bottleneck"]["kind"] == "clients":
        problems.append(f"cause: more clients would not help, but {verdict['bottleneck']['text']}")
    if "rate" in load and not verdict["saturated"]:
        problems.append(f"saturated: the overload is not reported in {headline}")
    if re.search("the lock (sustained|could not)", json.dumps(run["conclusion"])):
        problems.append(f"headline: only the lock is blamed in {headline}")
    return problems, ["played"]


def play_gate(draw, seed, play):
    """Some gates compare every metric of a job in which clients seldom meet."""
    case = dataclasses.replace(generator.gate_case(draw, seed), host=draw_mild_host(draw))
    if seed % 8 < 2:
        at = case.arguments.index("--metrics")
        del case.arguments[at:at + 2]
        case.job.update(load={"instances": 2, "clients": 4}, keys="uniform(300)", hold="5ms")
    played = play(case)
    if played.status == 3:
        return [], ["asked", played.conclusion["headline"]]
    return list(check_gate(played)), ["asked", "answered"]


def play_capacity(draw, seed, play):
    """Odd seeds ask a server that refuses requests above a rate."""
    case = dataclasses.replace(generator.capacity_case(draw, 0), seed=seed, host=draw_mild_host(draw))
    if seed % 2:
        quota = draw.choice([40, 120, 400])
        case.locks[LOCK].update(service=0.00002, quota=quota, rtt=draw.choice([0.002, 0.02]))
        case.limit = ("want", round(quota * draw.choice([0.4, 1.7, 1.7, 4])))
        case.arguments[case.arguments.index("--want") + 1] = f"{case.limit[1]}/s"
    played = play(case)
    if played.status == 3:
        return [], ["asked", f"{seed}: {played.conclusion['headline']}"]
    return list(check_capacity(played)), ["asked", "answered"]
