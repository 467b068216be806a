#!/usr/bin/env python3
"""The progress meter for CTest: prints "DONE TOTAL REMARK", as deploy/progress.sh expects.

Usage: ctest_progress.py LOG JOBS

Each line of LOG starts with its Unix time, and LOG.plan has CTest's JSON list of the tests.
The longest tests start first, so counting tests would mislead. The time left is the time that the
unfinished tests typically take, scaled by how the finished ones compared with their typical times.
"""

import json
import re
import sys
import time
from dataclasses import dataclass
from pathlib import Path

# For tests that tests/typical_seconds.txt does not list.
DEFAULT_SECONDS = 3.0
# The scale starts at 1, with the weight of this many seconds of finished tests.
PRIOR_SECONDS = 60.0
# A test that is overdue is expected to need this share of its running time again.
OVERDUE_SHARE = 0.1

STARTED = re.compile(r"^(\d+) +Start +\d+: (\S+)$", re.MULTILINE)
FINISHED = re.compile(r"^\d+ +\d+/\d+ Test +#\d+: (\S+) \.*(.*?)([\d.]+) sec$", re.MULTILINE)


@dataclass(frozen=True)
class PlannedTest:
    seconds: float
    slots: int  # how many of CTest's parallel jobs it occupies


def read_plan(text: str, jobs: int) -> dict[str, PlannedTest]:
    plan = {}
    for test in json.loads(text)["tests"]:
        values = {each["name"]: each["value"] for each in test["properties"]}
        slots = jobs if values.get("RUN_SERIAL") else min(jobs, values.get("PROCESSORS", 1))
        plan[test["name"]] = PlannedTest(values.get("COST", DEFAULT_SECONDS), slots)
    return plan


def progress(plan: dict[str, PlannedTest], jobs: int, log: str, now: float) -> str:
    started = {name: int(second) for second, name in STARTED.findall(log)}
    results = [result for result in FINISHED.findall(log) if result[0] in plan]
    took = {name: float(seconds) for name, _, seconds in results}
    typical = sum(plan[name].seconds for name in took)
    scale = (PRIOR_SECONDS + sum(took.values())) / (PRIOR_SECONDS + typical)

    alone = shared = longest = 0.0
    overdue = []
    for name, test in plan.items():
        if name in took:
            continue
        running = now - started.get(name, now)
        left = max(scale * test.seconds - running, OVERDUE_SHARE * running)
        if running > scale * test.seconds:
            overdue.append(name)
        if test.slots == jobs:
            alone += left
        else:
            shared += left * test.slots / jobs
            longest = max(longest, left)

    remark = f"{len(took)} of {len(plan)}"
    if failed := [name for name, outcome, _ in results if outcome.strip() != "Passed"]:
        remark += f"; failed: {', '.join(failed)}"
    done = now - min(started.values(), default=now)
    if overdue and len(overdue) + len(took) == len(plan):
        return f"{done:.0f} 0 {remark}; waiting for {', '.join(overdue)}"
    return f"{done:.0f} {done + alone + max(shared, longest):.0f} {remark}"


def main() -> None:
    log, jobs = Path(sys.argv[1]), int(sys.argv[2])
    plan = read_plan(Path(f"{log}.plan").read_text(), jobs)
    print(progress(plan, jobs, log.read_text(errors="replace"), time.time()))


if __name__ == "__main__":
    main()
