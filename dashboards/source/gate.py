"""gate.json: the verdict of lockmark gate, and the change of each metric."""

import styles
from grafana_foundation_sdk.builders import bargauge
from grafana_foundation_sdk.builders.dashboard import Row
from grafana_foundation_sdk.models.common import BigValueColorMode
from grafana_foundation_sdk.models.dashboard import Dashboard
from layout import Item, dashboard, sessions
from panels import Column, bars, instant, listing, named_number, number
from promql import command_grade, graded, last_in_range, newest
from styles import GREEN, RED, YELLOW, Style

VERDICT = Style(words={0: ("PASS", GREEN), 1: ("WARNING", YELLOW), 2: ("INCONCLUSIVE", YELLOW),
                       3: ("INVALID", YELLOW), 4: ("REGRESSION", RED)})
GRADED_VERDICT = styles.graded(VERDICT, [styles.GRADES[grade][0] for grade in range(5)])
STARTED = 'lockmark_session_start_timestamp_seconds{command="gate"}'
GRADES = command_grade(f"group by (session) ({last_in_range(STARTED)})")
# A gate that is running or was killed has no verdict. It gets code 0, which shows only its grade.
UNFINISHED = f'label_replace(0 * ({GRADES} >= 2), "scenario", "unfinished gate", "", "")'
NEWEST = newest(f"{last_in_range('lockmark_gate_verdict')} or {UNFINISHED}", "gate_session")


def of_gates(name: str, labels: str, matchers: str = "") -> str:
    return f"max by (session, {labels}) ({last_in_range(f'lockmark_gate_{name}{{{matchers}}}')})"


def of_gate(name: str, labels: str, matchers: str = "") -> str:
    return f"{of_gates(name, labels, matchers)} and on (session) {NEWEST}"


def verdicts(labels: str) -> str:
    return f"({of_gates('verdict', labels)} or on (session) {UNFINISHED})"


def headline() -> list[Item]:
    def change(bound: str) -> str:
        return of_gate("change_ratio", "metric", f'bound="{bound}"')

    verdict = f"{graded(verdicts('scenario'))} and on (session) {NEWEST}"
    return [
        named_number("Verdict", "Verdict of the newest selected gate, in the color of its grade.",
                     GRADED_VERDICT, instant(verdict, "{{scenario}}"),
                     ).color_mode(BigValueColorMode.BACKGROUND).span(6),
        number("Violations", "Safety violations of the candidate.", styles.VIOLATIONS,
               instant(of_gate("violations", "scenario"), "violations")),
        listing("Sides", "The two sides that the gate compared, and the number of pairs that it "
                "measured.", ["baseline", "candidate"],
                [Column("pairs", styles.COUNT, of_gate("pairs", "baseline, candidate"))],
                sort_by=[]).span(14).height(4),
        listing("Changes", "Change from the baseline to the candidate. 'low' and 'high' are its "
                "95 % interval. A positive worsening is worse for every metric, and the gate "
                "compares it with the tolerated worsening.", ["metric"], [
                    Column("change", styles.CHANGE, change("estimate")),
                    Column("low", styles.CHANGE, change("low")),
                    Column("high", styles.CHANGE, change("high")),
                    Column("worsening", styles.CHANGE, of_gate("worsening_ratio", "metric")),
                    Column("tolerated", styles.CHANGE, of_gate("tolerated_ratio", "metric")),
                    Column("verdict", VERDICT, of_gate("metric_verdict", "metric"))],
                sort_by=["metric"]).height(12),
    ]


def both_sides(title: str, description: str, style: Style, metrics: str) -> bargauge.Panel:
    values = of_gate("value", "metric, side", f'metric=~"{metrics}"')
    return (bars(title, description, style, f"({values}) < Inf", "metric", "side")
            .span(6).no_value("not compared"))


def values() -> list[Item]:
    return [
        Row("Baseline and candidate"),
        both_sides("Latency", "Acquire and hand-off times.", styles.SECONDS, ".*_p[0-9]+"),
        both_sides("Throughput", "Grants per second.", styles.RATE, ".*throughput"),
        both_sides("Success", "Share of all due attempts that acquired the lock.", styles.SUCCESS,
                   "success_rate").max(1),
        both_sides("Cost", "Commands and round trips per acquire.", styles.RATIO, ".*_per_acquire"),
    ]


def history() -> list[Item]:
    sides = "scenario, baseline, candidate"
    return [
        Row("History"),
        listing("All gates", "Every gate in the time range.",
                ["session", "scenario", "baseline", "candidate"],
                [Column("verdict", GRADED_VERDICT, graded(verdicts(sides))),
                 Column("pairs", styles.COUNT, of_gates("pairs", sides))], sort_by=["session"]),
    ]


def build() -> Dashboard:
    return dashboard(
        "gate", "The results of lockmark gate. They appear when the gate has ended.",
        [sessions("gate_session", STARTED)],
        [*headline(), *values(), *history()], since="now-24h")
