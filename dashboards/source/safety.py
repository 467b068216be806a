"""safety.json: violations, errors, lost leases and recovery after faults."""

import styles
from grafana_foundation_sdk.builders.dashboard import Row
from grafana_foundation_sdk.models.dashboard import Dashboard
from layout import Item, dashboard, run_events
from panels import Column, instant, lines, listing, log_lines, number, over_time, states
from promql import LOCK_NAME, in_progress, last, per_second, result, series, throughput
from runs import LOCK, VIOLATIONS, finished_runs, guarded_writes, run_filters, verdict, violations
from styles import PLAIN, RED, Style

KINDS = [
    ("Two holders at once", "certain", styles.VIOLATIONS,
     "Times that two clients held the same key for longer than the clock error."),
    ("Stale tokens", "stale_token", styles.VIOLATIONS,
     "Grants whose fencing token was not higher than the previous token."),
    ("Lost updates", "lost_update", styles.VIOLATIONS,
     ("Writes or commits that overwrote a concurrent one. Those of a control are no violations, "
      "and appear under Guarded writes.")),
    ("Reentrancy failures", "broken_promise", styles.VIOLATIONS,
     "Nested acquires or releases that a reentrant lock refused."),
    ("Possible overlaps", "possible", styles.DOUBTS,
     "Overlaps that clock error could explain. They are not counted as violations."),
]
TOTAL = "This is the total of all selected runs in the time range."


def headline() -> list[Item]:
    def of_kind(kind: str) -> str:
        matcher = f'kind="{kind}"'
        finished = result(f"{LOCK}, run", "lockmark_finished_run_violations", matcher)
        return f"sum({violations(finished, matcher)})"

    return [
        verdict().span(24),
        number("Violations", f"A violation that shows as several kinds counts once. {TOTAL}",
               styles.VIOLATIONS, instant(f"sum({VIOLATIONS})", "violations")),
        *(number(title, f"{description} {TOTAL}", style, instant(of_kind(kind), kind))
          for title, kind, style, description in KINDS),
        finished_runs(),
        guarded_writes(),
    ]


def checks() -> list[Item]:
    doubts = per_second("lockmark_attempts_total",
                        'outcome=~"doubt_deadline|doubt_lost|unavailable"', by=("outcome",))
    coverage = {"contended requests": "lockmark_chances_total",
                "owner changes": "lockmark_transfers_total",
                "unchecked grants": "lockmark_unchecked_grants_total"}
    return [
        Row("Violations and errors"),
        lines("Violations by kind", "Safety violations since the load of each run started. Every "
              "kind except 'possible' fails the run.", "locale",
              over_time(f"{series('lockmark_violations_total')} > 0", "{{kind}}: " + LOCK_NAME),
              ).no_value("none"),
        lines("Coverage of the safety check", "A contended request is made while another client "
              "holds the key. After n such requests without a violation, the violation rate is "
              "below 3/n with 95 % confidence. Grants are unchecked if the check cannot keep up.",
              "locale", *(over_time(series(metric), name)
                         for name, metric in coverage.items())),
        lines("Attempts in doubt per second", "Attempts with an unknown outcome (no reply or a "
              "lost connection), and attempts that reached no server.", "locale",
              over_time(doubts, "{{outcome}}")),
        lines("Errors", "Calls that found no server or had an unknown outcome, and lost sessions, "
              "since the load of each run started.", "locale",
              over_time(f"{series('lockmark_errors_total')} > 0", LOCK_NAME),
              ).height(6).no_value("none"),
        listing("Most common error", "The most common error of each run whose end Prometheus saw, "
                "and its count.", ["lock", "topology", "scenario", "error"],
                [Column("count", styles.DOUBTS,
                        f"max_over_time({series('lockmark_run_top_error')}[$__range]) > 0")],
                sort_by=["lock"]).span(16).height(6).no_value("none"),
    ]


def leases() -> list[Item]:
    return [
        Row("Leases and releases"),
        lines("Renewals per second", "'lost' means that the renewal failed and the "
              "client kept working without the lock.", "locale",
              over_time(per_second("lockmark_renewals_total", by=("outcome",)),
                        "{{outcome}}")),
        lines("Renewals lost or late", "Totals since the measurement started. A renewal is lost if "
              "it fails to extend the lease, and late if the lease may already have expired.",
              "locale",
              over_time(series("lockmark_renewals_total", 'outcome="lost"'), "lost"),
              over_time(series("lockmark_renewals_late_total"), "late")),
        lines("Failed releases", "Releases that the server did not confirm, since the measurement "
              "started. 'not_owner' means that the client had already lost the lock.", "locale",
              over_time(series("lockmark_release_failures_total"), "{{reason}}")),
    ]


def worst_run(figure: str, live_metric: str) -> str:
    finished = last("lockmark_finished_run_figure", f'figure="{figure}"')
    return f"max({finished} or {in_progress(series(live_metric))})"


def recovery() -> list[Item]:
    stuck = series("lockmark_run_progress", 'state="stuck"')
    return [
        Row("Recovery"),
        log_lines("TPS", "Grants or commits per second. A fault or a failover appears as a dip.",
                  "locale", over_time(throughput(), "TPS", "min")),
        states("Faults", "Periods in which an injected fault was active, and runs that ended with "
               "a stuck lock.", Style(words={0: ("no", PLAIN), 1: ("yes", RED)}),
               over_time(series("lockmark_fault_active"), "{{fault}}: " + LOCK_NAME),
               over_time(f"{stuck} > 0", "STUCK: " + LOCK_NAME)).no_value("none"),
        number("Seconds without a grant", "Total length of the gaps between grants that lasted at "
               "least one second, in the worst run of the time range.", styles.GAP,
               instant(worst_run("outage", "lockmark_outage_seconds"), "without a grant"),
               ).height(8),
        number("Longest gap", "Longest time without a grant in any run of the time range.",
               styles.GAP,
               instant(worst_run("longest_gap", "lockmark_longest_gap_seconds"), "longest gap"),
               ).height(8),
        lines("Time without a grant", "The longest gap between grants so far, and the total of the "
              "gaps that lasted at least one second.", "s",
              over_time(series("lockmark_longest_gap_seconds"), "longest"),
              over_time(series("lockmark_outage_seconds"), "total")),
        lines("Time without a server reply", "Time for which no server has replied to requests, or "
              "0 if a server is replying.", "s",
              over_time(series("lockmark_server_silent_seconds"), "without a reply")),
        lines("Reconnections", "Client reconnections since the load of each run started.", "locale",
              over_time(series("lockmark_client_reconnects_total"), "reconnections")),
    ]


def build() -> Dashboard:
    return dashboard(
        "safety", "Safety violations, attempts in doubt, lost leases, and recovery after faults.",
        run_filters(), [*headline(), *checks(), *leases(), *recovery()],
        since="now-15m", annotations=run_events())
