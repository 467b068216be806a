"""safety.json: was it a lock, what went wrong, and how long until it worked again?"""

from grafana import (GREEN, GREY, RED, ROW, ROW_LEGEND, bars, dashboard, from_on, last, lines,
                     means, measuring, now, number, of_run, over_time, rate, row, states, table,
                     thresholds, total)

RUN = "{{lock}} on {{topology}}, {{scenario}}"
BAD_IF_ANY = thresholds((None, GREEN), (1, RED))

# irate looks at the last two samples only: it is 0 as soon as one second went by without a grant.
GRANTS_NOW = total(f"irate({of_run('lockmark_grants_total')}[$__rate_interval])", ROW)
UNSERVED = f"time() - max_over_time(timestamp({GRANTS_NOW} > 0)[2m:1s])"
SECONDS_WITHOUT = f"count_over_time(({measuring(f'{GRANTS_NOW} == 0')})[$__range:1s])"


def counted(kind):
    return total(last("lockmark_violations_total", f'kind="{kind}"'))


def headline():
    shown = [
        ("Two holders at once", "certain", "Number of times that two clients held the same key for "
         "longer than the clock error."),
        ("Stale tokens", "stale_token", "Grants whose fencing token was not higher than the "
         "previous token. The protected resource could mistake an old holder for the current "
         "holder."),
        ("Lost updates", "lost_update", "Commits of optimistic locks that overwrote a concurrent "
         "commit."),
        ("Reentrancy failures", "broken_promise", "Nested acquires or releases that a reentrant "
         "lock "
         "refused."),
        ("Possible overlaps", "possible", "Overlaps that clock error could explain. They are not "
         "counted as violations."),
    ]
    found = [number(title, "none", what, [now(counted(kind), kind)], thresholds=BAD_IF_ANY)
             for title, kind, what in shown]
    chances = total(last("lockmark_chances_total"))
    return [*found, number(
        "Contended requests", "short", "Requests made while another client held the key. After n "
        "such requests without a violation, the violation rate is below 3/n with 95 % confidence. "
        "A value of 0 means that mutual exclusion was not tested.",
        [now(chances, "contended requests")]), number(
        "Unchecked grants", "short", "Grants on keys that were dropped from the safety check "
        "because it could not keep up.",
        [now(total(last("lockmark_unchecked_grants_total")), "unchecked grants")])]


def violations():
    kinds = total(of_run("lockmark_violations_total"), "kind")
    return [
        row("Violations and errors"),
        lines("Violations by kind", "short", "Safety violations since the load started. Every kind "
              "except 'possible' fails the run.", [over_time(kinds, "{{kind}}")]),
        lines("Attempts in doubt", "ops", "Attempts with an unknown outcome (no reply or a lost "
              "connection), and attempts that reached no server.",
              [over_time(total(rate("lockmark_attempts_total",
                                    'outcome=~"doubt_deadline|doubt_lost|unavailable"'),
                               "outcome"), "{{outcome}}")]),
        table("Verdict of each run", "The last run of each lock in the selected time range.", [
            ("lock", None, None), ("topology", None, None), ("scenario", None, None),
            ("violations", "none",
             now(total(last("lockmark_violations_total", 'kind!="possible"'), ROW), "")),
            ("owner changes", "short", now(total(last("lockmark_transfers_total"), ROW), "")),
            ("contended requests", "short", now(total(last("lockmark_chances_total"), ROW), "")),
            ("longest gap", "s", now(f"max by ({ROW}) ({last('lockmark_longest_gap_seconds')})",
                                     ""))], width=8, height=8),
        lines("Errors", "short", "Calls that found no server or had an unknown outcome, and lost "
              "sessions, since the load started.",
              [over_time(of_run("lockmark_errors_total"), RUN)], width=12),
        bars("Most common error", "short", "The most common error text of each finished run, and "
             "its count.", [now(total(last("lockmark_run_top_error"), "error"), "{{error}}")],
             width=12),
    ]


def leases():
    return [
        row("Leases and releases"),
        lines("Renewals", "ops", "Lease renewals per second. 'lost' means that the renewal failed "
              "and the client kept working without the lock.",
              [over_time(total(rate("lockmark_renewals_total"), "outcome"),
                                  "{{outcome}}")]),
        lines("Renewals lost or late", "short", "Totals since the measurement started. A renewal "
              "is lost if it fails to extend the lease, and late if the lease may already have "
              "expired.",
              [over_time(of_run("lockmark_renewals_total", 'outcome="lost"'), f"{RUN}, lost"),
               over_time(of_run("lockmark_renewals_late_total"), f"{RUN}, late")]),
        lines("Failed releases", "short", "Releases that the server did not confirm, since the "
              "measurement started. 'not_owner' means that the client had already lost the lock.",
              [over_time(total(of_run("lockmark_release_failures_total"), "reason"),
                         "{{reason}}")]),
    ]


def recovery():
    faults = f"max by (fault) ({of_run('lockmark_fault_active')})"
    return [
        row("Recovery"),
        lines("Grants", "ops", "Grants per second. A fault or a failover appears as a dip.",
              [over_time(total(rate("lockmark_grants_total"), ROW), ROW_LEGEND)]),
        lines("Time since the last grant", "s", "Time since any client last acquired a lock, up to "
              "two minutes.", [over_time(UNSERVED, ROW_LEGEND)]),
        number("Seconds without a grant", "s", "Number of measured seconds in the selected time "
               "range in which no lock was granted.",
               [now(f"{total(SECONDS_WITHOUT)} or vector(0)", "without a grant")], height=8),
        number("Longest gap", "s", "Longest time without a grant in the measurement window.",
               [now(f"max({last('lockmark_longest_gap_seconds')})", "longest gap")], height=8),
        states("Faults", "Periods in which each injected fault was active.",
               [over_time(f"{faults} or on () vector(0)", "{{fault}}")], height=8,
               mappings=[means(0, "off", GREY), from_on(1, "on", RED, 1)]),
        lines("Time without a server reply", "s", "Time for which no server has replied to "
              "requests, or 0 if a server is replying.",
              [over_time(of_run("lockmark_server_silent_seconds"), RUN)]),
        lines("Reconnections", "short", "Client reconnections since the load started.",
              [over_time(of_run("lockmark_client_reconnects_total"), RUN)]),
    ]


def dashboard_json():
    return dashboard(
        "lockmark-safety", "lockmark: safety",
        "Safety violations, stale fencing tokens, attempts in doubt, lost leases, and recovery "
        "time after faults.",
        headline() + violations() + leases() + recovery())
