"""PromQL that several dashboards share.

Metrics of the current run are replaced by the next run, so they serve only for graphs over time
and for the latest run. Anything that has finished is read from the metrics of results.
"""

FILTER = 'lock=~"$lock", topology=~"$topology", scenario=~"$scenario", instance=~"$instance"'
# The labels that tell simultaneous runs apart.
RUN = "job, instance, lock, topology, scenario"
RUN_NAME = "{{lock}} on {{topology}}, {{scenario}}"
LOCK_NAME = "{{lock}} on {{topology}}"


def series(metric: str, *matchers: str) -> str:
    """The series of a metric that the dashboard's variables select."""
    return f"{metric}{{{', '.join([FILTER, *matchers])}}}"


def last_in_range(selector: str) -> str:
    """The last value in the time range, even if lockmark has exited."""
    return f"last_over_time({selector}[$__range])"


def last(metric: str, *matchers: str) -> str:
    return last_in_range(series(metric, *matchers))


def result(labels: str, metric: str, *matchers: str) -> str:
    """A metric of results. It counts once, even if it was both scraped and pushed."""
    return f"max by ({labels}) ({last(metric, *matchers)})"


def or_no_grade(grades: str, results: str) -> str:
    """The `grades`, and -1 for the `results` of older releases, which export none."""
    return f"(({grades}) or 0 * ({results}) - 1)"


def command_grade(results: str) -> str:
    """The grade of the command of each of the `results`, with the labels of that result."""
    grade = last_in_range("lockmark_session_grade")
    # A command that is also pushed may have been scraped last while it was still undecided.
    final = f"{grade} and {last_in_range('lockmark_session_finished')} == 1"
    grades = f"(max by (session) ({final}) or max by (session) ({grade}))"
    return or_no_grade(f"0 * ({results}) + on (session) group_left () {grades}", results)


def graded(verdicts: str) -> str:
    """Combines each verdict code with the grade of its command, for styles.graded()."""
    return f"({verdicts}) + 10 * ({command_grade(verdicts)} + 1)"


def per_run(expression: str, *more_labels: str) -> str:
    """A sum that never combines two runs."""
    return f"sum by ({', '.join([RUN, *more_labels])}) ({expression})"


def while_measuring(expression: str) -> str:
    phase = series("lockmark_run_phase", 'phase="measuring"')
    return f"({expression}) and on ({RUN}) ({phase} == 1)"


def in_progress(expression: str) -> str:
    phase = series("lockmark_run_phase", 'phase="ended"')
    return f"({expression} and on ({RUN}) ({phase} == 0))"


def of_latest_run(expression: str) -> str:
    start = series("lockmark_run_start_timestamp_seconds")
    return f"({expression}) and on ({RUN}) topk(1, max_over_time({start}[$__range]))"


def rate(metric: str, *matchers: str) -> str:
    return f"rate({series(metric, *matchers)}[$__rate_interval])"


def per_second(metric: str, *matchers: str, by: tuple[str, ...] = ()) -> str:
    """Events per second of measurement. A plain rate would be too low at the start of a run."""
    events = per_run(rate(metric, *matchers), *by)
    seconds = per_run(rate("lockmark_run_window_seconds"))
    return while_measuring(f"{events} / on ({RUN}) group_left () ({seconds} > 0)")


def without_warm_up(expression: str) -> str:
    """For rates of traffic counters, whose first value in a run includes the whole warm-up."""
    window = f"{series('lockmark_run_window_seconds')}[$__rate_interval]"
    return f"({expression}) and on ({RUN}) (min_over_time({window}) > 0 and resets({window}) == 0)"


def throughput() -> str:
    """Commits per second for a job that writes, and otherwise grants."""
    commits = per_second("lockmark_writes_total", 'outcome="committed"')
    return f"(({commits}) or ({per_second('lockmark_grants_total')}))"


def recent(of: str, percentile: str) -> str:
    """An exact percentile of the last seconds. The comparison removes NaN."""
    matchers = f'of="{of}"', f'percentile="{percentile}"'
    return f"{per_run(series('lockmark_recent_percentile_seconds', *matchers))} >= 0"


def renamed(expression: str, label: str, names: dict[str, str]) -> str:
    """Replaces the values of a label. The keys of `names` are regular expressions."""
    for old, new in names.items():
        expression = f'label_replace({expression}, "{label}", "{new}", "{label}", "{old}")'
    return expression


def newest(candidates: str, variable: str, per: str = "") -> str:
    """The candidates of the newest selected session, for each value of the label `per`."""
    start = last_in_range(f'lockmark_session_start_timestamp_seconds{{session=~"${variable}"}}')
    labels = ", ".join(filter(None, ["session", per]))
    return (f"topk by ({per}) (1, group by ({labels}) ({candidates})"
            f" * on (session) group_left () max by (session) ({start}))")
