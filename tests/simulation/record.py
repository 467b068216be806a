"""What really happened in a run, from the calls that the model server saw.

Times are in seconds since the measurement began.
"""
import bisect
import itertools
import math
import re
from collections import defaultdict, namedtuple
from dataclasses import dataclass

Call = namedtuple("Call", "operation client key sent returned deadline joins ending was_wronged")
Fault = namedtuple("Fault", "action participant start end")
Hold = namedtuple("Hold", "client key start end")


@dataclass
class Request:
    """The tries of one attempt for one key, or all those of an attempt."""
    client: int
    key: int
    start: float
    end: float
    ending: str
    was_wronged: bool

    @property
    def granted(self):
        return self.ending == "done"


def union(spans):
    merged = []
    for start, end in sorted(spans):
        if merged and start <= merged[-1][1]:
            merged[-1] = merged[-1][0], max(merged[-1][1], end)
        elif end >= start:
            merged.append((start, end))
    return merged


def without(spans, holes):
    """The parts of the spans that lie in no hole."""
    holes = union(holes)
    for start, end in union(spans):
        rest = start
        for first, last in holes:
            if last > rest and first < end:
                if first > rest:
                    yield rest, first
                rest = last
        if rest < end:
            yield rest, end


def total(spans):
    return sum(end - start for start, end in spans)


class Spans:
    """Finds the spans that touch a period without looking at all of them."""

    def __init__(self, items):
        self.items = sorted(items, key=lambda item: item.start)
        self.ends = list(itertools.accumulate((item.end for item in self.items), max))

    def during(self, start, end):
        last = bisect.bisect_right(self.items, end, key=lambda item: item.start)
        return [i for i in self.items[bisect.bisect_left(self.ends, start):last] if i.end >= start]


class Record:
    def __init__(self, saved, case):
        self.lock, self.window, self.lease = saved["lock"], saved["window"], saved["lease"]
        self.clients = saved["instances"] * saved["clients"]
        self.participant = [client // saved["clients"] % saved["participants"]
                            for client in range(self.clients)]
        self.faults = [Fault(*row) for row in saved["faults"]]
        deaths = {f.participant: f.start for f in self.faults if f.action == "kill"}
        self.death = [deaths.get(p, math.inf) for p in self.participant]
        calls = [Call(*row) for row in saved["calls"]]
        self.probe_calls = [c for c in calls if c.client >= self.clients and c.sent > 0]
        self.calls = [c if c.returned is not None
                      else c._replace(returned=self.death[c.client], ending="died")
                      for c in calls if c.client < self.clients]
        self.requests, self.attempts = self._group(by_key=True), self._group(by_key=False)
        self.holds = self._holds()
        by_key = defaultdict(list)
        for request in self.requests:
            by_key[request.key].append(request)
        self.requests_for = {key: Spans(requests) for key, requests in by_key.items()}
        self.holds_of = {key: Spans(self.holds[key]) for key in by_key}
        self.in_doubt = defaultdict(list)
        for call in self.calls:
            if call.ending in ("doubt", "died"):
                self.in_doubt[call.key].append(call)
        self.was_wronged = any(c.was_wronged for c in self.calls)

        self.job, self.stalls = case.job, [tuple(stall) for stall in case.stalls]
        self.defect = case.locks[self.lock]["defect"] or {}
        self.shards = case.locks[self.lock].get("shards", 1)
        self.has_gapless_failover = "fails_over_without_gap" in case.locks[self.lock]
        self.rtt = case.locks[self.lock]["rtt"]
        # Enough to slow a busy key down, but not to make a call fail.
        self.is_delayed = any(f.get("by") == "21ms" or "every" in f
                              for f in case.job.get("faults", []))
        self.rtt += 0.042 * self.is_delayed
        self.harmful = [f for f in self.faults if f.action not in ("delay", "jump_clock")
                        and not (f.action == "stall" and f.participant is None)]
        polls = case.locks[self.lock]["order"] == "poll" or case.locks[self.lock]["quota"]
        retry = case.job.get("retry", "20ms") if polls else ""
        self.pause = max(map(int, re.findall(r"(\d+)ms", retry)), default=0) / 1000
        load = case.job.get("load", {})
        self.cooldown_from = self._cooldown_from(load)
        # Also those of the warm-up.
        self.before_cooldown = [a for a in self.attempts if a.start < self.cooldown_from[a.client]]
        # An open loop may have had more arrivals than it could start. This is an upper bound.
        has_backlog = "loop" in load and self.before_cooldown[-1].start > self.window + 0.001
        self.attempts_due = 100 * self.window if has_backlog else len(self.before_cooldown)

    def _cooldown_from(self, load):
        """By client, the start of its first attempt that was certainly due after the window."""
        pauses = self.stalls + [(f.start, f.end) for f in self.faults if f.action == "pause"]
        delayed_until = max((b for a, b in union(pauses) if a <= self.window), default=0)
        # An open loop's client goes straight on to the backlog, or to the rest of its session.
        gaps = [0, int(load.get("think", "0ms")[:-2]) / 1000] if "loop" in load else []
        busy = {(c.client, round(c.returned + gap, 9)) for c in self.calls for gap in gaps}
        first = [math.inf] * self.clients
        for a in self.attempts:
            was_queued = (a.client, a.start) in busy
            if a.start > max(self.window, delayed_until) + 1e-6 and not was_queued:
                first[a.client] = min(first[a.client], a.start)
        return first

    def struck(self, kind):
        return self.defect.get("kind") == kind and self.was_wronged

    def orphans(self):
        """The holds that ended with the death of their client."""
        return [h for holds in self.holds.values() for h in holds if h.end == self.death[h.client]]

    def _group(self, by_key):
        """The tries of an attempt share their deadline, and further keys join the first."""
        found, latest = [], {}
        for c in self.calls:
            if c.operation != "acquire":
                continue
            before, request = latest.get(c.client, (None, None))
            continues = before and (c.joins or c.deadline == before.deadline)
            if not continues or (by_key and c.key != before.key):
                request = Request(c.client, c.key, c.sent, 0, "", False)
                found.append(request)
            request.end, request.ending = c.returned, c.ending
            request.was_wronged |= c.was_wronged
            latest[c.client] = c, request
        return found

    def _holds(self):
        """By key. All the holds of an attempt end with its first release."""
        holds, held = defaultdict(list), defaultdict(list)

        def end_holds(client, at):
            for c in held.pop(client, []):
                holds[c.key].append(Hold(client, c.key, c.returned, at))

        for c in self.calls:
            if c.operation == "acquire" and c.ending == "done":
                held[c.client].append(c)
            elif c.operation == "release":
                end_holds(c.client, c.sent)
        for client in list(held):
            end_holds(client, self.death[client])
        return holds

    def overlaps(self):
        count = 0
        for holds in self.holds.values():
            ends = []
            for hold in sorted(holds, key=lambda h: h.start):
                ends = [end for end in ends if end > hold.start]
                count += len(ends) if hold.end > hold.start else 0
                ends.append(hold.end)
        return count
