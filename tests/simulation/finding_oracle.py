"""Decides from the record which findings a run must report, must not report, or may report."""
import functools
import itertools
import math
from collections import defaultdict

from record import total, union, without

MUST, MUST_NOT, EITHER = "must report", "must not report", "either"
# Anybody would notice a defect that keeps clients from a free key for the first time, and nobody
# could be sure of one that lasts for less than the second.
OBVIOUS, INVISIBLE = 1.25, 0.89
# After a fault, clients may need this long to connect again.
RECONNECTING = 3.6


def expectation(must, may):
    return MUST if must else EITHER if may else MUST_NOT


def aftermaths(faults, tail):
    return [(f.start - 0.6, f.end + RECONNECTING + tail) for f in faults]


def dry_spells(record, scope):
    """Yields (victim, start, requests): the requests of each period without a grant in a scope."""
    groups = defaultdict(list)
    for r in record.requests:
        groups[getattr(r, scope, None)].append(r)
    for victim, requests in groups.items():
        start, spell = -math.inf, []
        for r in sorted(requests, key=lambda r: r.end):
            spell.append(r)
            if r.granted:
                yield victim, start, spell
                start, spell = r.end, []
        if spell:
            yield victim, start, spell


def free_times(record, scope, start, request):
    """When the request waited although nothing stood in its way."""
    taken = [(h.start - 0.03, h.end + 0.03)
             for h in record.holds_of[request.key].during(request.start - 1, request.end + 1)]
    if scope == "client":  # it may also have lost a race, or slept until the next one
        taken += [(o.start - record.pause - 0.05, o.end)
                  for o in record.requests_for[request.key].during(request.start, request.end + 0.3)
                  if o is not request]
        taken += [(request.end - record.pause - 0.05, request.end)] if record.pause else []
    return list(without([(max(start, request.start), request.end)], taken))


def is_obvious(record, scope, start, spell):
    wronged = [r for r in spell if r.was_wronged]
    span = [(max(start, min(r.start for r in spell)), max(r.end for r in spell[-1:] + wronged))]
    if not wronged or total(span) < OBVIOUS:
        return False
    keys, expiry = {r.key for r in spell}, max(record.lease, 10)
    if scope == "client" and any(c.returned > start for key in keys for c in record.in_doubt[key]):
        return False  # the errors or the key are the finding
    users = {record.participant[r.client] for key in keys for r in record.requests_for[key].items}
    faults = [f for f in record.harmful if scope == "all" or f.participant in {None, *users}]
    excused = [*record.stalls, *aftermaths(faults, 0)]
    obvious = OBVIOUS + record.is_delayed
    if wronged[-1].end > record.window - (0 if spell[-1].granted else 0.5):
        excused.append((record.window, math.inf))
    else:  # the key may have had to expire
        excused += aftermaths([f for f in faults if start < f.end + RECONNECTING], expiry)
        excused += union(
            (c.sent, c.returned + expiry) for key in keys for c in record.in_doubt[key]
            if c.returned > start - 0.1 and (scope != "all" or record.harmful))
    if scope == "client" and total(without(span, excused)) > 4 + 25 * record.pause and sum(
            h.start > r.start for r in wronged
            for h in record.holds_of[r.key].during(r.start, r.end)) > 20 * record.clients:
        return True
    free, refusals = [], []
    for r in wronged[::1 + len(wronged) // 400]:
        own = free_times(record, scope, start, r)
        free += own
        if own == [(r.start, r.end)] and r.ending in ("busy", "deadline") and not any(
                a < r.end and r.start < b for a, b in excused + refusals[-1:]):
            refusals.append(own[0])
    if len(refusals) >= 6 and total(without([(refusals[0][0], refusals[-1][1])], excused)) > obvious:
        return True
    return total(union(free)) - total(span) + total(without(span, excused)) > obvious


@functools.lru_cache(1)
def obvious_victims(record):
    """The keys or clients, or None for everyone, that the lock plainly kept waiting."""
    scopes = ("key", "client", "all") if record.defect.get("kind") != "two_holders" else ()
    return {(scope, victim) for scope in scopes for victim, start, spell in dry_spells(record, scope)
            if is_obvious(record, scope, start, spell)}


def timeouts_on_free_keys(record):
    """The length of each timeout of a wronged request whose key nobody held meanwhile."""
    excused = [*record.stalls, *aftermaths(record.harmful, max(record.lease, 10))]
    timeouts = [r for r in record.requests if r.was_wronged and r.end - r.start > 0.1
                and r.ending in ("busy", "deadline")]
    return [r.end - r.start for r in timeouts if not any(a < r.end and r.start < b for a, b in excused)
            and free_times(record, "key", r.start, r) == [(r.start, r.end)]]


def may_look_unserved(record):
    """Whether the lock wronged anybody for long enough to be noticed."""
    if record.defect.get("kind") in ("two_holders", "lose"):
        return False
    for scope in ("key", "client", "all"):
        for _, start, spell in dry_spells(record, scope):
            waits = union((max(start, r.start), r.end) for r in spell)
            refusals = sum(r.ending in ("busy", "deadline") for r in spell)
            least = 0.1 if record.struck("leak") else INVISIBLE
            if waits[-1][1] - waits[0][0] > least and (total(waits) > least or refusals > 2) and any(
                    r.was_wronged for r in spell):
                return True
    timeouts = [r for r in record.requests if r.was_wronged and r.ending in ("busy", "deadline")
                and not record.holds_of[r.key].during(r.start, r.end)]
    return (any(c.was_wronged for c in record.probe_calls) or record.struck("hang")
            or any(c.was_wronged and c.operation == "release" and c.ending == "doubt"
                   for c in record.calls)
            or len(timeouts) > 2 and sum(r.end - r.start for r in timeouts) > INVISIBLE / 3)


def longest_gap(record):
    times = sorted([0, record.window, *(r.end for r in record.requests if r.granted)])
    return max(b - a for a, b in itertools.pairwise(times))


def expected_findings(record):
    def unexcused(calls, tail, faults=record.harmful):
        return [c for c in calls
                if not any(a < c.returned and c.sent < b for a, b in aftermaths(faults, tail))]

    failed = [c for c in record.calls if c.ending in ("doubt", "unavailable")]
    own_errors = [c for c in failed if c.was_wronged
                  and record.defect.get("kind") in ("error", "unavailable", "hang", "no_reconnect")]
    # Errors that begin with a fault and end are a slow recovery, which leaves the run valid.
    is_recovery = record.defect.get("end", 0) < record.window and not unexcused(own_errors[:1], 6)
    plain_errors = unexcused(own_errors, 0)
    lost = [c for c in record.calls if c.sent > 0 and (
        c.ending == "not owner" or c.operation == "renew" and c.ending == "doubt")]
    take_locks = [f for f in record.harmful if f.action != "pause" or f.end - f.start > 0.29]
    outlives_lease = record.defect.get("kind") == "long_lease" and record.orphans()
    overlaps = record.overlaps()
    long_timeouts = [] if failed or record.is_delayed else [
        t for t in timeouts_on_free_keys(record) if t > 0.15 + record.pause + 12 * record.rtt]
    blocks_for_good = record.defect.get("kind") == "stuck" or (
        record.defect.get("kind") == "refuse" and record.defect["rate"] == 1
        and record.defect["end"] > 1000 and record.defect["scope"] != "client")
    refused_stuck = blocks_for_good and any(
        r.was_wronged and r.ending in ("busy", "deadline")
        and not record.holds_of[r.key].during(r.end - 0.2, math.inf) for r in record.requests)
    last_tries = {(r.client, r.end) for r in record.requests if r.start < record.window}
    many = not is_recovery and sum((c.client, c.returned) in last_tries for c in plain_errors) > max(
        record.clients, 0.08 * record.attempts_due)
    return {
        # A hold does not count if its attempt then fails to get another key.
        "violation": expectation(overlaps and "operations" not in record.job, overlaps),
        "stuck": expectation(refused_stuck or outlives_lease and record.defect["by"] > 1000,
                             any(c.was_wronged for c in record.probe_calls)
                             and record.defect.get("kind") in ("stuck", "refuse", "long_lease")),
        "unserved": expectation(obvious_victims(record) or len(long_timeouts) > 6 or outlives_lease,
                                may_look_unserved(record)),
        "errors": expectation(len(plain_errors) > (record.clients if record.harmful else 0),
                              own_errors or unexcused(failed, 0)),
        "many errors": expectation(many, own_errors and (
            len(failed) > 0.04 * len(record.attempts) or longest_gap(record) > record.window / 2.5
            or sum(c.returned - c.sent for c in failed) > record.clients * record.window / 2.5)),
        "lost locks": expectation(
            [c for c in unexcused(lost, 3, take_locks)
             if c.was_wronged or "operations" not in record.job],
            lost and (record.defect or record.stalls or "operations" in record.job)),
    }


def reported_findings(run):
    verdict = run["verdict"]
    open_kinds = {o["kind"] for o in run["conclusion"]["obligations"] if o["state"] != "proven"}
    unexcused = verdict.get("unexcused") or ({} if run["faults"] else run["counts"])
    return {
        "violation": verdict["violations"] > 0,
        "stuck": verdict["stuck"],
        "unserved": "progress" in open_kinds,
        "errors": "no_errors" in open_kinds,
        "many errors": verdict["errors"]["many"],
        "lost locks": "advisory" in open_kinds and (
            unexcused.get("release_not_owner", 0) + unexcused.get("renewals_lost", 0) > 0),
    }


def is_true_without_a_defect(record, run):
    """A correct lock can starve a client, and a run can end before the lock has recovered."""
    named = run["verdict"]["progress"].get("unserved", [])
    if not named:
        return run["counts"]["granted"] == 0 or any(f["keys_never"] for f in run["faults"]) and (
            bool(record.harmful))
    named = [f for f in named if not (record.harmful and f["until_s"] > record.window - 1)]
    return all(f["client"] is not None and f["key"] is None and max(f["until_s"] - f["from_s"], sum(
        r.client == f["client"] and not r.granted and f["from_s"] <= r.end <= f["until_s"] + 1e-6
        for r in record.requests)) >= 3 for f in named)


def imitates_a_leak(record, key):
    """Whether by chance the key refused request after request, for just one lease."""
    return not (record.struck("hang") or record.struck("unavailable")) and any(
        before.start + 0.75 * record.lease < after.start < before.end + 1.25 * record.lease and sum(
        r.was_wronged for r in record.requests_for[key].during(before.end, after.start)) > 2
        for before, after in itertools.pairwise(record.holds_of[key].items))


def shows_leaks(record):
    """Whether clients plainly waited for the lease of a leaked key, again and again."""
    waits = {(r.key, r.end) for r in record.requests if r.granted and r.was_wronged and total(
        free_times(record, "key", r.start, r)[-1:]) > 0.6 + record.pause + 10 * record.rtt}
    return len(waits) > 3 and not (record.faults or record.stalls)


def check_names(record, run):
    """Whatever a finding says about a key, a client and a time must be true."""
    named = run["verdict"]["progress"].get("unserved", [])
    for f in named:
        inside = [r for r in record.requests if f["key"] in (None, r.key)
                  and f["client"] in (None, r.client)]
        if any(r.granted and f["from_s"] + 1e-6 < r.end < f["until_s"] - 1e-6 for r in inside):
            yield f"false statement: there was a grant, but {f['text']}"
        asked = [(r.start, r.end) for r in inside] + [
            (c.sent, c.returned) for c in record.probe_calls if c.key == f["key"]]
        if not any(start <= f["until_s"] and end >= f["from_s"] - 1e-6 for start, end in asked):
            yield f"false statement: nobody asked, but {f['text']}"
    leaked = {c.key for c in record.calls if c.operation == "release" and c.was_wronged}
    for f in named + run["verdict"]["progress"]["keys"]:
        if "leaks keys" in f["text"] and not (
                record.struck("leak") and f["key"] in leaked or imitates_a_leak(record, f["key"])):
            yield f"false leak: {f['text']}"
    if record.struck("leak") and shows_leaks(record) and all(f["kind"] != "leak" for f in named):
        yield f"unnamed leak: {run['conclusion']['headline']}"
    scope = record.defect["scope"] if record.defect.get("kind") == "refuse" else "key"
    victims = {victim for of, victim in obvious_victims(record) if of == scope != "all"}
    if scope == record.defect.get("scope") and record.struck("refuse"):
        victims &= set(record.defect["victims"])
    if victims and named and record.defect.get("kind") in ("refuse", "leak", "stuck"):
        names = {f.get(scope) for f in named + run["verdict"]["progress"]["keys"]}
        for f in (f for f in named if scope == "client" and f["kind"] == "blocked_key"):
            waiters = {r.client for r in record.requests_for[f["key"]].during(f["from_s"], f["until_s"])
                       if r.was_wronged}
            names |= waiters if len(waiters) > 1 else set()  # nobody can tell them from their key
        if not victims & names and all(f["kind"] != "outage" for f in named):
            yield f"wrong name: {scope} {victims} was not served, but {named[0]['text']}"


def check_findings(record, run, expected):
    for name, is_reported in reported_findings(run).items():
        if expected[name] == MUST and not is_reported:
            yield f"missed {name}: {run['conclusion']['headline']}"
        is_excused = name == "unserved" and is_true_without_a_defect(record, run)
        if expected[name] == MUST_NOT and is_reported and not is_excused:
            yield f"false {name}: {run['conclusion']['headline']}"
    if "operations" not in record.job and run["safety"]["certain_violations"] != record.overlaps():
        yield f"violations: {run['safety']['certain_violations']} instead of {record.overlaps()}"
    yield from check_names(record, run)
