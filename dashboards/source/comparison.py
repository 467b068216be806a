"""comparison.json: the rows of a table, or of separate commands, side by side."""

import styles
from grafana_foundation_sdk.builders import bargauge, table
from grafana_foundation_sdk.builders.dashboard import Row
from grafana_foundation_sdk.models.dashboard import Dashboard
from layout import dashboard, filters, sessions
from panels import Column, bars, listing
from promql import command_grade, last, newest, or_no_grade, result
from runs import finished_runs

SESSION = 'session=~"$session"'
NEWEST = newest(last("lockmark_row_verdict"), "session", per="row")


def of_row(metric: str, *matchers: str, labels: str = "session, row, scenario") -> str:
    return f"{result(labels, metric, *matchers)} and on (session, row) {NEWEST}"


def figure(name: str) -> str:
    return of_row("lockmark_row_figure", f'figure="{name}"')


def side_by_side() -> table.Panel:
    figures = [("violations", styles.VIOLATIONS, "violations"), ("throughput", styles.RATE, "tps"),
               ("success", styles.SUCCESS, "success_rate"), ("p50", styles.LATENCY, "p50"),
               ("p99", styles.LATENCY, "p99"), ("p99.9", styles.LATENCY, "p99.9"),
               ("hand-off p50", styles.SECONDS, "handoff_p50"),
               ("fairness", styles.RATIO, "fairness"),
               ("commands per grant", styles.RATIO, "commands")]
    verdicts = of_row("lockmark_row_verdict")
    return listing(
        "Locks side by side", "The rows of the report: medians of the valid runs, and the "
        "violations of all runs. A dash means that the result was not measured or had too few "
        "samples. The command's grade also covers its limits and its other rows.",
        ["row", "scenario", "session"], [
            Column("grade", styles.GRADE, or_no_grade(of_row("lockmark_row_grade"), verdicts)),
            Column("command's grade", styles.GRADE, command_grade(verdicts)),
            Column("verdict", styles.VERDICT, verdicts),
            Column("validity", styles.VALIDITY, of_row("lockmark_row_validity")),
            Column("runs", styles.COUNT, of_row("lockmark_row_runs")),
            *(Column(title, style, figure(name)) for title, style, name in figures)],
        sort_by=["scenario", "row"]).height(14)


def ranking(title: str, description: str, style: styles.Style, name: str) -> bargauge.Panel:
    """One bar per row. The name of a row says if its results cannot be taken at face value."""
    notes = f'count_values by (session, row) ("validity", {of_row("lockmark_row_validity")})'
    for code, note in ((1, "limited by the load generator"), (2, "INVALID"), (3, "incomplete")):
        notes = f'label_replace({notes}, "note", "({note})", "validity", "{code}")'
    values = result("session, row", "lockmark_row_figure", f'figure="{name}"')
    finite = f"({values} < Inf or -sgn({values} == Inf))"
    expression = f"sort_desc({finite} * on (session, row) group_left (note) {notes})"
    return bars(title, description, style, expression, "row", "note")


def per_scenario(panel: bargauge.Panel) -> bargauge.Panel:
    return panel.span(24).repeat("scenario").repeat_direction("h").max_per_row(3)


def all_results() -> table.Panel:
    values = f'({of_row("lockmark_row_figure", labels="session, row, figure")}) > -Inf'
    return listing(
        "All results", "Every result of each row, under the name that --fail accepts. Times are "
        "in seconds, and shares range from 0 to 1.", ["row", "figure"],
        [Column("value", styles.Style(words={"Infinity": styles.NOT_GRANTED}), values)],
        sort_by=["row", "figure"])


def build() -> Dashboard:
    return dashboard(
        "comparison", "The rows of lockmark table, run, faults, claims and try. If several "
        "commands measured the same row, the newest one is shown.",
        [sessions("session", "lockmark_row_verdict"),
         *filters("lockmark_row_verdict", within=[SESSION])], [
            side_by_side(),
            per_scenario(ranking("Throughput: $scenario", "Grants per second in the measurement "
                                 "window.", styles.RATE, "tps")),
            per_scenario(ranking("Response p50: $scenario", "Median time from the scheduled start "
                                 "of an attempt to its grant.", styles.LATENCY, "p50")),
            Row("All scenarios"),
            ranking("Response p99", "99th percentile of response time, for the rows that have "
                    "enough samples.", styles.LATENCY, "p99"),
            ranking("Success", "Share of all due attempts that acquired the lock.",
                    styles.SUCCESS, "success_rate").max(1),
            ranking("Hand-off p50", "Time from sending a release until another client acquires "
                    "the same key.", styles.SECONDS, "handoff_p50"),
            ranking("Fairness", "Jain's index of grants per client over short windows. It is 1 if "
                    "all clients get equal shares.", styles.RATIO, "fairness").max(1),
            ranking("Commands per grant", "Commands that the clients sent in the measurement "
                    "window.", styles.RATIO, "commands"),
            ranking("Server commands per grant", "Commands that the server counted, including "
                    "those inside scripts.", styles.RATIO, "server_commands"),
            Row("Details"),
            finished_runs(SESSION, 'command!~"capacity|gate"'),
            all_results(),
        ])
