"""Decides whether host noise explains a command's exit status 3.

Tests share their machine, so a healthy run can be INVALID. But status 3 also means that a lock
granted nothing, that calls failed, or that the load was not delivered. The saved results tell these
apart. C++ tests call this as `host_noise.py FOLDER SINCE`, which prints any other cause.
"""
import json
import sys
from pathlib import Path

# File times come from a coarser clock than time.time().
CLOCK_TICK_S = 0.01
# Obligations that can only add a reservation while they are unknown, or in any state.
RESERVATIONS_IF_UNKNOWN = {"exclusion", "progress", "one_target"}
RESERVATIONS = {"no_errors", "lock_probe", "full_speed", "advisory"}
# A gate or a rate search leaves these unknown if its samples vary too much.
STATISTICAL = {"no_regression", "some_rate", "required_rate"}
# Obligations that an INVALID run spoils.
OF_TIMINGS = {"valid_timings", "load_delivered", "limit"}
# Reasons that show a busy host, and the shortfalls that such a host can cause.
BUSY_HOST = {"starved", "steal", "throttled", "cpu_waiting", "machine_suspended"}
LATE_LOAD = {"too_few_begun", "too_few_clients", "generator_fell_behind", "machine_suspended"}


def undecided(conclusion):
    """The obligations that led to status 3. One without a text was never reached."""
    return [o for o in conclusion["obligations"]
            if o["state"] != "proven" and o["text"] and o["kind"] not in RESERVATIONS
            and not (o["state"] == "unknown" and o["kind"] in RESERVATIONS_IF_UNKNOWN)]


def has_enough_clients(run):
    """Whether the clients could deliver the offered rate if nothing ever delayed them."""
    # Stalls raise the mean of the uncontended acquires, and queues raise the median of all.
    acquire = ((run["waits"] or {}).get("lone_acquire_ns"),
               run["quantiles"]["service"]["quantiles"][0]["low_ns"])
    cycle_ns = min(time if isinstance(time, int | float) else 0 for time in acquire)
    cycle_ns += run["durations"]["hold"]["p50_ns"] or 0
    clients = run["run"]["instances"] * run["run"]["clients_per_instance"]
    return (run["harness"]["offered_per_s"] or 0) * cycle_ns / 1e9 <= clients


def is_noisy(run):
    """Whether the host alone made this run INVALID, or left its limits undecided."""
    verdict = run["verdict"]
    reasons = [message["id"] or "" for message in verdict["messages"]]
    stalls = {reason for reason in reasons if reason.endswith("_froze")}
    if any(o["kind"] not in OF_TIMINGS or (o["kind"], o["state"]) == ("load_delivered", "unknown")
           for o in undecided(run["conclusion"])):
        return False
    if "too_few_clients" in reasons and not has_enough_clients(run):
        return False
    if {"many_errors", "many_unexcused_errors"}.intersection(reasons) and not stalls:
        return False
    if verdict["incomplete"] and stalls:
        # A stall can cover the whole measurement, so it needs no grant. Shortfalls come first.
        return run["samples"] == 0 or reasons[0] in {
            *stalls, *BUSY_HOST, *LATE_LOAD, "littles_law", "long_pipe", "late_host"}
    if run["counts"]["granted"] == 0 and not run.get("standby"):
        return False
    if verdict["valid"]:
        return all("host noise may be" in o["text"] or "lockmark was the limit" in o["text"]
                   for o in undecided(run["conclusion"]))
    was_busy = stalls or BUSY_HOST.intersection(reasons) or verdict.get("noise", {}).get("source") == "host"
    return verdict["only_noise"] or bool({*LATE_LOAD, "late_host"}.intersection(reasons) and was_busy)


def read(file):
    return json.loads(file.read_text(encoding="utf-8"))


def command_was_noisy(verdict_file):
    folder = verdict_file.parent
    kinds = {o["kind"] for o in undecided(read(verdict_file))}
    if kinds == {"conformance"}:
        return any("the machine or the server stalled" in case["finding"]
                   for case in read(folder / "audit.json")["cases"])
    runs = [run for run in map(read, folder.rglob("run.json"))
            if run["run"]["complete"] and "conclusion" in run]
    spoiled = [run for run in runs if run["conclusion"]["exit_status"] == 3]
    if not runs or not kinds or not all(map(is_noisy, spoiled)):
        return False
    return kinds <= (STATISTICAL | OF_TIMINGS if spoiled else STATISTICAL)


def other_cause(folder, since=0):
    """Returns None if noise explains every status 3 that was saved below `folder` since then."""
    def saved(pattern):
        return [(file, read(file)) for file in Path(folder).rglob(pattern)
                if file.stat().st_mtime >= since - CLOCK_TICK_S]

    found = [(verdict["headline"], command_was_noisy(file))
             for file, verdict in saved("*_verdict.json") if verdict["exit_status"] == 3]
    found += [(f"{run['conclusion']['headline']} {run['verdict']['reasons']}", is_noisy(run))
              for _, run in saved("run.json") if run["run"]["status"] != "running"
              and run.get("conclusion", {}).get("exit_status") == 3]
    if not found:
        return f"no result in {folder} has this status"
    return "; ".join(headline for headline, is_noise in found if not is_noise) or None


def failure(status, folder, since=0):
    """Says what is wrong, unless the status is 0, or 3 because of host noise."""
    if status != 3:
        return f"exit status {status}" if status else None
    cause = other_cause(folder, since)
    return cause and f"exit status 3 is not due to host noise: {cause}"


def assert_passed_or_noisy(done, folder, since=0):
    """`done` is a CompletedProcess that started at `since` and saved its results below `folder`."""
    problem = failure(done.returncode, folder, since)
    assert problem is None, f"{done.args}: {problem}\n{done.stdout}\n{done.stderr}"


if __name__ == "__main__":
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    sys.exit(failure(3, sys.argv[1], float(sys.argv[2])))
