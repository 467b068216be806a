"""gate.json: the verdict of lockmark gate, and the change of each metric."""

import styles
from grafana_foundation_sdk.builders import bargauge
from grafana_foundation_sdk.builders.dashboard import Row
from grafana_foundation_sdk.models.dashboard import Dashboard
from layout import Item, dashboard, sessions
from panels import Column, answer, bars, instant, listing, named_number, number
from promql import command_grade, graded, last_in_range, newest, renamed
from styles import GREEN, RED, YELLOW, Style

VERDICT = Style(words={0: ("PASS", GREEN), 1: ("WARNING", YELLOW), 2: ("INCONCLUSIVE", YELLOW),
                       3: ("INVALID", YELLOW), 4: ("REGRESSION", RED)})
GRADED_VERDICT = styles.graded(VERDICT, [styles.GRADES[grade][0] for grade in range(5)])
STARTED = 'lockmark_session_start_timestamp_seconds{command="gate"}'
GRADES = command_grade(f"group by (session) ({last_in_range(STARTED)})")
# A gate that is running or was killed has no verdict. It gets code 0, which shows only its grade.
UNFINISHED = f'label_replace(0 * ({GRADES} >= 2), "scenario", "unfinished gate", "", "")'
NEWEST = newest(f"{last_in_range('lockmark_gate_verdict')} or {UNFINISHED}", "gate_session")
# The names that people see. In a mix, a metric starts with its operation, as in read.acquire_p99.
METRIC_NAMES = {"(.*)acquire_(p[0-9]+)": "$1$2", "(.*)_per_acquire": "$1", "throughput": "TPS",
                "total_throughput": "total TPS", "handoff_(.*)": "hand-off $1",
                "(.*)_([^.]*)": "$1 $2"}


def of_gates(name: str, labels: str, matchers: str = "") -> str:
    return f"max by (session, {labels}) ({last_in_range(f'lockmark_gate_{name}{{{matchers}}}')})"


def of_gate(name: str, labels: str, matchers: str = "") -> str:
    return f"{of_gates(name, labels, matchers)} and on (session) {NEWEST}"


def verdicts(labels: str) -> str:
    return f"({of_gates('verdict', labels)} or on (session) {UNFINISHED})"


def of_metrics(name: str, matchers: str = "", labels: str = "metric") -> str:
    return renamed(of_gate(name, labels, matchers), "metric", METRIC_NAMES)


def worst_change() -> Item:
    codes = of_metrics("metric_verdict")
    worst = f"topk(1, {of_metrics('worsening_ratio')} > 0 and {codes} == scalar(max({codes})))"
    factor = Style("suffix:times worse", words={"Infinity": styles.UNBOUNDED}, decimals=1)
    return named_number(
        "Worst change", "The largest estimated worsening among the metrics with the worst verdict.",
        Style("suffix:% worse", decimals=1), instant(f"100 * ({worst} < 1)", "{{metric}}"),
        instant(f"1 + ({worst} >= 1)", "{{metric}}"),
    ).override_by_query("B", factor.properties()).span(8).no_value("-")


def headline() -> list[Item]:
    def ratio(bound: str) -> str:
        return "1 + " + of_metrics("change_ratio", f'bound="{bound}"')

    verdict = f"{graded(verdicts('scenario'))} and on (session) {NEWEST}"
    return [
        answer("Verdict", "Verdict of the newest selected gate, in the color of its grade.",
               GRADED_VERDICT, instant(verdict, "{{scenario}}")),
        worst_change(),
        number("Violations", "Safety violations of the candidate.", styles.VIOLATIONS,
               instant(of_gate("violations", "scenario"), "violations")).height(5),
        listing("Sides", "The two sides that the gate compared, and the number of pairs that it "
                "measured.", ["baseline", "candidate"],
                [Column("pairs", styles.COUNT, of_gate("pairs", "baseline, candidate"))],
                sort_by=[]).height(4),
        listing("Changes", "The ratio is estimated from the pairs, and 'low' and 'high' are its "
                "95 % interval. Higher is better only for TPS and success rate.", ["metric"], [
                    Column("verdict", VERDICT, of_metrics("metric_verdict")),
                    Column("candidate / baseline", styles.FACTOR, ratio("estimate")),
                    Column("low", styles.FACTOR, ratio("low")),
                    Column("high", styles.FACTOR, ratio("high")),
                    Column("tolerated worsening", styles.SHARE, of_metrics("tolerated_ratio"))],
                sort_by=["-verdict", "metric"]).height(12),
    ]


def both_sides(title: str, description: str, style: Style, metrics: str) -> bargauge.Panel:
    values = of_metrics("value", f'metric=~"{metrics}"', "metric, side")
    return (bars(title, description, style, f"{values} < Inf", "metric", "side")
            .span(12).height(8).no_value("not compared"))


def values() -> list[Item]:
    return [
        Row("Baseline and candidate"),
        both_sides("Latency", "Latency, hand-off and recovery times.", styles.SECONDS,
                   ".*_p[0-9]+|recovery"),
        both_sides("Cost", "Commands and round trips per grant.", styles.RATIO, ".*_per_acquire"),
        both_sides("TPS", "Grants per second.", styles.RATE, ".*throughput").height(6),
        both_sides("Success rate", "Share of all due attempts that acquired the lock.",
                   styles.SUCCESS, ".*success_rate").max(1).height(6),
    ]


def history() -> list[Item]:
    sides = "scenario, baseline, candidate"
    return [
        Row("History"),
        listing("All gates", "Every gate in the time range.",
                ["session", "scenario", "baseline", "candidate"],
                [Column("verdict", GRADED_VERDICT, graded(verdicts(sides))),
                 Column("pairs", styles.COUNT, of_gates("pairs", sides))], sort_by=["-session"]),
    ]


def build() -> Dashboard:
    return dashboard(
        "gate", "The results of lockmark gate. They appear when the gate has ended.",
        [sessions("gate_session", STARTED)],
        [*headline(), *values(), *history()], since="now-24h")
