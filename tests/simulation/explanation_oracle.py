"""Judges a run's explanation by experiment: it changes one thing in the model, and runs again.

A named limit must respond to its relief, and to each change that its advice recommends. If nothing
is said to be saturated, no relief may help much. `--what-if` must agree with these longer runs.
"""
from __future__ import annotations

import copy
import dataclasses
import re
from collections.abc import Callable, Iterator
from functools import cache
from random import Random
from typing import Any

from generator import LOCK, Case
from systems import MANY_KEYS, draw_system

Run = dict[str, Any]
Play = Callable[[Case], Any]
RELIEFS = ("clients", "pool", "keys", "hold", "retry", "rtt")
# What a cause claims, by its kind. Any one of these reliefs confirms it.
CLAIMS = {"clients": ["clients", "both"], "hot_key": ["keys", "hold"], "pool": ["pool"],
          "late_wake": ["retry"], "slow_acquire": ["rtt", "trouble"],
          "slow_release": ["rtt", "trouble"], "server": ["trouble", "database"],
          "outage": ["trouble"], "errors": ["trouble"], "starvation": ["fairness", "keys"]}
ADVICE = {"clients": "(Raise|Use|More) --clients", "keys": "[Ss]plit|[Uu]se more keys(?! and more)",
          "pool": "Raise the size|larger pool", "both": "Raise both", "retry": r"retry delay\b",
          "hold": "less time|shorter holds|Shorten its holds"}


def scaled(times: str, factor: float) -> str:
    return re.sub(r"(\d+)ms", lambda m: f"{round(int(m[1]) * 1000 * factor)}us", times)


def relieved(case: Case, run: Run, name: str) -> Case | None:
    """The system with one change, or None if it has nothing of that kind."""
    other = copy.deepcopy(case)
    job, lock = other.job, other.locks[LOCK]
    job["load"].setdefault("clients", run["run"]["clients_per_instance"])
    before = copy.deepcopy(other)
    parts = list(job.get("operations", {"": job}).values())
    growth = 8 if "loop" in job["load"] and name != "pool" else 2
    if name in ("clients", "both"):
        job["load"]["clients"] *= growth
    if name in ("pool", "both") and "connections" in job:
        job["connections"] = f"pool({growth * int(job['connections'][5:-1])})"
    elif name in ("keys", "hold"):
        for part in parts:
            part[name] = MANY_KEYS if name == "keys" else scaled(part["hold"], 0.5)
    elif name == "retry" and "retry" in job:
        job["retry"] = scaled(job["retry"], 0.1)
    elif name == "rtt":
        job.pop("rtt", None)
    elif name == "trouble":
        job.pop("faults", None)
        lock.pop("bad_node", None)
    elif name == "seed":
        job["seed"] += 1
    elif name == "database" and "resource" in job:
        other.database["commit"] /= 4
    elif name == "fairness" and "readers" in lock:
        lock.update(readers="fair", order="fifo")
    return None if other == before else other


@dataclasses.dataclass
class Metrics:
    tps: float
    success: float
    worst_success: float  # of a role or an operation
    p99: float
    mean: float
    worst_mean: float
    longest: float
    is_burst: bool

    @staticmethod
    def of(run: Run) -> Metrics:
        def seconds(time: Any) -> float:
            return float(str(time or 0).removeprefix("> ")) / 1e9

        whole = run["writes"]["operation"] if run["writes"] else run["quantiles"]["response"]
        tail = next(q for q in whole["quantiles"] if q["q"] == 0.99)["value_ns"] or whole["max_ns"]
        write = seconds(run["writes"]["write_p50_ns"]) if run["writes"] else 0
        groups = [g for g in run["roles"] + run["operations"] if g["samples"]]
        return Metrics(run["tps"] or 0, run["success_rate"] or 0,
                       min((g["success_rate"] for g in groups), default=1), seconds(tail),
                       seconds(run["quantiles"]["response"]["mean_ns"]) + write,
                       max((seconds(g["response"]["mean_ns"]) for g in groups), default=0),
                       seconds(whole["max_ns"]), bool(run["burst"]))

    def improves_on(self, old: Metrics) -> bool:
        return (self.tps > 1.03 * old.tps or self.success > old.success + 0.003
                or self.worst_success > old.worst_success + 0.05 or self.p99 < 0.9 * old.p99
                or self.mean < 0.9 * old.mean or self.worst_mean < 0.9 * old.worst_mean)

    def far_exceeds(self, old: Metrics) -> bool:
        # The TPS of a burst depends on its one slowest attempt.
        has_more_tps = self.tps > 1.25 * old.tps and not old.is_burst
        # More clients take more attempts from a backlog, and finish them after the load has ended.
        has_more_success = self.success > old.success + 0.05 and (old.is_burst or self.tps > old.tps)
        return (has_more_tps or has_more_success
                or (self.tps > 0.95 * old.tps and self.success >= old.success
                    and self.mean < min(old.mean / 2, old.mean - 0.01)))


class System:
    def __init__(self, case: Case, play: Play) -> None:
        self.case, self.play = case, play
        self.run = self.result_of(case)
        self.metrics = Metrics.of(self.run)
        self.after = cache(self.measure)
        found = self.run["verdict"]["bottleneck"]
        self.causes = [cause for cause in (found, found["second"]) if cause] if found else []
        self.text = " | ".join(cause["text"] for cause in self.causes)

    def result_of(self, case: Case, *arguments: str) -> Run:
        played = self.play(dataclasses.replace(case, arguments=[*case.arguments, *arguments]))
        run: Run | None = played.saved("run.json")
        if run is None:
            raise RuntimeError(f"seed {case.seed} has no result: {played.text}")
        return run

    def measure(self, *names: str) -> Metrics | None:
        """Makes all the changes. None if the last one does not apply."""
        case, changed = self.case, None
        for name in names:
            changed = relieved(case, self.run, name)
            case = changed or case
        return Metrics.of(self.result_of(changed)) if changed else None

    def helps(self, name: str, first: str = "") -> bool:
        """The relief of a second cause may help only once that of the first is in place."""
        after = self.after(name)
        if after is None or after.improves_on(self.metrics):
            return after is not None
        if name == "trouble" and after.longest < self.metrics.longest / 2:
            return True  # a stall that hit few attempts shows only in the longest wait
        before, both = (self.after(first), self.after(first, name)) if first else (None, None)
        return before is not None and both is not None and both.improves_on(before)

    def helps_much(self, name: str) -> bool:
        after = self.after(name)
        return after is not None and after.far_exceeds(self.metrics)

    def always_lacks_clients(self) -> bool:
        """A stalled node hits a holder in some runs and not in others, so one pair is not enough."""
        is_stall = "start" in self.case.locks[LOCK].get("bad_node", {})
        pairs = [(self.after(*seeds) if seeds else self.metrics, self.after(*seeds, "clients"))
                 for seeds in (("seed",) * n for n in range(3 if is_stall else 1))]
        return all(old and new and new.far_exceeds(old) for old, new in pairs)

    def is_limited(self) -> bool:
        likely = CLAIMS.get(self.causes[0]["kind"], []) if self.causes else []
        return any(self.helps_much(name) for name in sorted((*RELIEFS, "trouble"), key=lambda n: n not in likely))

    def check_causes(self) -> Iterator[str]:
        # One stall hits another holder in each run, which can hide the effect of any change.
        first = "trouble" if self.case.job.get("faults") or "bad_node" in self.case.locks[LOCK] else ""
        for cause in self.causes:
            claims = CLAIMS.get(cause["kind"], [])
            confirmed = next((name for name in claims if self.helps(name, first)), "")
            if claims and not confirmed:
                yield f"cause: {'/'.join(claims)} does not help against {self.text}"
            for name, words in ADVICE.items():
                if re.search(words, cause["text"]) and not self.helps(name, first):
                    yield f"advice: {name} does not help against {self.text}"
            first = first or confirmed
            if cause["kind"] == "none" and "think" not in self.text and not cause["tail"]:
                for name in filter(self.helps_much, RELIEFS):
                    yield f"none: {name} helps much, against {self.text}"
        node = self.case.locks[LOCK].get("bad_node", {}).get("node")
        findings = " ".join(f["text"] for f in self.run["verdict"]["progress"]["unserved"])
        for blamed in set(re.findall(r"node(\d)", self.text + findings)) - {str(node)}:
            yield f"node: {blamed} is healthy, against {self.text} {findings}"

    def check_verdict(self) -> Iterator[str]:
        verdict, conclusion = self.run["verdict"], self.run["conclusion"]
        if conclusion["grade"] in ("fail", "error"):
            yield f"verdict: a healthy lock got {conclusion['headline']}"
        if self.metrics.worst_success < 0.5 and conclusion["grade"] == "pass" and not self.case.job.get("faults"):
            yield "verdict: a starved role got a plain PASS"
        load = self.case.job["load"]
        if verdict["saturated"] and "loop" in load:
            calm = self.after("trouble") or self.metrics
            has_passed = "delay" not in self.case.locks[LOCK].get("bad_node", {})
            if has_passed and calm.success == 1 and calm.p99 < 0.05:
                yield f"verdict: saturated, although the lock keeps up; {self.text}"
        is_own_choice = "clients" not in load and "--clients" not in self.text + str(verdict["reasons"])
        if is_own_choice and self.run["durations"]["queue_lag"]["count"] and self.always_lacks_clients():
            yield f"clients: lockmark's choice is a hidden limit, behind {self.text}"

    def check_what_if(self, found: Run) -> Iterator[str]:
        """The short runs leave out the faults, so the longer ones must too."""
        calm = copy.deepcopy(self.case)
        calm.job.pop("faults", None)
        if "start" in calm.locks[LOCK].get("bad_node", {}):
            return
        clients = f"--set=load.clients={self.run['run']['clients_per_instance']}"
        before = Metrics.of(self.result_of(calm, clients))
        for change in found["changes"]:
            if change["id"] != found["best"] and change["outcome"] != "no_effect":
                continue
            settings = [f"--set={setting}" for setting in change["settings"]]
            after = Metrics.of(self.result_of(calm, *([] if change["id"] == "clients" else [clients]), *settings))
            is_best = change["id"] == found["best"]
            if not is_best and after.p99 >= 0.9 * before.p99:
                after.mean = before.mean  # "no gain" is about the TPS, the success rate and p99
            if not after.improves_on(before) if is_best else after.far_exceeds(before):
                yield f"what-if: {change['name']} is not as in {found['text']}"


def play_system(draw: Random, seed: int, play: Play) -> tuple[list[str], list[str]]:
    """Every tenth seed tries `--what-if`, and so does each whose limit has no name without it."""
    system = System(draw_system(draw, seed), play)
    problems = [*system.check_verdict(), *system.check_causes()]
    kind = system.causes[0]["kind"] if system.causes else "unknown"
    is_limited = system.is_limited()
    is_named = is_limited and kind in CLAIMS and not problems
    seen = [kind] + ["limited"] * is_limited + ["named"] * is_named
    if seed % 10 == 0 or (is_limited and not is_named):
        found = system.result_of(system.case, "--what-if")["what_if"]
        wrong = list(system.check_what_if(found))
        problems += wrong
        seen.append("what-if")
        is_named = is_named or (is_limited and found["best"] is not None and not wrong)
    return problems, seen + ["named with what-if"] * is_named
