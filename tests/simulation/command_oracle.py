"""Checks what a whole command concluded: its grade, exit status, limits and text."""
import statistics

from finding_oracle import MUST, MUST_NOT, check_findings, expected_findings
from generator import LOCK, OTHER_LOCK
from number_oracle import check_numbers, outside, recovery_bounds, true_tps

GRADES = ["fail", "error", "undecided", "qualified", "pass"]
STATUSES = dict(zip(GRADES, (1, 2, 3, 0, 0), strict=True))
BEST_GRADE_WITH = {"violation": "fail", "stuck": "fail", "many errors": "undecided"}


def limit_is_met(record, metric, bound):
    """None if the record leaves it open."""
    attempts = [a for a in record.before_cooldown if a.start >= 0]
    if metric == "recovery":
        if not record.harmful:
            return None
        fault = record.harmful[0]
        earliest, latest = (t - fault.start for t in recovery_bounds(record, fault))
        return None if record.defect or earliest <= bound <= latest else latest < bound
    if metric == "p90":
        slow = sum(not a.granted or a.end - a.start > bound * 1.01 for a in attempts)
        return False if slow > 0.12 * max(record.attempts_due, len(attempts)) else None
    if metric == "max":
        if any(not a.granted or a.end - a.start > bound for a in attempts):
            return False
        is_exact = record.job["load"].keys() <= {"instances", "clients", "think"}
        return True if is_exact and not record.stalls and attempts == record.before_cooldown else None
    if record.attempts_due > len(attempts) and metric == "success_rate":
        return None
    value = true_tps(record) if metric == "tps" else statistics.mean(a.granted for a in attempts)
    return None if abs(value / bound - 1) < 0.02 else value > bound


def check_grade(case, record, run, expected):
    conclusion = run["conclusion"]
    grade, headline = conclusion["grade"], conclusion["headline"]
    for name in (name for name in expected if expected[name] == MUST):
        if GRADES.index(grade) > GRADES.index(BEST_GRADE_WITH.get(name, "qualified")):
            yield f"grade: {headline}, despite {name}"
    if any(f.action == "fail_over" and f.end > record.window for f in record.faults):
        if not conclusion["exit_status"]:
            yield f"grade: {headline}, although the fault came after the load"
        return
    states = [o["state"] for o in conclusion["obligations"] if o["kind"] == "limit"]
    met = limit_is_met(record, *case.limit) if case.limit else None
    if met is not None and ("refuted" if met else "proven") in states:
        yield f"limit: {case.limit} is {states}: {headline}"
    if grade == "fail" and "refuted" not in states and (
            expected["violation"] == expected["stuck"] == MUST_NOT):
        yield f"grade: {headline}, for a correct lock"
    granted = sum(a.granted for a in record.before_cooldown) / max(1, len(record.before_cooldown))
    if grade == "pass" and granted < 0.85 and not record.harmful:
        yield f"grade: PASS, although {granted:.0%} of the attempts were granted"
    is_calm = granted == 1 and not (record.stalls or record.harmful or case.limit) and all(
        e == MUST_NOT for e in expected.values()) and max(
        a.end - a.start for a in record.attempts) < 0.1
    if is_calm and conclusion["exit_status"] and not run["verdict"]["incomplete"]:
        yield f"grade: {headline}, for a healthy system"


def check_stalls(stalled, calm):
    """A stall can outlast a lease. Apart from that, it must not make a correct lock fail."""
    record, run = stalled.runs[0]
    is_clear = calm.status == 0 and not record.was_wronged and not record.overlaps() and all(
        a.granted and a.end - a.start < 0.05 for a in calm.runs[0][0].attempts)
    if is_clear and (stalled.case.limit[0] != "tps" or calm.runs[0][1]["tps"] > 32):
        yield f"stall: {run['conclusion']['headline']}"


def check_table(played):
    for row in played.saved("table.json"):
        rates = [true_tps(record) for record, run in played.runs if record.lock == row["lock"]]
        runs = [run for record, run in played.runs if record.lock == row["lock"]]
        if "burst" not in played.case.job["load"] and all(r["verdict"]["valid"] for r in runs):
            yield from outside("table TPS", row["tps"], statistics.median(rates))
        if bool(row["violations"]) != any(run["verdict"]["violations"] for run in runs):
            yield f"table: {row['violations']} violations in {row['lock']}"


def check_gate(played):
    is_worse = played.case.locks[LOCK] != played.case.locks[OTHER_LOCK]
    if played.status != (1 if is_worse else 0):
        yield f"gate: status {played.status}: {played.conclusion['headline']}"


def check_capacity(played):
    lock, study = played.case.locks[LOCK], played.saved("capacity.json")
    if study is None:
        yield f"capacity: {played.conclusion['headline']}"
        return
    most = lock["quota"] or 1 / (2 * lock["service"])  # an acquire and a release
    verdict, can = study["answer"]["verdict"], played.case.limit[1] < most
    right = ("NO", "UNKNOWN") if lock["defect"] else ("YES",) if can else ("NO",)
    if verdict not in right or played.status != {"YES": 0, "NO": 1, "UNKNOWN": 3}[verdict]:
        yield f"capacity: {study['answer']} for {played.case.limit} of {most:.0f}/s"
    if confirmed := (study["highest_rate_per_s"] or {}).get("value"):
        yield from outside("capacity: confirmed rate", confirmed, 0, 0 if lock["defect"] else most)


def check_text(played):
    conclusion = played.conclusion
    if played.status != STATUSES[conclusion["grade"]]:
        yield f"status: {played.status} for {conclusion['headline']}"
    if played.case.command != "run":
        return
    shown = "".join(played.text.split())
    unserved = played.runs[0][1]["verdict"]["progress"].get("unserved", [])
    wanted = [conclusion["headline"].split(":")[0]]
    if conclusion["grade"] == "qualified":
        wanted += [finding["text"][:40] for finding in unserved[:1]]
    yield from (f"text: '{w}' is missing" for w in wanted if "".join(w.split()) not in shown)


def judge(played):
    """Returns what is wrong, and the expected findings of each run."""
    if played.conclusion is None:
        return [f"no result: status {played.status}: {played.text[-300:]}"], []
    problems, expectations = list(check_text(played)), []
    for record, run in played.runs:
        if record.job.get("give_up_after") == "1s":
            is_lost = record.defect["end"] > 1000
            if is_lost != (run["run"]["status"] == "server_lost"):
                problems.append(f"ending: {run['conclusion']['headline']}")
            if is_lost:
                continue
        expected = expected_findings(record)
        expectations.append(expected)
        problems += check_numbers(record, run)
        problems += check_findings(record, run, expected)
        problems += check_grade(played.case, record, run, expected)
        # A table may leave out an INVALID run, but it must not pass without a word.
        for name in (name for name in expected if expected[name] == MUST):
            best = BEST_GRADE_WITH.get(name, "qualified")
            if played.case.command == "table" and best == "undecided":
                best = "qualified"
            if GRADES.index(played.conclusion["grade"]) > GRADES.index(best):
                problems.append(f"command grade: {played.conclusion['headline']}, despite {name}")
    check = {"table": check_table, "gate": check_gate, "capacity": check_capacity}
    problems += check.get(played.case.command, lambda _: [])(played)
    return problems, expectations
