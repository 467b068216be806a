"""Systems that are slow for one known reason. The report must name it, and its advice must help.

A model server's `work` takes `length` seconds. With a period (`every`), it stalls the server, and
otherwise it is a step of each request. The server reports it if it has a `name`. Work that `delays`
nobody is a decoy.
"""
import copy
import re

from generator import draw_lock, ms
from noisy_hosts import draw_mild_host, run_case

MANY_KEYS = "uniform(100000)"
QUIET_HOST = {"every": 0.02, "length": 0.0002}


def closed(clients, **more):
    return {"instances": 1, "clients": clients, **more}


def any_load(draw):
    return draw.choice([
        {"load": closed(1), "keys": "one", "hold": "1ms"},
        {"load": closed(4, think="exponential(10ms)"), "keys": "own", "hold": "2ms"},
        {"load": closed(32, loop="poisson", rate="100/s"), "keys": MANY_KEYS, "hold": "5ms"}])


# Each of these returns a job, a pattern for the cause, and the changes that remove the cause.
def hot_key(draw, lock):
    lock["order"] = "fifo"
    job = {"load": closed(draw.choice([3, 16])), "keys": draw.choice(["one", "hotspot(99, 1, 80%)"]),
           "hold": draw.choice(["20ms", "100ms"])}
    return job, "^a hot key", {"keys": MANY_KEYS}


def late_retry(draw, lock):
    lock["order"] = "poll"
    job = {"load": closed(4, think="exponential(40ms)"), "keys": "one", "hold": "10ms",
           "retry": f"fixed({draw.choice([200, 500])}ms)"}
    return job, "^waiters retry late", {"retry": "fixed(1ms)"}


def few_clients(draw, _):
    load = draw.choice([{}, {"loop": "open", "rate": "200/s"}])
    job = {"load": closed(2, **load), "keys": "unique", "hold": draw.choice(["20ms", "50ms"]),
           "arguments": ["--clients", "2"]}
    return job, "^too few clients", {"arguments": ["--clients", "40"]}


def burst(draw, lock):
    lock["order"] = "fifo"
    count = draw.choice([150, 300])
    job = {"load": closed(count, burst=count), "keys": "one", "hold": "10ms", "wait": "1s"}
    return job, f"^a hot key: {count} holds of 10 ms", draw.choice([{"keys": "uniform(20)"}, {"hold": "500us"}])


def thinking(draw, _):
    job = {"load": closed(draw.choice([4, 16]), think=ms(draw.uniform(1.5, 3))), "keys": "one",
           "hold": "5ms", "warmup": draw.choice(["0s", "1s"])}
    return job, "^none: nothing is saturated", None


def slow_network(draw, lock):
    lock["rtt"] = draw.choice([0.01, 0.04])
    return any_load(draw), "^slow calls", None


def slow_step(draw, lock):
    lock["work"].append({"name": "the log sync", "length": draw.choice([0.005, 0.02]), "delays": True})
    lock["order"] = "fifo"
    job = draw.choice([any_load(draw), {"load": closed(8), "keys": "one", "hold": "0s"}])
    return job, "^the server: the log sync", {}


def server_stall(draw, lock):
    name = draw.choice(["HGETALL", "HGETALL", None])
    length = draw.choice([0.06, 0.15, 0.4])
    lock["work"].append({"name": name, "length": length, "every": 3.1 * length, "delays": True})
    return any_load(draw), "^the server stalled: HGETALL" if name else "^unknown.*pauses|^an outage|^one passing stall", {}


def rate_limit(draw, lock):
    lock.update(quota=50, order="poll")
    job = {"load": closed(8, think="10ms"), "keys": MANY_KEYS, "hold": "2ms",
           "retry": draw.choice(["none", "jittered(5ms, 20ms)"])}
    return job, "^refusals", None


def throttle(draw, lock):
    lock["service"] = 0.002
    load = draw.choice([{}, {"loop": "open", "rate": "400/s"}])
    return {"load": closed(64, **load), "keys": "unique", "hold": "1ms"}, "^unknown: acquiring", None


def short_stalls(draw, lock):
    lock.update(rtt=0.0002)
    lock["work"].append({"name": "EVAL", "length": 0.008, "every": 0.013, "delays": True})
    return any_load(draw), "^the server stalled: EVAL", {}


def two_causes(draw, lock):
    job, *_ = hot_key(draw, lock)
    lock["work"].append({"name": "the log sync", "length": 0.02, "delays": True})
    return {**job, "load": closed(16), "hold": "25ms"}, "(?=.*a hot key)(?=.*the log sync)", None


def slow_tail(draw, lock):
    lock["rtt"] = 0.01
    lock["work"].append({"name": "HGETALL", "length": 0.2, "every": 6, "delays": True})
    job = {"load": closed(64, loop=draw.choice(["open", "poisson"]), rate="150/s"), "keys": "unique",
           "hold": "1ms", "stop": {"duration": "13s"}}
    return job, "^slow calls.*HGETALL", None


CAUSES = [hot_key, late_retry, few_clients, burst, thinking, slow_network, slow_step, server_stall,
          rate_limit, throttle, short_stalls, two_causes, slow_tail]


def with_a_kill(job, victim):
    return {**job, "participants": 2, "lease": "3s", "wait": "20s", "stop": {"duration": "16s"},
            "faults": [{"do": "kill", "who": victim, "at": "1s"}]}


# These return a job, and a pattern for the first cause. The other causes would be its effects.
def dead_waiters(draw, lock):
    lock["order"] = "fifo"
    job = {"load": closed(draw.choice([3, 4]), instances=2), "keys": "one", "hold": "50ms"}
    return with_a_kill(job, draw.choice(["holder", "participant 1"])), "^a dead process: its waiters"


def dead_permits(draw, lock):
    """The survivors keep getting the other permits, so there is no gap between grants."""
    lock.update(order=draw.choice(["poll", "random"]), permits=5)
    job = {"load": closed(4, instances=2), "keys": "one", "hold": "50ms", "retry": "fixed(2ms)",
           "options": {"permits": 5}}
    return {**with_a_kill(job, "holder"), "lease": "30s"}, "^a dead process: it kept"


def dead_reader(draw, lock):
    lock.update(order="random", readers=draw.choice(["first", "fair"]))
    job = {"load": closed(1, instances=2, think="exponential(20ms)"), "keys": "one", "hold": "100ms",
           "read_share": 0.9}
    return {**with_a_kill(job, "holder"), "lease": "8s"}, "^a dead process: it kept"


def busy_load(draw):
    return draw.choice([
        {"load": {"instances": 3, "loop": "poisson", "rate": "200/s"}, "keys": "zipf(1000, 0.99)",
         "hold": "5ms", "wait": "1s"},
        {"load": closed(8, instances=3, loop="open", rate="100/s"), "keys": MANY_KEYS, "hold": "5ms"},
        {"load": closed(2, instances=3), "keys": MANY_KEYS, "hold": "2ms"}])


def stopped_lockmark(draw, lock):
    lock["stopped"] = [[1, draw.choice([4, 13])]]
    return busy_load(draw), "^lockmark itself"


def stalled_by_fault(draw, _):
    fault = {"do": draw.choice(["stall", "pause"]), "who": "servers", "at": "1s", "for": "3s"}
    return {**busy_load(draw), "faults": [fault], "command_timeout": "10s"}, "the injected fault at 1"


def bad_node(draw, lock):
    routes_keys = draw.random() < 0.7
    troubles = [{"delay": 0.0125}, {"down": True}] + [{"start": 2, "end": 5}] * routes_keys
    node = draw.randrange(3)
    lock.update(nodes=3, routes_keys=routes_keys, bad_node={"node": node, **draw.choice(troubles)})
    if routes_keys:  # only requests that never wait for a key are reported
        lock["order"] = "poll"
    job = {**busy_load(draw), "keys": MANY_KEYS, "wait": "1s", "command_timeout": "10s"}
    return job, f"one server.*node{node}"


ROOT_CAUSES = [dead_waiters, dead_permits, dead_reader, stopped_lockmark, stalled_by_fault, bad_node,
               bad_node]
EFFECTS = "--clients|too few clients|[Tt]he server stalled|unknown:|starved"


def play_root_cause(draw, seed, play):
    lock = {**draw_lock(draw), "rtt": 0.0004, "service": 0.00002}
    job, pattern = ROOT_CAUSES[seed % len(ROOT_CAUSES)](draw, lock)
    case = run_case(seed, job, lock, draw.choice([{}, draw_mild_host(draw), {"starved": True}]))
    case.stalls = lock.pop("stopped", [])
    run = play(case).saved("run.json")
    if not re.search(pattern, run["verdict"]["bottleneck"]["text"]):
        return [f"cause: expected {pattern} first, got {named_causes(run)}"], []
    said = f"{named_causes(run)} | {run['conclusion']['headline']}"
    if re.search(EFFECTS, said):
        return [f"cause: an effect is named in {said}"], []
    return [], []


def play_pool_before_server(draw, seed, play):
    """The server is saturated without using its CPU, so a larger pool would not help."""
    service = draw.choice([0.001, 0.002])
    lock = {**draw_lock(draw), "rtt": 0.0004, "service": service, "order": "poll"}
    load = {"instances": 4, "clients": 32}
    if seed % 2:
        load.update(loop="poisson", rate=f"{0.7 / service:.0f}/s")
    job = {"load": load, "keys": "uniform(100000)", "hold": "5ms",
           "connections": f"pool({draw.choice([2, 4, 16])})", "stop": {"duration": "3s"}}
    run = play(run_case(seed, job, lock, {})).saved("run.json")
    if run["verdict"]["bottleneck"]["kind"] in ("pool", "clients"):
        return [f"cause: the server is the limit, but {named_causes(run)}"], []
    return [], []


def named_causes(run):
    found = run["verdict"]["bottleneck"]
    return " | ".join(cause["text"] for cause in (found, found["second"], found["tail"]) if cause)


def play_cause(draw, seed, play):
    decoys = draw.choice([[], [{"name": "DECOY", "length": 0.001, "every": 1, "delays": True}],
                          [{"name": "DECOY", "length": 0.3, "delays": False}]])
    lock = {**draw_lock(draw), "rtt": draw.choice([0.0004, 0.002]), "service": 0.00002, "work": list(decoys)}
    job, pattern, remedy = CAUSES[seed % len(CAUSES)](draw, lock)
    host = draw.choice([{}, draw_mild_host(draw), dict(QUIET_HOST)])
    if CAUSES[seed % len(CAUSES)] in (slow_step, burst) and draw.random() < 0.3:
        host["starved"] = True

    def measure(its_job):
        case = run_case(seed, its_job, copy.deepcopy(lock), host)
        case.arguments += case.job.pop("arguments", [])
        if "burst" in case.job["load"]:
            del case.job["stop"], case.job["warmup"]
        return play(case).saved("run.json")

    before = measure(job)
    if not re.search(pattern, named_causes(before)) or "DECOY" in named_causes(before):
        return [f"cause: expected {pattern}, got {named_causes(before)}"], []
    if host == QUIET_HOST and before["verdict"]["noise"]["changes_answer"]:
        return [f"noise: a quiet host is blamed beside {named_causes(before)}"], []
    if remedy is None:
        return [], []
    lock["work"] = decoys
    after = measure({**job, **remedy})
    if max(after["tps"] / before["tps"], before["waits"]["mean_ns"] / after["waits"]["mean_ns"]) < 1.2:
        return [f"advice: {remedy} does not help against {named_causes(before)}"], []
    if not remedy and re.search(pattern, named_causes(after)):
        return [f"cause: still named after its removal: {named_causes(after)}"], []
    return [], ["helped"]
