"""Ramps of clients and limits on retries, against the calls that the model server saw."""
from collections import Counter

from generator import LOCK, TARGET, Case, draw_lock
from record import Call


def clients_at(stages, time):
    level = 0
    for length, target in stages:
        if length and time < length:
            return level + (target - level) * max(0, time) / length
        time, level = time - length, target
    return level


def check_ramp(stages, attempts, run):
    """Each client has its own key and makes an attempt at least every 0.2 s."""
    for step in range(4 * sum(length for length, _ in stages)):
        levels = [clients_at(stages, (step + part) / 4) for part in (0, 0.999)]
        active = len({client for client, start in attempts if step < 4 * start < step + 0.999})
        if not min(levels) - 0.51 <= active <= max(levels) + 0.51:
            yield f"ramp: {active} clients at {step / 4} s instead of {levels}"
            break
    if run["conclusion"]["grade"] != "pass" or run["fairness"]["starvation"]:
        yield f"verdict: {run['conclusion']['headline']}, {run['fairness']['starvation']}"


def play_shape(draw, seed, play):
    stages = [(draw.choice([0, 1, 3]), draw.choice([0, 1, 5, 24])) for _ in range(3)] + [(2, 7)]
    limit = draw.choice([0, 1, 4])
    job = {"load": {"instances": draw.choice([1, 3]), "think": draw.choice(["1ms", "50ms"]),
                    "stages": [{"duration": f"{length}s", "target": target} for length, target in stages]},
           "keys": "one" if seed % 2 else "own", "hold": "80ms", "wait": "10s", "max_retries": limit,
           "retry": "fixed(5ms)", "warmup": draw.choice(["0s", "1s"])}
    lock = {**draw_lock(draw), "order": "poll"}
    played = play(Case("run", seed, ["run", "job.yaml", *TARGET, "--lock", LOCK], job, {LOCK: lock}))
    if not played.runs:
        return [f"error: {played.text}"], []
    run = played.runs[0][1]
    record = played.raw_record(run)
    calls = [c for c in (Call(*call) for call in record["calls"])
             if c.operation == "acquire" and c.client < record["instances"] * record["clients"]]
    # The tries of an attempt have the same deadline.
    tries = Counter((c.client, c.deadline - 10) for c in calls if 0 <= c.deadline - 10 < record["window"])
    if seed % 2 == 0:
        return list(check_ramp(stages, tries, run)), ["ramp"]
    granted = {(c.client, c.deadline - 10) for c in calls if c.ending == "done"}
    failed = [count for attempt, count in tries.items() if attempt not in granted]
    problems = []
    if set(failed) != {limit + 1} or max(tries.values()) > limit + 1:
        problems.append(f"retries: {set(failed)} tries with max_retries={limit}")
    if run["counts"]["refused_busy"] != len(failed) or run["verdict"]["progress"]["keys"]:
        problems.append(f"refusals: {len(failed)}, but {run['counts']} and {run['verdict']['progress']}")
    return problems, ["retries"]
