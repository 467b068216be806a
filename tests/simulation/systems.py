"""Draws a healthy lock in a system that may have a limit, from independent features.

Besides the settings in generator.py, a model lock may have:

  permits            this many holders at once, as a semaphore
  readers            a read lock; readers go `first`, or queue in a `fair` order
  binds_connections  a pooled connection stays with its client from the acquire to the release
  session_timeout    no leases; a dead client's locks are freed after this time
  nodes              members that share the instances; the `bad_node` adds a `delay` to each
                     message, stalls from `start` to `end`, or is `down`
  routes_keys        the nodes share the keys instead, as shards do
"""
from __future__ import annotations

from random import Random
from typing import Any

from generator import LOCK, TARGET, Case

Settings = dict[str, Any]
MANY_KEYS = "uniform(100000)"


def draw_load(draw: Random) -> Settings:
    instances = draw.choice([1, 1, 3])
    kind = draw.choice(["closed", "closed", "sized", "sized", "fixed", "fixed", "burst"])
    if kind == "closed":
        return {"instances": instances, "clients": draw.choice([1, 2, 4, 8]),
                "think": draw.choice(["0s", "0s", "exponential(20ms)", "exponential(200ms)"])}
    if kind == "burst":
        return {"instances": 1, "clients": draw.choice([20, 80]), "burst": draw.choice([80, 300])}
    load = {"instances": instances, "loop": draw.choice(["poisson", "poisson", "open"]),
            "rate": f"{draw.choice([40, 100, 200])}/s"}
    return load if kind == "sized" else {**load, "clients": draw.choice([2, 6, 40])}


def draw_keys(draw: Random, job: Settings) -> None:
    if draw.random() < 0.12:  # one user's uploads beside the requests of all others
        job["operations"] = {
            "uploader": {"weight": 1, "keys": "one", "key_set": "a", "hold": "25ms"},
            "others": {"weight": draw.choice([1, 4]), "keys": "uniform(1000)", "key_set": "b",
                       "hold": "5ms"}}
        return
    job["keys"] = draw.choice(["one", "one", "uniform(4)", "uniform(1000)", "zipf(1000, 0.99)",
                               "hotspot(5000, 1, 40%)", MANY_KEYS, MANY_KEYS])
    job["hold"] = draw.choice(["5ms", "exponential(10ms)", "20ms", "50ms"])


def draw_sharing(draw: Random, job: Settings, lock: Settings) -> None:
    kind = draw.choice(["mutex", "mutex", "mutex", "readers", "semaphore", "write"])
    if kind == "readers":
        lock["readers"] = "first" if lock["order"] == "poll" else draw.choice(["first", "fair"])
        job["read_share"] = draw.choice([0.5, 0.9, 0.98])
    elif kind == "semaphore":
        lock["permits"] = draw.choice([2, 5])
        job["options"] = {"permits": lock["permits"]}
    elif kind == "write":
        job["resource"] = {"write": "locked"}


def draw_trouble(draw: Random, job: Settings, lock: Settings) -> None:
    kind = draw.choice(["none"] * 5 + ["stall", "rtt", "slow node", "stalled node", "killed"])
    if "burst" in job["load"] and kind != "rtt":
        return
    if job.get("keys") != MANY_KEYS:  # a call in doubt could lock a busy key for its lease
        job["command_timeout"] = "10s"
    if kind == "stall":
        job["faults"] = [{"do": "stall", "who": "servers", "at": "2s",
                          "for": draw.choice(["300ms", "600ms", "2s"])}]
    elif kind == "rtt":
        job["rtt"] = draw.choice(["4ms", "20ms"])
    elif kind == "killed" and lock["order"] != "poll" and not job.keys() & {"resource", "connections"}:
        lock["session_timeout"] = 2
        job["load"]["instances"] = job["participants"] = 3
        job.update(session_timeout="2s", faults=[{"do": "kill", "who": "holder", "at": "1s"}])
    elif kind.endswith("node"):
        job["load"]["instances"] = lock["nodes"] = 3
        stall = {"start": 2, "end": draw.choice([3.5, 4.5])}
        lock["bad_node"] = {"node": draw.randrange(3),
                            **({"delay": 0.015} if kind == "slow node" else stall)}


def draw_system(draw: Random, seed: int) -> Case:
    lock: Settings = {"rtt": draw.choice([0.0004, 0.002]), "service": 0.00002, "quota": 0,
                      "order": draw.choice(["poll", "poll", "fifo", "fifo", "fifo", "random"]),
                      "defect": None}
    job: Settings = {"load": draw_load(draw), "wait": draw.choice(["300ms", "1s", "5s"]),
                     "seed": seed}
    if "burst" not in job["load"]:
        job.update(warmup="0s", stop={"duration": "8s"})
    if lock["order"] == "poll":  # with a fixed delay, the waiters of a burst retry together
        job["retry"] = draw.choice(["jittered(5ms, 20ms)", "fixed(100ms)", "fixed(5ms)"])
        if "loop" in job["load"] and draw.random() < 0.15:
            job["retry"] = "none"
    draw_keys(draw, job)
    draw_sharing(draw, job, lock)
    if draw.random() < 0.3:
        job["connections"] = f"pool({draw.choice([2, 4, 10])})"
        lock["binds_connections"] = lock["order"] != "poll" or draw.random() < 0.3
    draw_trouble(draw, job, lock)
    return Case("run", seed, ["run", "job.yaml", *TARGET, "--lock", LOCK], job, {LOCK: lock},
                records=False, database={"rtt": 0.0003, "commit": draw.choice([0.001, 0.02])})
