"""Compares the numbers in a run.json with the record. Each check yields what is wrong."""
import itertools
import math
import statistics
from collections import Counter

from record import total, without

# A histogram has three significant digits.
PRECISION = 0.002
# A killed participant loses the counts of its last interval.
LOST_WITH_DEATH = 0.55


def seconds(nanoseconds):
    """A censored time is a text such as "> 1000"."""
    return float(str(nanoseconds).lstrip(">")) / 1e9


def outside(name, value, low, high=None):
    high = low if high is None else high
    if not low * (1 - PRECISION) - 1e-6 <= value <= high * (1 + PRECISION) + 1e-6:
        yield f"{name}: {value} instead of {low} to {high}"


def check_counts(record, run):
    """The record has no due times, so attempts at the edges of the window may or may not count."""
    stalled = max((end - start for start, end in record.stalls if start < 0.1), default=0)
    busy = {a.client for a in record.attempts if a.start < 0 and a.end > -0.2}
    is_crowded = len(busy) >= record.participant.count(0) and "loop" in record.job.get("load", {})
    backlog = record.window if is_crowded else 0
    first = 0.001 + stalled + backlog if record.attempts[0].start < 0 else 0
    possible = [a for a in record.before_cooldown if a.start >= 0]
    certain = [a for a in possible if first <= a.start < record.window - 1e-6
               and a.end < record.death[a.client] - LOST_WITH_DEATH - total_stall(record)]
    counts = run["counts"]
    groups = {("granted",): ("done",), ("unavailable",): ("unavailable",),
              ("doubt_deadline", "doubt_lost"): ("doubt",),
              ("refused_busy", "refused_deadline"): ("busy", "deadline")}
    for names, endings in groups.items():
        low, high = (sum(a.ending in endings for a in some) for some in (certain, possible))
        if "busy" in endings:
            low -= counts["in_flight_at_end"]
        if not low <= sum(counts[name] for name in names) <= high:
            yield f"counts: {names} should be {low} to {high} in {counts}"
    unsent = counts["in_flight_at_end"]
    if not len(certain) <= counts["attempts"] <= len(possible) + unsent:
        yield f"counts: {counts['attempts']} attempts instead of {len(certain)} to {len(possible)}"
    load = record.job.get("load", {})
    if load.get("loop") == "open" and min(record.death) == math.inf:
        due = float(load["rate"][:-2]) * record.window
        yield from outside("arrivals", counts["attempts"] + counts["dropped"], due - 1, due + 1)
    if counts["attempts"]:
        yield from outside("success rate", run["success_rate"],
                           counts["granted"] / (counts["attempts"] + counts["dropped"]))
    if counts["attempts"] == len(possible) and not unsent:
        yield from check_percentiles(record, run, possible)
        if possible == record.before_cooldown and min(record.death) == math.inf:
            yield from check_calls(record, run)


def steady_success_rate(record, wait):
    """Of the attempts that began a timeout before the window's end, and so met the full load."""
    last = record.window - wait
    return statistics.mean(a.granted for a in record.attempts if 0 <= a.start < last)


def check_calls(record, run):
    """For a run in which every call before the cooldown counts."""
    calls = [c for c in record.calls if c.sent < record.cooldown_from[c.client]]
    ended = Counter((c.operation, c.ending) for c in calls)
    right = {"release_doubt": ended["release", "doubt"], "renewals": ended["renew", "done"],
             "release_unavailable": ended["release", "unavailable"]}
    if "operations" not in record.job:
        right["release_not_owner"] = ended["release", "not owner"]
        right["tries"] = sum(c.operation == "acquire" for c in calls)
    for name, count in right.items():
        yield from outside(name, run["counts"][name], count)
    operations = record.before_cooldown + [c for c in calls if c.operation != "acquire"]
    yield from outside("failed operations", run["verdict"]["errors"]["failed_operations"],
                       sum(each.ending in ("doubt", "unavailable") for each in operations))


def total_stall(record):
    return sum(end - start for start, end in record.stalls)


def due_times(record, attempts):
    """Known only if the job fixes them, or if nothing can have delayed a start."""
    load = record.job.get("load", {})
    if "burst" in load:
        return [0] * len(attempts)
    if record.faults:
        return None
    if load.get("loop") == "open" and "backlog" not in load and attempts[0] is record.attempts[0]:
        rate = float(load["rate"][:-2])
        first = min(a.start - n / rate for n, a in enumerate(attempts))
        return None if record.stalls and min(record.stalls)[0] < 0.1 else [
            first + n / rate for n in range(len(attempts))]
    return [a.start for a in attempts] if "loop" not in load and not record.stalls else None


def check_percentiles(record, run, attempts):
    starts = {"service": [a.start for a in attempts], "response": due_times(record, attempts)}
    for series, begins in starts.items():
        if not begins:
            continue
        pairs = list(zip(attempts, begins, strict=True))
        # Attempts that start together, as after a stall, cannot be matched with their due times.
        is_ambiguous = series == "response" and record.stalls and "burst" not in record.job["load"]
        slack = total_stall(record) if is_ambiguous else 0
        times = sorted(a.end - begin for a, begin in pairs if a.granted)
        reported = run["quantiles"][series]
        for entry in reported["quantiles"]:
            rank, value = math.ceil(entry["q"] * len(attempts) - 1e-9), entry["value_ns"]
            if value is not None and isinstance(value, str) != (rank > len(times)):
                yield f"percentile: {series} {entry} with {len(times)} of {len(attempts)} granted"
            elif value is not None and rank <= len(times) and not (
                    slack and len(times) < len(attempts)):
                yield from outside(f"percentile: {series} {entry['q']}", seconds(value),
                                   times[rank - 1] - slack, times[rank - 1] + slack)
        if len(times) == len(attempts):
            yield from outside(f"mean: {series}", seconds(reported["mean_ns"]),
                               sum(times) / len(times))


def true_tps(record):
    if "burst" in record.job.get("load", {}):
        last = max(c.sent if c.operation == "release" else c.returned for c in record.calls)
        return sum(a.granted for a in record.attempts) / last
    return sum(a.granted and 0 <= a.end < record.window for a in record.attempts) / record.window


def check_rates(record, run):
    tps = true_tps(record)
    is_inexact = "burst" in record.job.get("load", {}) and (
        "operations" in record.job or record.stalls)
    if not is_inexact:
        yield from outside("TPS", run["tps"], tps)
    waits = [a for a in record.attempts if a.end > 0]
    if min(record.death) == math.inf:
        longest = run["quantiles"]["response"]["max_ns"]
        if not isinstance(longest, str) and any(
                not a.granted and a.start < record.window for a in waits):
            yield f"max: {longest} is exact, although a wait ended without a grant"
        is_exact = not (record.stalls or record.faults or "loop" in record.job.get("load", {}))
        yield from outside("max", seconds(longest),
                           max(a.end - a.start for a in waits if a.start < record.window),
                           max(a.end - a.start for a in waits) if is_exact else math.inf)
    if not record.stalls and "burst" not in record.job.get("load", {}):
        grants = sorted(a.end for a in waits if a.granted and a.end < record.window)
        yield from outside("longest gap", seconds(run["longest_gap"]["length_ns"]),
                           max(b - a for a, b in itertools.pairwise([0, *grants, record.window])))
    # A client that sleeps between tries may be paused or killed before it ends its attempt.
    asleep = sum(end - start + 0.2 for *_, start, end in record.stalls + record.faults)
    yield from outside("longest wait", seconds(run["fairness"]["longest_wait_ns"]),
                       max((a.end - a.start for a in waits if a.start < record.window), default=0),
                       max(a.end - a.start for a in waits) + asleep)


def waits_without_holder(record, fault):
    """The periods after the fault in which a request waited for a key without a healthy holder."""
    for r in (r for r in record.requests if r.end > fault.start):
        taken = [(h.start, h.end) for h in record.holds_of[r.key].during(r.start, r.end)
                 if record.participant[h.client] != fault.participant]
        for span in without([(max(r.start, fault.start), r.end)], taken):
            yield r, span


def recovery_bounds(record, fault):
    """The lock was certainly blocked until the first time, and had recovered by the second."""
    earliest, latest = first_grants(record, fault)
    for r, (start, end) in waits_without_holder(record, fault):
        if end - start > 0.8 and end > latest:
            latest = math.inf
        spans_fault = start < fault.start + 0.09 and end > fault.end and not record.stalls
        if fault.participant is None and spans_fault and r.granted and not r.was_wronged:
            earliest = max(earliest, end)
        is_victim = record.participant[r.client] == fault.participant
        taken = [(h.start, h.end) for h in record.holds_of[r.key].during(start, end)]
        if r.ending != "doubt" and not (is_victim or r.was_wronged):
            earliest = max([earliest, *(b for a, b in without([(start, end)], taken) if a < fault.end
                                        and total(without([(a, b)], record.stalls)) > 1.5)])
    for c in record.calls:
        if c.ending in ("doubt", "unavailable", "died") and c.returned >= fault.start:
            holds = record.holds_of[c.key].items
            latest = max(latest, next((h.start for h in holds if h.start > c.returned), math.inf))
        if c.ending == "unavailable" and c.operation == "release" and fault[:2] == ("cut", None):
            granted = max(h.start for h in record.holds_of[c.key].items if h.start <= c.sent)
            earliest = max(earliest, granted + record.lease - 0.05 - total_stall(record))
    return earliest, latest


def first_grants(record, fault):
    """Bounds from the next grants of the keys that the fault hit at once."""
    def next_grant(calls, after):
        return min((c.returned for c in calls if c.operation == "acquire" and c.ending == "done"
                    and c.returned > after), default=math.inf)

    calls = record.calls + record.probe_calls
    if fault.participant is None:
        is_busy = any(fault.start < r.end and r.start < fault.start + 0.1 and r.end > fault.end
                      for r in record.requests if r.key % record.shards == 0)
        is_late = any(start <= fault.end and fault.start <= end for start, end in record.stalls)
        hit = {c.key for c in calls if c.returned > fault.start and c.sent < fault.end + 0.1}
        blocked = [c.returned for c in calls if c.key in hit and (
            c.ending != "done" or c.returned - c.sent > 0.1)]
        latest = max((next_grant([c for c in calls if c.key == key], fault.end + 0.1)
                      for key in hit), default=math.inf)
        if max(blocked, default=0) <= fault.end + 0.1 and record.job.get("keys") == "unique":
            latest = next_grant(calls, fault.end + 0.2)
        return fault.end if is_busy and not is_late else fault.start, latest
    keys = [h.key for holds in record.holds.values() for h in holds
            if record.participant[h.client] == fault.participant and h.start <= fault.start <= h.end]
    is_private = record.job.get("keys") in ("own", "unique")
    if not keys or is_private and fault.action != "kill":
        return fault.start, math.inf
    back = max(next_grant([c for c in calls if c.key == key], fault.start) for key in keys)
    awaited = {c.key for c in calls if c.ending == "died"} if fault.action == "kill" else set()
    for key in awaited:  # a dead waiter gets its turn, and keeps the key for a lease
        for before, after in itertools.pairwise(record.holds_of[key].items):
            has_waiter = any(r.start < before.end and r.end >= after.start
                             for r in record.requests_for[key].during(before.end, before.end))
            if (fault.start < before.end < fault.start + record.lease and has_waiter
                    and after.start - before.end > 1.5 + total_stall(record)):
                back = max(back, after.start)
    return back, math.inf if any(
        c.key not in keys or c.operation == "acquire" for doubts in record.in_doubt.values()
        for c in doubts if abs(c.sent - fault.start) < 0.1 or c.ending == "died") else back


def check_lost_keys(record, fault, reported):
    """The keys that were not granted again, by the load or by the probe."""
    regained = {c.key for c in record.calls + record.probe_calls
                if c.operation == "acquire" and c.ending == "done" and c.returned > fault.start}
    lost = {h.key for h in record.orphans() if h.end == fault.start} - regained
    yield from outside("keys never granted", reported["keys_never"], len(lost), reported["keys"])


def check_recovery(record, run):
    for fault, reported in zip(record.faults, run["faults"], strict=True):
        yield from check_lost_keys(record, fault, reported)
        if record.has_gapless_failover and record.rtt < 0.01:
            yield from outside("recovery", seconds(reported["recovery_ns"]), 0, 0.2)
        if fault not in record.harmful or record.defect or fault.end > record.window:
            continue
        earliest, latest = recovery_bounds(record, fault)
        is_unaffected = not record.probe_calls and all(
            end - start < 0.05 and r.ending in ("done", "died")
            for r, (start, end) in waits_without_holder(record, fault))
        if is_unaffected and not record.stalls:
            yield from outside("blocked", seconds(reported["blocked_ns"]), 0, 0.2)
        if reported["recovery_ns"] is not None:
            yield from outside("recovery", seconds(reported["recovery_ns"]),
                               earliest - fault.start, latest - fault.start)
        elif latest < record.window:
            yield f"recovery: none, but the lock was back at {latest}"


def check_numbers(record, run):
    if run["run"]["complete"] and record.attempts:
        for check in (check_counts, check_rates, check_recovery):
            yield from check(record, run)
