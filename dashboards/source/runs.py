"""Panels about all runs in the time range, which several dashboards show."""

import styles
from grafana_foundation_sdk.builders import stat, table
from grafana_foundation_sdk.builders.dashboard import QueryVariable
from layout import filters
from panels import Column, answer, instant, listing
from promql import (
    LOCK_NAME,
    command_grade,
    in_progress,
    last,
    last_in_range,
    or_no_grade,
    result,
    series,
)

LOCK = "lock, topology"
# The columns for the headline metrics, which lockmark exports as the terminal shows them.
HEADLINE = [("TPS", styles.RATE, "tps"), ("success rate", styles.SUCCESS, "success_rate"),
            ("p50", styles.LATENCY, "p50"), ("p99", styles.LATENCY, "p99"),
            ("violations", styles.VIOLATIONS, "violations")]
WRITES = [("lost updates", styles.VIOLATIONS, "lost_updates"),
          ("oversold", styles.VIOLATIONS, "oversold")]
SPAN = "For a job that writes, TPS counts commits and latency covers the whole operation."


def run_filters() -> list[QueryVariable]:
    """A short run may be known only by its result, and a run in progress has none yet."""
    return filters("lockmark_run_info", "lockmark_finished_run_verdict")


def violations(finished: str, kinds: str) -> str:
    """Violations of each lock: those of its `finished` runs, and of the run in progress."""
    counters = series("lockmark_violations_total", kinds)
    # One wrong grant often shows as several kinds. The reports count it once.
    running = f"max by ({LOCK}, scenario) ({in_progress(counters)})"
    # A run whose process was killed is neither finished nor in progress.
    highest = f"max without (kind) (max_over_time({counters}[$__range]))"
    return f"max by ({LOCK}) (sum by ({LOCK}) ({finished} or {running}) or {highest})"


# A resumed command exports its earlier runs again, so runs are not told apart by session.
VIOLATIONS = violations(
    result(f"{LOCK}, run", "lockmark_finished_run_figure", 'figure="violations"'),
    'kind!="possible"')


def commands() -> str:
    """The commands of the selected runs, and those without a finished run, which name no lock."""
    started = last_in_range('lockmark_session_grade{instance=~"$instance"}')
    return (f"group by (command, session) ({last('lockmark_finished_run_verdict')} or ({started}"
            f" unless on (session) {last_in_range('lockmark_finished_run_verdict')}))")


def overall_verdict(description: str, failed: str, grades: str, any_run: str) -> stat.Panel:
    """Names the `failed` locks, or else shows the worst of the `grades`."""
    # A result without a grade ranks between a pass and a pass with reservations.
    worst = or_no_grade(f"max({grades} > 0) or min({grades})", any_run)
    # Grades are offset by 10, so that -1 to 4 do not collide with the codes of failures.
    style = styles.Style(words={**styles.FAILURES,
                                **{10 + code: word for code, word in styles.GRADES.items()},
                                9: styles.FAILURE.words[0]})
    return answer("Verdict", description, style, instant(failed, LOCK_NAME),
                  instant(f"10 + {worst} unless on () {failed}", "all selected commands"))


def verdict() -> stat.Panel:
    finished = last("lockmark_finished_run_verdict")
    return overall_verdict(
        "Names each lock that had a safety violation or was stuck in any run of the time range. "
        "Otherwise shows the worst grade of the commands, which are UNDECIDED until they end. "
        "Overlaps that clock error could explain are not counted.",
        failed=f"max by ({LOCK}) ({finished} >= 3 or 4 * sgn({VIOLATIONS} > 0))",
        grades=command_grade(commands()),
        any_run=f"group({finished} or {last('lockmark_run_info')})")


def guarded_writes() -> table.Panel:
    def figure(name: str) -> str:
        return result("session, row, run", "lockmark_finished_run_headline", f'figure="{name}"')

    return listing(
        "Guarded writes", "Each finished run of a job that writes. Lost updates and oversold items "
        f"are counted in the database after the run, also for a control. {SPAN}", ["row", "run"],
        [Column(title, style, f"({figure(name)} and {figure('lost_updates')})")
         for title, style, name in [*WRITES, *HEADLINE]],
        sort_by=["-lost updates", "-run"]).no_value("-")


def finished_runs(*matchers: str) -> table.Panel:
    def of_run(metric: str, *more: str) -> str:
        return result("session, row, run", f"lockmark_finished_run_{metric}", *matchers, *more)

    def figure(name: str) -> str:
        return of_run("figure" if name == "longest_gap" else "headline", f'figure="{name}"')

    figures = [*HEADLINE, ("longest gap", styles.GAP, "longest_gap")]
    return listing(
        "Finished runs", "Exact results of each run in the time range, worst first. A dash "
        "means that the result was not measured or had too few samples. " + SPAN, ["row", "run"], [
            Column("grade", styles.GRADE, or_no_grade(of_run("grade"), of_run("verdict"))),
            Column("verdict", styles.VERDICT, of_run("verdict")),
            Column("validity", styles.VALIDITY, of_run("validity")),
            *(Column(title, style, figure(name))
              for title, style, name in figures)], sort_by=["-grade", "-run"])
