"""Compares what a dashboard displays with the JSON report of the command."""
import math
import re

# The displayed suffixes of each kind of value, with their factors.
TIME = {" ns": 1e-9, " µs": 1e-6, " ms": 1e-3, " s": 1, " min": 60}
RATE = {" /s": 1}
SHARE = {"%": 0.01}
NUMBER = {"": 1}
GRADES = {"pass": ("PASS", "green"), "qualified": ("PASS with reservations", "yellow"),
          "undecided": ("UNDECIDED", "yellow"), "error": ("ERROR", "red"),
          "fail": ("FAILED", "red")}


def check_grade(cell, grade):
    assert (cell.text, cell.color) == GRADES[grade], f"the report has {grade}, but not {cell}"


def _check_answer(cell, answer, grade):
    """The verdict of a gate or the answer of a study, which has the color of the grade."""
    if answer in ("PASS", "YES") and grade == "qualified":
        answer += " with reservations"
    elif answer == "YES" and grade != "pass":
        answer += f" (command {GRADES[grade][0]})"
    assert (cell.text, cell.color) == (answer, GRADES[grade][1]), (answer, grade, cell)


def check(cell, expected, suffixes, where):
    """The value must be exact, and the text must be that value, rounded, with the right unit."""
    problem = f"{where}: the report has {expected}, but the dashboard shows {cell}"
    if expected is None:
        assert cell is None or cell.text == "-", problem
    elif math.isinf(expected):
        assert cell and cell.text == ("not granted" if suffixes is TIME else "unbounded"), problem
    else:
        assert cell and math.isclose(cell.value, expected, rel_tol=1e-6, abs_tol=1e-9), problem
        text = re.fullmatch(r"(-?\d+\.?(\d*))(.*)", cell.text)
        assert text and text[3] in suffixes, problem
        error = abs(float(text[1]) - expected / suffixes[text[3]])
        assert error <= 0.51 / 10**len(text[2]), problem


def seconds(nanoseconds):
    """table.json has a text such as ">1000" for a percentile that falls among failed attempts."""
    if isinstance(nanoseconds, str):
        return math.inf
    return None if nanoseconds is None else nanoseconds / 1e9


def bucket_of(value):
    """The limits of the histogram bucket that contains a time in seconds."""
    limits = [0, 5e-5, *(f * 10.0**power for power in range(-4, 2) for f in (1, 2, 3, 5)), 60]
    limits.remove(50)
    return next(pair for pair in zip(limits, limits[1:]) if value <= pair[1])


def _table_figures(row):
    """For each result: its column, the title of its bar gauge, its value and its unit."""
    scenario, latency = row["scenario"], row["acquire_ns"]
    return [
        ("violations", None, row["violations"], NUMBER),
        ("throughput", f"Throughput: {scenario}", row["tps"], RATE),
        ("success", "Success", row["success_rate"], SHARE),
        ("p50", f"Response p50: {scenario}", seconds(latency["p50"]), TIME),
        ("p99", "Response p99", seconds(latency["p99"]), TIME),
        ("p99.9", None, seconds(latency["p999"]), TIME),
        ("hand-off p50", "Hand-off p50", seconds(row["handoff_ns"]), TIME),
        ("fairness", "Fairness", row["fairness"], NUMBER),
        ("commands per grant", "Commands per grant", row["commands_per_acquire"], NUMBER),
        (None, "Server commands per grant", row["server_commands_per_acquire"], NUMBER),
    ]


def check_table(view, rows, index):
    """`rows` is table.json, and `index` table_runs.json. Returns the number of compared values."""
    names = {run["run"]: run["row"] for run in index["runs"]}
    shown = view["Locks side by side"].by("row")
    compared = 0
    for row in (row for row in rows if row["measured"]):
        name = names[row["run"]]
        validity = ("INVALID" if not row["valid"] else
                    "limited by the load generator" if row["bound"] else "valid")
        assert shown[name]["validity"].text == validity, (row, shown[name])
        check_grade(shown[name]["grade"], row["grade"])
        check_grade(shown[name]["command's grade"], row["command_grade"])
        assert "green" not in (shown[name]["verdict"].color, shown[name]["validity"].color)
        assert shown[name]["runs"].value == list(names.values()).count(name), shown[name]
        assert (shown[name]["verdict"].text == "NOT HELD") == (row["violations"] > 0), shown[name]
        bar = name if validity == "valid" else f"{name} ({validity})"
        for column, gauge, expected, unit in _table_figures(row):
            if column:
                check(shown[name][column], expected, unit, f"{name}, {column}")
            if gauge:
                check(view[gauge].named().get(bar), expected, unit, f"{bar}, {gauge}")
            compared += (expected is not None) * (bool(column) + bool(gauge))
    unmeasured = [row for row in shown.values() if row["runs"].value == 0]
    assert len(unmeasured) == sum(not row["measured"] for row in rows), unmeasured
    return compared


def check_runs(view, runs):
    """`runs` maps the names of run folders to their run.json."""
    shown = view["Finished runs"].by("run")
    for name, run in runs.items():
        check_grade(shown[name]["grade"], run["conclusion"]["grade"])
        for column, expected, unit in [
                ("violations", run["verdict"]["violations"], NUMBER),
                ("throughput", run["tps"], RATE), ("success", run["success_rate"], SHARE),
                ("longest gap", seconds(run["longest_gap"]["length_ns"]), TIME)]:
            check(shown[name][column], expected, unit, f"{name}, {column}")


def check_latest_run(view, run):
    (described,) = view["Run"]
    assert described["run"].text == run["run"]["id"], described
    assert view["Phase"].only().text == "ended", view["Phase"]
    check(view["Throughput mean"].only(), run["tps"], RATE, "Throughput mean")
    check(view["Success"].only(), run["success_rate"], SHARE, "Success")
    for entry in run["quantiles"]["response"]["quantiles"]:
        if entry["q"] == 0.99 and entry["value_ns"] is not None:
            # The report's histogram has three digits, so a value may be in the adjacent bucket.
            exact = seconds(entry["value_ns"])
            low, high = bucket_of(exact * 0.99)[0], bucket_of(exact * 1.01)[1]
            assert low <= view["Response p99"].only().value <= high, (exact, view["Response p99"])


def _step_latency(step, q):
    value = next(e["value"] for e in step["quantiles_of_last_run"] if e["q"] == q)
    return value and (math.inf if value["at_least"] else value["s"])


def check_study(view, study, quantile, grade):
    """`grade` is that of the whole command."""
    name = f"{study['name']} on {study['topology']}"
    row = view["Capacity"].by("study")[name]
    _check_answer(row["answer"], study["answer"]["verdict"], grade)
    check_grade(row["command's grade"], grade)
    limit = study["limit_per_s"] or {}
    for column, expected in [
            ("wanted", study["wanted_per_s"]),
            ("confirmed", (study["highest_rate_per_s"] or {}).get("value")),
            ("limit", limit.get("value")), ("low", limit.get("low")),
            ("high", (limit["high"] or math.inf) if limit else None)]:
        check(row[column], expected, RATE, f"{name}, {column}")

    steps = study["probes"]
    for step, shown in zip(steps, view[f"{name}: Steps"], strict=True):
        assert shown["verdict"].text == step["verdict"], shown
        check(shown["offered"], step["rate_per_s"], RATE, "offered")
        check(shown["granted"], step["granted_per_s"], RATE, "granted")
        check(shown["median"], _step_latency(step, 0.5), TIME, "median")
        check(shown["objective's percentile"], _step_latency(step, quantile), TIME, "percentile")
    # Grafana draws a curve only if its x values ascend.
    for step, point in zip(sorted(steps, key=lambda s: s["granted_per_s"]),
                           view[f"{name}: Latency by throughput"], strict=True):
        check(point["granted"], step["granted_per_s"], RATE, "curve")
        for column, q in (("median", 0.5), ("objective's percentile", quantile)):
            latency = _step_latency(step, q)
            check(point[column], None if latency == math.inf else latency, TIME, "curve")
    for step, point in zip(sorted(steps, key=lambda s: s["rate_per_s"]),
                           view[f"{name}: Throughput by offered load"], strict=True):
        check(point["offered"], step["rate_per_s"], RATE, "curve")
        check(point["granted"], step["granted_per_s"], RATE, "curve")


def _changes(metric):
    """The change and its interval. A worsening is the ratio of worse to better, less 1."""
    def change(worsening):
        return 1 / (1 + worsening) - 1 if metric["higher_is_better"] else worsening

    found = metric["assessment"]
    estimate = change(found["worsening"])
    if metric["exact"]:
        return estimate, estimate, estimate
    worse = -math.inf if metric["higher_is_better"] else math.inf
    ends = (-worse if found["least"] in (None, -1) else change(found["least"]),
            worse if found["most"] is None else change(found["most"]))
    return estimate, min(ends), max(ends)


def check_gate(view, gate):
    _check_answer(view["Verdict"].only(), "INVALID" if gate["invalid"] else gate["verdict"],
                  gate["conclusion"]["grade"])
    check(view["Violations"].only(), gate["violations"], NUMBER, "violations")
    (sides,) = view["Sides"]
    assert [sides[side].text for side in ("baseline", "candidate", "pairs")] == [
        gate["baseline"], gate["candidate"], str(gate["pairs"])], sides
    rows = view["Changes"].by("metric") if gate["metrics"] else {}
    assert sorted(rows) == sorted(metric["name"] for metric in gate["metrics"]), rows
    for metric in gate["metrics"]:
        name = metric["name"]
        assert rows[name]["verdict"].text == metric["verdict"], rows[name]
        check(rows[name]["tolerated"], metric["tolerated"], SHARE, name)
        changes = _changes(metric) if metric["change_known"] else [None] * 3
        for column, expected in zip(("change", "low", "high"), changes):
            check(rows[name][column], expected, SHARE, f"{name}, {column}")
        panel, unit = (("Throughput", RATE) if name.endswith("throughput") else
                       ("Success", SHARE) if name == "success_rate" else
                       ("Cost", NUMBER) if name.endswith("_per_acquire") else ("Latency", TIME))
        for side in ("baseline", "candidate"):
            expected = seconds(metric[side]) if unit is TIME else metric[side]
            check(view[panel].named().get(f"{name} {side}"), expected, unit, f"{name}, {side}")
