"""live.json: the latest run, and graphs of all runs over time."""

import styles
from grafana_foundation_sdk.builders import stat
from grafana_foundation_sdk.builders.dashboard import Row
from grafana_foundation_sdk.models.dashboard import Dashboard
from layout import Item, dashboard, run_events
from panels import (
    Column,
    Query,
    bars,
    distribution,
    instant,
    lines,
    listing,
    log_lines,
    number,
    over_time,
    properties,
    shares,
    states,
)
from promql import (
    LOCK_NAME,
    RUN,
    RUN_NAME,
    command_grade,
    in_progress,
    last,
    last_in_range,
    of_latest_run,
    per_run,
    per_second,
    rate,
    recent,
    renamed,
    series,
    throughput,
    while_measuring,
    without_warm_up,
)
from runs import SPAN, commands, finished_runs, guarded_writes, run_filters, verdict
from styles import BLUE, PLAIN, RED, YELLOW, Style

ACQUIRE = "lockmark_acquire_duration_seconds_bucket"
HANDOFF = "lockmark_handoff_duration_seconds_bucket"
RESPONSE = 'phase="response"'
GRANTED = 'outcome="granted"'
PHASE = Style(words={0: ("warming up", PLAIN), 1: ("measuring", BLUE), 2: ("draining", YELLOW),
                     3: ("ended", PLAIN)})
PHASES = {"measuring": 1, "draining": 2, "ended": 3}
VALIDITIES = {"pending": -1, "valid": 0, "bound": 1, "invalid": 2}
WAIT_PARTS = {"queued": "queued for a client", "held": "behind a holder",
              "releasing": "behind a release", "free": "with the key free"}


def coded(terms: dict[str, int]) -> str:
    """Turns one 0-or-1 series per state into the code of the current state."""
    return per_run(" or ".join(f"{code} * {term}" for term, code in terms.items()))


def success() -> str:
    written = per_run(rate("lockmark_writes_total", 'outcome=~"committed|sold_out"'))
    granted = per_run(rate("lockmark_attempts_total", GRANTED))
    due = f"{per_run(rate('lockmark_attempts_total'))} + {per_run(rate('lockmark_dropped_total'))}"
    return f"({written} or {granted}) / ({due} > 0)"


def command() -> list[Item]:
    def total(selector: str) -> str:
        values = f"max by (command, session, verdict) ({last_in_range(selector)})"
        return f"sum by (command, session) ({values}) and on (session) {commands()}"

    state = Style(words={0: ("unfinished", YELLOW), 1: ("finished", PLAIN)})
    return [
        verdict().span(11).height(7),
        listing("Commands", "Each lockmark command in the time range. Its grade includes its "
                "limits. A run has failed if it had a safety violation or was stuck.",
                ["command", "session"], [
                    Column("grade", styles.GRADE, command_grade(commands())),
                    Column("state", state, total("lockmark_session_finished")),
                    Column("runs", styles.COUNT, total("lockmark_finished_runs_total")),
                    Column("failed runs", styles.VIOLATIONS,
                           total('lockmark_finished_runs_total{verdict=~"stuck|not_held"}'))],
                sort_by=["-grade", "-session"]).span(13).height(7),
    ]


def latest_run() -> list[Item]:
    def latest(title: str, description: str, style: Style, expression: str) -> stat.Panel:
        return number(title, description, style, instant(of_latest_run(expression), RUN_NAME))

    def headline(title: str, description: str, style: Style, name: str) -> stat.Panel:
        value = per_run(last("lockmark_run_headline", f'figure="{name}"'))
        return latest(title, f"{description} {SPAN}", style, f"{value} >= 0").no_value("-")

    window = per_run(last("lockmark_run_window_seconds"))
    # Repeats differ only in the labels of this metric, so look for the one that was seen last.
    seen = f"max_over_time(timestamp({series('lockmark_run_info')})[$__range:1s])"
    described = f"sgn(topk(1, {of_latest_run(seen)})) * on ({RUN}) group_left () {window}"
    return [
        Row("Latest run"),
        listing("Run", "The run that the panels of this row describe.",
                ["run", "lock", "topology", "scenario", "workload", "target", "status", "instance"],
                [Column("measured for", styles.SECONDS, described)], sort_by=[]).height(4),
        latest("Phase", "Current phase of the run.", PHASE, coded(
            {last("lockmark_run_phase", f'phase="{p}"'): code for p, code in PHASES.items()}),
        ).span(3),
        latest("Validity", "Whether the measurement is valid. Do not use INVALID results.",
               styles.VALIDITY, coded({last("lockmark_run_validity", f'verdict="{v}"'): code
                                       for v, code in VALIDITIES.items()})).span(7),
        latest("TPS now", "Grants or commits per second over the last few seconds, while the run "
               "is measuring.", styles.RATE, throughput()).span(4).no_value("-"),
        headline("Lost updates", "Counted in the database when the run has ended.",
                 styles.VIOLATIONS, "lost_updates").span(5),
        headline("Oversold", "Items sold beyond the stock, counted when the run has ended.",
                 styles.VIOLATIONS, "oversold").span(5),
        headline("TPS", "Grants per second since the measurement started.", styles.RATE,
                 "tps").span(6),
        headline("Success rate", "Share of all due attempts that succeeded.", styles.SUCCESS,
                 "success_rate").span(6),
        *(headline(f"{name} latency", "Time from the scheduled start of an attempt to its grant.",
                   styles.LATENCY, name).span(6) for name in ("p50", "p99")),
    ]


def load() -> list[Item]:
    attempts = "lockmark_attempts_total"
    return [
        Row("Load"),
        log_lines("TPS by lock", "Grants or commits per second. This graph also shows which lock "
                  "ran at what time.", "locale", over_time(throughput(), LOCK_NAME)).span(24),
        log_lines("Attempts per second", "Finished attempts by outcome, and the rate that an open "
                  "loop offered. Attempts are dropped if the backlog is full, and in doubt if the "
                  "client cannot know whether it acquired the lock.", "locale",
                  over_time(f"({per_second(attempts, by=('outcome',))}) > 0", "{{outcome}}"),
                  over_time(f"({per_second('lockmark_dropped_total')}) > 0", "dropped"),
                  over_time(while_measuring(f"{series('lockmark_offered_per_second')} > 0"),
                            "offered")).span(12),
        lines("Success rate over time", "Share of all due attempts that succeeded, over the last "
              "few seconds.", "percentunit", over_time(success(), "success rate", "min"),
              ).max(1).span(12),
    ]


def percentiles(of: str, name: str) -> list[Query]:
    return [over_time(recent(of, label), f"{name} {label}") for label in ("p50", "p99")]


def latency_over_time() -> Item:
    """A percentile among failed attempts is infinite. It becomes a mark that has its own axis."""
    times = {name: recent("latency", name) for name in ("p50", "p99", "p99.9")}
    times["service p99"] = recent("service", "p99")
    mark = Style(color=RED, words={1: ("yes", RED)}).properties() + properties({
        "min": 0, "max": 1.02, "custom.axisPlacement": "hidden", "custom.drawStyle": "points",
        "custom.pointSize": 6, "custom.scaleDistribution": {"type": "linear"}})
    return log_lines(
        "Latency", "Time from the scheduled start of an attempt to its grant, or to the end of the "
        "operation if the job writes, over the last five seconds. Service time starts at the first "
        "request. A red mark replaces the percentiles that fall among failed attempts.", "s",
        *(over_time(f"{time} < +Inf", name) for name, time in times.items()),
        over_time(f"sgn({times['p99.9']} == +Inf)", "not granted"),
    ).override_by_query("E", mark).span(12).height(9)


def wait_profile() -> list[Item]:
    def share(seconds: str) -> str:
        parts = f"sum by (part) ({seconds}) / on () group_left () (sum({seconds}) > 0)"
        return renamed(parts, "part", WAIT_PARTS)

    waits = "lockmark_wait_seconds_total"
    description = ("Shares of the total latency. An attempt is queued for a client or connection, "
                   "waits behind a holder or a release, or waits although its key is free.")
    return [
        bars("Wait profile of the latest run", description, styles.SHARE,
             f"sort_desc({share(of_latest_run(last(waits)))})", "part").max(1).span(12).height(7),
        shares("Wait profile over time", description,
               over_time(share(in_progress(rate(waits))), "{{part}}")).span(12).height(7),
    ]


def bucket_counts(histogram: str, matcher: str) -> str:
    """A heatmap has no series per run, so each column shows the run that started last."""
    start = series("lockmark_run_start_timestamp_seconds")
    increase = f"increase({series(histogram, matcher)}[$__rate_interval])"
    return f"sum by (le) ({increase} and on ({RUN}) topk(1, {start}))"


def latency() -> list[Item]:
    return [
        Row("Latency"),
        distribution("Lock latency distribution", "Time from the scheduled start of an attempt "
                     "to its grant. The top row (+Inf) counts attempts that were not granted.",
                     bucket_counts(ACQUIRE, RESPONSE)),
        latency_over_time(),
        *wait_profile(),
        distribution("Hand-off to another client", "Time from sending a release until another "
                     "client acquires the same key.", bucket_counts(HANDOFF, 'kind="transfer"'),
                     ).span(8).height(8),
        log_lines("Hand-off", "Time from a release to the next grant, either to another client or "
                  "to the same client.", "s",
                  *percentiles("transfer", "hand-off"),
                  *percentiles("self_reacquire", "same client")),
        log_lines("Hold and release", "Hold time runs from the grant until the release is sent. "
                  "Release time runs from then until the reply arrives.", "s",
                  *percentiles("hold", "hold"),
                  *percentiles("release", "release")),
    ]


def contention() -> list[Item]:
    clients = {"in flight": "lockmark_in_flight", "holders": "lockmark_holders",
               "waiters": "lockmark_lock_waiters"}
    return [
        Row("Contention"),
        lines("Holders and waiters", "Number of clients that hold a lock or are waiting for one. "
              "'In flight' is the sum of both.", "locale",
              *(over_time(while_measuring(series(metric)), name)
                for name, metric in clients.items())),
        lines("Fairness", "Jain's index of grants per client over short windows. It is 1 if all N "
              "clients get equal shares, and 1/N if one client gets every grant.", "none",
              over_time(f"{series('lockmark_fairness_ratio')} >= 0", "fairness", "min")).max(1),
        lines("Longest time without a grant", "Longest gap between grants since the measurement "
              "started.", "s", over_time(series("lockmark_longest_gap_seconds"), "longest gap")),
    ]


def validity() -> list[Item]:
    phase = coded({series("lockmark_run_phase", f'phase="{p}"'): c for p, c in PHASES.items()})
    return [
        Row("Measurement validity"),
        log_lines("Send lag", "Delay in starting attempts. Timer lag is caused by the load "
                  "generator. Queue lag means that all clients were busy because the lock could "
                  "not keep up.", "s",
                  *percentiles("timer", "timer"), *percentiles("queue", "queue")),
        log_lines("Event loop lag", "Wake-up delay of the load threads. It grows when the machine "
                  "is short of CPU.", "s",
                  *percentiles("loop", "lag")),
        states("Phases", "Phase of the run of each process.", PHASE,
               over_time(phase, "{{instance}}")),
    ]


def cost() -> list[Item]:
    grants = per_run(rate("lockmark_grants_total"))
    traffic = {"commands": "lockmark_client_commands_total",
               "round trips": "lockmark_client_round_trips_total",
               "wake-ups": "lockmark_client_wakeups_total", "tries": "lockmark_tries_total"}
    by_name = last("lockmark_server_commands_total")
    share = f"({per_run(by_name, 'command')} > 0) / on ({RUN}) group_left () {per_run(by_name)}"
    network = per_second("lockmark_client_bytes_total", by=("direction",))
    build_info = last_in_range('lockmark_build_info{instance=~"$instance"}')
    return [
        Row("Cost per grant"),
        log_lines("Client traffic per grant", "Commands, round trips, wake-ups of waiting clients "
                  "and acquire calls (tries) per grant. The first seconds of a run are left out, "
                  "because their counters include the warm-up.", "locale",
                  *(over_time(without_warm_up(f"{per_run(rate(metric))} / ({grants} > 0)"), name)
                    for name, metric in traffic.items())),
        log_lines("Network traffic", "Bytes sent and received by all clients.", "Bps",
                  over_time(without_warm_up(network), "{{direction}}")),
        bars("Server commands of the latest run", "Share of each command in the server's count, "
             "including commands inside scripts. It is refreshed every five seconds.",
             styles.SHARE, f"sort_desc({of_latest_run(share)})", "command").height(8),
        Row("Results"),
        finished_runs(),
        guarded_writes(),
        listing("Builds", "Versions of lockmark that generated the load.",
                ["instance", "version", "revision", "compiler"],
                [Column("seen", Style(words={1: ("yes", PLAIN)}), build_info)],
                sort_by=["instance"]).height(4),
    ]


def build() -> Dashboard:
    return dashboard(
        "live", "A lockmark command in progress. Check the verdict and the validity before you "
        "use the performance results.", run_filters(),
        [*command(), *latest_run(), *load(), *latency(), *contention(), *validity(), *cost()],
        since="now-15m", annotations=run_events())
