"""comparison.json: the rows of a table, or of separate commands, side by side."""

import styles
from grafana_foundation_sdk.builders import stat, table
from grafana_foundation_sdk.builders.dashboard import Row
from grafana_foundation_sdk.models.dashboard import Dashboard
from layout import dashboard, filters, sessions
from panels import Column, instant, listing, named_number
from promql import command_grade, last, newest, or_no_grade, result
from runs import HEADLINE, LOCK, SPAN, WRITES, finished_runs, overall_verdict

SESSION = 'session=~"$session"'
NEWEST = newest(last("lockmark_row_verdict"), "session", per="row")


def of_row(metric: str, *matchers: str, labels: str = "session, row, scenario") -> str:
    return f"{result(labels, metric, *matchers)} and on (session, row) {NEWEST}"


VERDICTS = of_row("lockmark_row_verdict")
GRADES = or_no_grade(of_row("lockmark_row_grade"), VERDICTS)


def figure(name: str) -> str:
    return of_row("lockmark_row_figure", f'figure="{name}"')


def headline(name: str) -> str:
    return of_row("lockmark_row_headline", f'figure="{name}"')


def verdict() -> stat.Panel:
    by_lock = of_row("lockmark_row_verdict", labels=f"session, row, {LOCK}")
    return overall_verdict(
        "Names each lock that had a safety violation or was stuck in the rows below. Otherwise "
        "shows the worst grade of their commands, which also covers --fail and --require.",
        failed=f"max by ({LOCK}) (({by_lock}) >= 3)", grades=command_grade(VERDICTS),
        any_run=f"group({VERDICTS})").span(8)


def highest_tps() -> stat.Panel:
    passed = f"({of_row('lockmark_row_grade')}) <= 1"
    # A control has no lock, and at a fixed rate every lock that keeps up has the same TPS.
    unranked = f"({of_row('lockmark_row_fixed_rate')}) > 0 or {headline('lost_updates')} > 0"
    best = f"sort_desc(topk by (scenario) (1, {figure('tps')} and {passed} unless ({unranked})))"
    return named_number(
        "Highest TPS of the rows that passed", "One row for each scenario without a fixed rate. "
        "Its lead may be within the noise, "
        "and a row that was limited by the load generator is faster than shown.",
        styles.RATE, instant(best, "{{row}}")).span(16).no_value("no row to rank")


def scenario() -> table.Panel:
    """Each scenario has its own table, so that its bars have their own scale."""
    return listing(
        "Scenario: $scenario", "Medians of the valid runs, and the violations of all runs. The "
        "worst grades and success rates come first. A dash means that the result was not measured "
        "or had too few samples. " + SPAN, ["row"], [
            Column("grade", styles.GRADE, GRADES),
            *(Column(title, style, headline(name), has_bar=name == "tps")
              for title, style, name in [*HEADLINE, WRITES[0]]),
            Column("verdict", styles.VERDICT, VERDICTS),
            Column("validity", styles.VALIDITY, of_row("lockmark_row_validity"))],
        sort_by=["-grade", "success rate", "-TPS"],
    ).height(12).repeat("scenario").repeat_direction("v")


def details() -> table.Panel:
    return listing(
        "Fairness and cost", "Commands and round trips are per grant. Fairness is 1 if all clients "
        "get equal shares. The command's grade also covers its limits and its other rows.",
        ["row", "session"], [
            Column("lock p99.9", styles.LATENCY, figure("p99.9")),
            Column("hand-off p50", styles.SECONDS, figure("handoff_p50")),
            *(Column(name.replace("_", " "), styles.RATIO, figure(name))
              for name in ("fairness", "commands", "server_commands", "round_trips")),
            Column("oversold", styles.VIOLATIONS, figure("oversold")),
            Column("unserved clients", styles.VIOLATIONS, figure("unserved_clients")),
            Column("runs", styles.COUNT, of_row("lockmark_row_runs")),
            Column("command's grade", styles.GRADE, command_grade(VERDICTS))],
        sort_by=["row"]).height(12)


def all_results() -> table.Panel:
    values = f'({of_row("lockmark_row_figure", labels="session, row, figure")}) > -Inf'
    style = styles.Style("locale", words={"Infinity": styles.NOT_GRANTED}, decimals=7)
    return listing(
        "All results", "Every result of each row, under the name that --fail accepts. Times are "
        "in seconds, and shares range from 0 to 1.", ["row", "figure"],
        [Column("value", style, values)], sort_by=["row", "figure"])


def build() -> Dashboard:
    return dashboard(
        "comparison", "The rows of lockmark table, run, faults, claims and try. If several "
        "commands measured the same row, the newest one is shown.",
        [sessions("session", "lockmark_row_verdict"),
         *filters("lockmark_row_verdict", within=[SESSION])], [
            verdict(), highest_tps(), scenario(),
            Row("Details"),
            details(),
            finished_runs(SESSION, 'command!~"capacity|gate"'),
            all_results(),
        ])
