"""Compares what a dashboard displays with the JSON report of the command."""
import math
import re

# The displayed suffixes of each kind of value, with their factors.
TIME = {" ns": 1e-9, " µs": 1e-6, " ms": 1e-3, " s": 1, " min": 60}
RATE = {"": 1}
FACTOR = {" x": 1}
SHARE = {"%": 0.01}
NUMBER = {"": 1}
GRADES = {"pass": ("PASS", "green"), "qualified": ("PASS with reservations", "yellow"),
          "undecided": ("UNDECIDED", "yellow"), "error": ("ERROR", "red"),
          "fail": ("FAILED", "red")}
GATE_METRICS = {"acquire_p50": "p50", "acquire_p99": "p99", "pooled_p99": "pooled p99",
                "throughput": "TPS", "total_throughput": "total TPS",
                "success_rate": "success rate", "handoff_p50": "hand-off p50",
                "commands_per_acquire": "commands", "round_trips_per_acquire": "round trips",
                "server_commands_per_acquire": "server commands"}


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
        text = re.fullmatch(r"(-?\d+\.?(\d*))(.*)", cell.text.replace(",", ""))
        assert text and text[3] in suffixes, problem
        assert suffixes is not RATE or not re.match(r"\d{4}", cell.text), problem
        error = abs(float(text[1]) - expected / suffixes[text[3]])
        assert error <= 0.51 / 10**len(text[2]), problem


def seconds(nanoseconds):
    """table.json has a text such as ">1000" for a percentile that falls among failed attempts."""
    if isinstance(nanoseconds, str):
        return math.inf
    return None if nanoseconds is None else nanoseconds / 1e9


def _table_figures(row):
    """For each result: its column, its value and its unit."""
    latency = row["acquire_ns"]
    return [
        ("violations", row["violations"], NUMBER),
        ("TPS", row["tps"], RATE),
        ("success rate", row["success_rate"], SHARE),
        ("p50", seconds(row["latency_p50_ns"]), TIME),
        ("p99", seconds(row["latency_p99_ns"]), TIME),
        ("lost updates", row["lost_updates"], NUMBER),
        ("oversold", row["oversold"], NUMBER),
        ("unserved clients", row["unserved_clients"], NUMBER),
        ("lock p99.9", seconds(latency["p999"]), TIME),
        ("hand-off p50", seconds(row["handoff_ns"]), TIME),
        ("fairness", row["fairness"], NUMBER),
        ("commands", row["commands_per_acquire"], NUMBER),
        ("server commands", row["server_commands_per_acquire"], NUMBER),
    ]


def compared_rows(view):
    """The cells of each row of the comparison, from its scenario's table and from the details."""
    details = view["Fairness and cost"].by("row")
    return {name: details[name] | row for scenario in view.options["scenario"]
            for name, row in view[f"Scenario: {scenario}"].by("row").items()}


def check_table(view, rows, index):
    """`rows` is table.json, and `index` table_runs.json. Returns the number of compared values."""
    names = {run["run"]: run["row"] for run in index["runs"]}
    shown = compared_rows(view)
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
        assert name in view[f"Scenario: {row['scenario']}"].by("row"), name
        for column, expected, unit in _table_figures(row):
            check(shown[name][column], expected, unit, f"{name}, {column}")
            compared += expected is not None
    unmeasured = [row for row in shown.values() if row["runs"].value == 0]
    assert len(unmeasured) == sum(not row["measured"] for row in rows), unmeasured
    return compared


def _latency(run, q):
    series = run["writes"]["operation"] if run["writes"] else run["quantiles"]["response"]
    return seconds(next(entry["value_ns"] for entry in series["quantiles"] if entry["q"] == q))


def check_runs(view, runs):
    """`runs` maps the names of run folders to their run.json."""
    shown = view["Finished runs"].by("run")
    for name, run in runs.items():
        check_grade(shown[name]["grade"], run["conclusion"]["grade"])
        for column, expected, unit in [
                ("violations", run["verdict"]["violations"], NUMBER),
                ("TPS", run["tps"], RATE), ("success rate", run["success_rate"], SHARE),
                ("p50", _latency(run, 0.5), TIME), ("p99", _latency(run, 0.99), TIME),
                ("longest gap", seconds(run["longest_gap"]["length_ns"]), TIME)]:
            check(shown[name][column], expected, unit, f"{name}, {column}")


def check_latest_run(view, run):
    (described,) = view["Run"]
    assert described["run"].text == run["run"]["id"], described
    assert view["Phase"].only().text == "ended", view["Phase"]
    check(view["TPS"].only(), run["tps"], RATE, "TPS")
    check(view["Success rate"].only(), run["success_rate"], SHARE, "Success rate")
    waits = view["Wait profile of the latest run"].named()
    for part, name in (("queued", "queued for a client"), ("held", "behind a holder"),
                       ("releasing", "behind a release"), ("free", "with the key free")):
        check(waits[name], run["waits"]["all"][part], SHARE, name)
    expected = {"p50 latency": (_latency(run, 0.5), TIME), "p99 latency": (_latency(run, 0.99), TIME),
                "Lost updates": ((run["writes"] or {}).get("lost_updates"), NUMBER),
                "Oversold": ((run["writes"] or {}).get("oversold"), NUMBER)}
    for title, (value, unit) in expected.items():
        check(None if title in view.empty() else view[title].only(), value, unit, title)


def _step_latency(step, q):
    value = next(e["value"] for e in step["quantiles_of_last_run"] if e["q"] == q)
    return value and (math.inf if value["at_least"] else value["s"])


def check_study(view, study, quantile, grade):
    """`grade` is that of the whole command."""
    name = f"{study['name']} on {study['topology']}"
    row = view["Capacity"].by("study")[name]
    _check_answer(row["answer"], study["answer"]["verdict"], grade)
    check_grade(row["command's grade"], grade)
    _check_answer(view["Answer"].named()[name], study["answer"]["verdict"], grade)
    limit = study["limit_per_s"] or {}
    for column, expected in [
            ("wanted", study["wanted_per_s"]),
            ("confirmed", (study["highest_rate_per_s"] or {}).get("value")),
            ("limit", limit.get("value")), ("low", limit.get("low")),
            ("high", (limit["high"] or math.inf) if limit else None)]:
        check(row[column], expected, RATE, f"{name}, {column}")

    steps = study["probes"]
    for step, shown in zip(steps, view[f"{name}: Steps"], strict=True):
        assert shown["verdict"].text == step["verdict"].replace("unclear", "undecided"), shown
        check(shown["offered/s"], step["rate_per_s"], RATE, "offered")
        check(shown["TPS"], step["granted_per_s"], RATE, "granted")
        check(shown["p50"], _step_latency(step, 0.5), TIME, "p50")
        check(shown["objective's percentile"], _step_latency(step, quantile), TIME, "percentile")
    # Grafana draws a curve only if its x values ascend.
    for step, point in zip(sorted(steps, key=lambda s: s["granted_per_s"]),
                           view[f"{name}: Latency by TPS"], strict=True):
        check(point["TPS"], step["granted_per_s"], RATE, "curve")
        for column, q in (("p50", 0.5), ("objective's percentile", quantile)):
            latency = _step_latency(step, q)
            if latency in (None, math.inf):
                assert math.isnan(point[column].value), point
            else:
                check(point[column], latency, TIME, "curve")
    for step, point in zip(sorted(steps, key=lambda s: s["rate_per_s"]),
                           view[f"{name}: TPS by offered load"], strict=True):
        check(point["offered/s"], step["rate_per_s"], RATE, "curve")
        check(point["TPS"], step["granted_per_s"], RATE, "curve")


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
    assert sorted(rows) == sorted(GATE_METRICS[m["name"]] for m in gate["metrics"]), rows
    for metric in gate["metrics"]:
        name = metric["name"]
        label = GATE_METRICS[name]
        row = rows[label]
        assert row["verdict"].text == metric["verdict"], row
        check(row["tolerated worsening"], metric["tolerated"], SHARE, name)
        ratios = [1 + c for c in _changes(metric)] if metric["change_known"] else [None] * 3
        for column, expected in zip(("candidate / baseline", "low", "high"), ratios):
            check(row[column], expected, FACTOR, f"{name}, {column}")
        panel, unit = (("TPS", RATE) if name.endswith("throughput") else
                       ("Success rate", SHARE) if name == "success_rate" else
                       ("Cost", NUMBER) if name.endswith("_per_acquire") else ("Latency", TIME))
        for side in ("baseline", "candidate"):
            expected = seconds(metric[side]) if unit is TIME else metric[side]
            check(view[panel].named().get(f"{label} {side}"), expected, unit, f"{name}, {side}")
