"""live.json: the latest run, and graphs of all runs over time."""

import styles
from grafana_foundation_sdk.builders.dashboard import Row
from grafana_foundation_sdk.models.dashboard import Dashboard
from layout import Item, dashboard, run_events
from panels import (Column, Query, bars, distribution, instant, lines, listing, number, over_time,
                    states)
from promql import (RUN, RUN_NAME, command_grade, last, last_in_range, named, of_latest_run,
                    per_run, per_second, quantile, rate, series, while_measuring, without_warm_up)
from runs import commands, finished_runs, run_filters, verdict
from styles import BLUE, PLAIN, YELLOW, Style

ACQUIRE = "lockmark_acquire_duration_seconds_bucket"
HANDOFF = "lockmark_handoff_duration_seconds_bucket"
RESPONSE = 'phase="response"'
GRANTED = 'outcome="granted"'
PHASE = Style(words={0: ("warming up", PLAIN), 1: ("measuring", BLUE), 2: ("draining", YELLOW),
                     3: ("ended", PLAIN)})
PHASES = {"measuring": 1, "draining": 2, "ended": 3}
VALIDITIES = {"pending": -1, "valid": 0, "bound": 1, "invalid": 2}


def coded(terms: dict[str, int]) -> str:
    """Turns one 0-or-1 series per state into the code of the current state."""
    return per_run(" or ".join(f"{code} * {term}" for term, code in terms.items()))


def success(granted: str, attempts: str, dropped: str) -> str:
    return f"{per_run(granted)} / ({per_run(attempts)} + {per_run(dropped)} > 0)"


def command() -> list[Item]:
    def total(selector: str) -> str:
        values = f"max by (command, session, verdict) ({last_in_range(selector)})"
        return f"sum by (command, session) ({values}) and on (session) {commands()}"

    state = Style(words={0: ("unfinished", YELLOW), 1: ("finished", PLAIN)})
    return [
        verdict().span(12).height(5),
        listing("Commands", "Each lockmark command in the time range. Its grade includes its "
                "limits. A run has failed if it had a safety violation or was stuck.",
                ["command", "session"], [
                    Column("grade", styles.GRADE, command_grade(commands())),
                    Column("state", state, total("lockmark_session_finished")),
                    Column("runs", styles.COUNT, total("lockmark_finished_runs_total")),
                    Column("failed runs", styles.VIOLATIONS,
                           total('lockmark_finished_runs_total{verdict=~"stuck|not_held"}'))],
                sort_by=["session"]).span(12).height(5),
    ]


def latest_run() -> list[Item]:
    def latest(title: str, description: str, style: Style, expression: str) -> Item:
        return number(title, description, style, instant(of_latest_run(expression), RUN_NAME))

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
            {last("lockmark_run_phase", f'phase="{p}"'): code for p, code in PHASES.items()})),
        latest("Validity", "Whether the measurement is valid. Do not use INVALID results.",
               styles.VALIDITY, coded({last("lockmark_run_validity", f'verdict="{v}"'): code
                                       for v, code in VALIDITIES.items()})),
        latest("Throughput now", "Grants per second over the last few seconds, while the run is "
               "measuring.", styles.RATE, per_second("lockmark_grants_total")),
        latest("Throughput mean", "Grants per second over the whole measurement window. For "
               "optimistic locks, this counts commits.", styles.RATE,
               f"{per_run(last('lockmark_grants_total'))} / ({window} > 0)"),
        latest("Success", "Share of all due attempts that acquired the lock since the measurement "
               "started.", styles.SUCCESS,
               success(last("lockmark_attempts_total", GRANTED), last("lockmark_attempts_total"),
                       last("lockmark_dropped_total"))),
        latest("Response p99", "Time from the scheduled start of an attempt to its grant, since "
               "the measurement started. It is estimated from histogram buckets.",
               styles.HISTOGRAM_LATENCY, quantile(0.99, last(ACQUIRE, RESPONSE))),
    ]


def load() -> list[Item]:
    attempts = "lockmark_attempts_total"
    return [
        Row("Load"),
        lines("Offered and achieved load", "The offered load is the job's target rate, or 0 for a "
              "closed loop. Scheduled attempts are dropped if the backlog is full.", "suffix:/s",
              over_time(while_measuring(series("lockmark_offered_per_second")), named("offered")),
              over_time(per_second("lockmark_grants_total"), named("granted")),
              over_time(per_second("lockmark_dropped_total"), named("dropped"))),
        lines("Attempts by outcome", "Finished attempts per second. An attempt is in doubt if the "
              "client cannot know whether it acquired the lock.", "suffix:/s",
              over_time(f"({per_second(attempts, by=('outcome',))}) > 0", named("{{outcome}}"))),
        lines("Success rate", "Share of all due attempts that acquired the lock, over the last few "
              "seconds.", "percentunit",
              over_time(success(rate(attempts, GRANTED), rate(attempts),
                                rate("lockmark_dropped_total")), RUN_NAME)).max(1),
    ]


def percentiles(buckets: str, name: str, *by: str) -> list[Query]:
    return [over_time(quantile(q, buckets, *by), named(f"{name} {label}"))
            for q, label in ((0.5, "p50"), (0.99, "p99"))]


def bucket_counts(histogram: str, matcher: str) -> str:
    """A heatmap has no series per run, so each column shows the run that started last."""
    start = series("lockmark_run_start_timestamp_seconds")
    increase = f"increase({series(histogram, matcher)}[$__rate_interval])"
    return f"sum by (le) ({increase} and on ({RUN}) topk(1, {start}))"


def latency() -> list[Item]:
    return [
        Row("Latency"),
        distribution("Response time", "Distribution of the time from the scheduled start of an "
                     "attempt to its grant. The top row (+Inf) counts attempts that were not "
                     "granted.", bucket_counts(ACQUIRE, RESPONSE)),
        lines("Response and service time", "Response time is measured from the scheduled start of "
              "an attempt, and service time from its first request. Percentiles are estimated "
              "from histogram buckets. A value of 1 min means that the attempt at that percentile "
              "was not granted.", "s",
              *percentiles(rate(ACQUIRE), "{{phase}}", "phase"),
              over_time(quantile(0.999, rate(ACQUIRE, RESPONSE)), named("response p99.9")),
              ).span(12).height(9),
        distribution("Hand-off to another client", "Time from sending a release until another "
                     "client acquires the same key.", bucket_counts(HANDOFF, 'kind="transfer"')),
        lines("Hand-off", "Time from a release to the next grant, either to another client "
              "(transfer) or to the same client (self_reacquire).", "s",
              *percentiles(rate(HANDOFF), "{{kind}}", "kind")).span(6).height(9),
        lines("Hold and release", "Hold time runs from the grant until the release is sent. "
              "Release time runs from then until the reply arrives.", "s",
              *percentiles(rate("lockmark_hold_duration_seconds_bucket"), "hold"),
              *percentiles(rate("lockmark_release_duration_seconds_bucket"), "release"),
              ).span(6).height(9),
    ]


def contention() -> list[Item]:
    clients = {"in flight": "lockmark_in_flight", "holders": "lockmark_holders",
               "waiters": "lockmark_lock_waiters"}
    return [
        Row("Contention"),
        lines("Holders and waiters", "Number of clients that hold a lock or are waiting for one. "
              "'In flight' is the sum of both.", "short",
              *(over_time(while_measuring(series(metric)), named(name))
                for name, metric in clients.items())),
        lines("Wait profile", "Mean number of attempts that are queued for a client or connection, "
              "wait for a holder or a release, or wait although their key is free.", "short",
              over_time(per_second("lockmark_wait_seconds_total", by=("part",)),
                        named("{{part}}"))),
        lines("Fairness", "Jain's index of grants per client over short windows. It is 1 if all N "
              "clients get equal shares, and 1/N if one client gets every grant.", "none",
              over_time(f"{series('lockmark_fairness_ratio')} >= 0", RUN_NAME)).max(1),
        lines("Longest time without a grant", "Longest gap between grants since the measurement "
              "started.", "s", over_time(series("lockmark_longest_gap_seconds"), RUN_NAME)),
    ]


def validity() -> list[Item]:
    phase = coded({series("lockmark_run_phase", f'phase="{p}"'): c for p, c in PHASES.items()})
    return [
        Row("Measurement validity"),
        lines("Send lag", "Delay in starting attempts. Timer lag is caused by the load generator. "
              "Queue lag means that all clients were busy because the lock could not keep up.",
              "s", *percentiles(rate("lockmark_send_lag_seconds_bucket"), "{{cause}}", "cause")),
        lines("Event loop lag", "Wake-up delay of the load threads. It grows when the machine is "
              "short of CPU.", "s", *percentiles(rate("lockmark_loop_lag_seconds_bucket"), "lag")),
        states("Phases", "Phase of each run.", PHASE, over_time(phase, RUN_NAME)),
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
        lines("Client traffic per grant", "Commands, round trips, wake-ups of waiting clients and "
              "acquire calls (tries) per grant, over the last few seconds. The first seconds of a "
              "run are left out, because their counters include the warm-up.", "short",
              *(over_time(without_warm_up(f"{per_run(rate(metric))} / ({grants} > 0)"), named(name))
                for name, metric in traffic.items())),
        lines("Network traffic", "Bytes sent and received by all clients.", "Bps",
              over_time(without_warm_up(network), named("{{direction}}"))),
        bars("Server commands of the latest run", "Share of each command in the server's count, "
             "including commands inside scripts. It is refreshed every five seconds.",
             styles.SHARE, f"sort_desc({of_latest_run(share)})", "command").height(8),
        Row("Results"),
        finished_runs(),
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
