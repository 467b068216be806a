"""live.json: one run while it goes on. Does it hold, how fast is it, can it be believed?"""

from grafana import (BLUE, GREEN, GREY, RED, YELLOW, dashboard, from_on, heatmap, last, lines,
                     means, now, number, of_run, over_time, quantile, rate, row, states, table,
                     thresholds, total)

GRANTS = total(rate("lockmark_grants_total"))
MEAN_GRANTS = f"sum({last('lockmark_grants_total')} / {last('lockmark_run_window_seconds')})"
RUN = "{{lock}} on {{topology}}, {{scenario}}"


def success(expression):
    granted = total(expression("lockmark_attempts_total", 'outcome="granted"'))
    made = total(expression("lockmark_attempts_total"))
    return f"{granted} / ({made} + {total(expression('lockmark_dropped_total'))})"


# The last values in the shown range, so that they stay when the run is over and its process gone.
def headline():
    violations = total(last("lockmark_violations_total", 'kind!="possible"'))
    info = last("lockmark_run_info")
    ended = last("lockmark_run_info", 'status!="running"')
    return [
        number("Verdict", "none", "Whether a safety violation has occurred since the load started. "
               "Overlaps that clock error could explain are not counted.",
               [now(violations, "violations")], text="value",
               mappings=[means(0, "held so far", GREEN), from_on(1, "NOT HELD", RED, 1)],
               thresholds=thresholds((None, GREEN), (1, RED))),
        number("Validity", "none", "Whether the measurement is valid. The value is 'pending' until "
               "the run ends. 'bound' means limited by the load generator, so actual performance "
               "is at least this good. Do not use 'invalid' results.",
               [now(f"{last('lockmark_run_validity')} == 1", "{{verdict}}")], text="name",
               thresholds=thresholds((None, BLUE))),
        number("Phase", "none", "Current phase of the run.",
               [now(f"{last('lockmark_run_phase')} == 1", "{{phase}}")], text="name",
               thresholds=thresholds((None, BLUE))),
        number("Throughput", "ops", "Grants per second, over the last few seconds and over the "
               "whole measurement window. For optimistic locks, this counts commits.",
               [over_time(GRANTS, "now"), now(MEAN_GRANTS, "mean")]),
        number("Success", "percentunit", "Share of all due attempts that acquired the lock since "
               "the measurement started.", [now(success(last), "success")],
               thresholds=thresholds((None, RED), (0.9, YELLOW), (0.99, GREEN))),
        number("Response p99", "s", "Time from the scheduled start of an attempt to its grant, "
               "over the last few seconds. A value of 60 s means that more than 1 % of the "
               "attempts were not granted.",
               [over_time(quantile(0.99, "lockmark_acquire_duration_seconds", 'phase="response"'),
                          "p99")]),
        table("Run", "ID, lock, target and status of the run.", [
            ("run", None, now(f"{ended} or ignoring (status) {info}", "")),
            ("lock", None, None), ("topology", None, None), ("scenario", None, None),
            ("workload", None, None), ("target", None, None), ("status", None, None),
            ("instance", None, None)], height=4, unit="none",
            hidden=("__name__", "backend", "job")),
    ]


def load():
    offered = total(of_run("lockmark_offered_per_second"))
    return [
        row("Load"),
        lines("Offered and achieved load", "ops", "The offered load is the job's target rate, or 0 "
              "for a closed loop. Scheduled attempts are dropped if the backlog is full.", [
                  over_time(offered, "offered"),
                  over_time(total(rate("lockmark_attempts_total")), "ended"),
                  over_time(GRANTS, "granted"),
                  over_time(total(rate("lockmark_dropped_total")), "dropped")]),
        lines("Attempts by outcome", "ops", "Finished attempts per second. An attempt is in doubt "
              "if the client cannot know whether it acquired the lock.",
              [over_time(total(rate("lockmark_attempts_total"), "outcome"), "{{outcome}}")],
              stacked=True),
        lines("Success rate", "percentunit", "Share of all due attempts that acquired the lock, "
              "over the last few seconds.", [over_time(success(rate), "success")], max=1),
    ]


def latency():
    acquire = "lockmark_acquire_duration_seconds"
    handoff = "lockmark_handoff_duration_seconds"
    return [
        row("Latency"),
        heatmap("Response time", "Distribution of the time from the scheduled start of an attempt "
                "to its grant. The top row (+Inf) counts attempts that were not granted.",
                acquire, 'phase="response"'),
        lines("Response and service time", "s", "Response time is measured from the scheduled "
              "start of an attempt, and service time from its first request. They differ when "
              "attempts wait for a free client. A value of 60 s means that the attempt at that "
              "percentile was not granted. Percentiles are estimated from histogram buckets. See "
              "run.json for exact values.", [
                  over_time(quantile(q, acquire, f'phase="{phase}"'), f"{phase} {name}")
                  for phase in ("response", "service")
                  for q, name in ((0.5, "p50"), (0.9, "p90"), (0.99, "p99"), (0.999, "p99.9"))],
              width=12, height=9),
        heatmap("Hand-off to another client", "Time from sending a release until another client "
                "acquires the same key.", handoff, 'kind="transfer"'),
        lines("Hand-off", "s", "Time from a release to the next grant, either to another client "
              "(transfer) or to the same client (self_reacquire).", [
                  over_time(quantile(q, handoff, by="kind"), "{{kind}} " + name)
                  for q, name in ((0.5, "p50"), (0.99, "p99"))], width=6, height=9),
        lines("Hold and release", "s", "Hold time runs from the grant until the release is sent. "
              "Release time runs from then until the reply arrives.", [
                  over_time(quantile(q, f"lockmark_{what}_duration_seconds"), f"{what} {name}")
                  for what in ("hold", "release")
                  for q, name in ((0.5, "p50"), (0.99, "p99"))], width=6, height=9),
    ]


def competition():
    return [
        row("Contention"),
        lines("Holders and waiters", "short", "Number of clients that hold a lock or are waiting "
              "for one. 'In flight' is the sum of both.", [
                  over_time(total(of_run("lockmark_in_flight")), "in flight"),
                  over_time(total(of_run("lockmark_holders")), "holders"),
                  over_time(total(of_run("lockmark_lock_waiters")), "waiters")]),
        lines("Fairness", "none", "Jain's index of grants per client over short windows. It is 1 "
              "if all N clients get equal shares, and 1/N if one client gets every grant.",
              [over_time(of_run("lockmark_fairness_ratio"), RUN)], max=1),
        lines("Longest time without a grant", "s", "Longest gap between grants since the "
              "measurement started.",
              [over_time(of_run("lockmark_longest_gap_seconds"), RUN)]),
    ]


def belief():
    lag = "lockmark_send_lag_seconds"
    loop = "lockmark_loop_lag_seconds"
    return [
        row("Measurement validity"),
        lines("Send lag", "s", "Delay in starting attempts. Timer lag is caused by the load "
              "generator. Queue lag means that all clients were busy because the lock could not "
              "keep up.", [
                  over_time(quantile(q, lag, by="cause"), "{{cause}} " + name)
                  for q, name in ((0.5, "p50"), (0.99, "p99"))]),
        lines("Event loop lag", "s", "Wake-up delay of the load threads. It grows when the machine "
              "is short of CPU.", [
                  over_time(quantile(q, loop), name) for q, name in ((0.5, "p50"), (0.99, "p99"))]),
        states("Phase and verdict", "Phase of the run, validity of its results, and whether the "
               "lock was stuck.", [
                   over_time(of_run("lockmark_run_phase"), "{{phase}}"),
                   over_time(of_run("lockmark_run_progress", 'state="stuck"'), "STUCK"),
                   over_time(of_run("lockmark_run_validity"), "results {{verdict}}")], height=8,
               mappings=[means(0, "no", GREY), means(1, "yes", BLUE, 1)]),
    ]


def per_grant(metric, legend, by=""):
    # Not over $__rate_interval: servers are asked for their counters every five seconds.
    grown = total(f"increase({of_run(metric)}[1m])", by)
    grants = total(f"increase({of_run('lockmark_grants_total')}[1m])")
    divide = "/ ignoring (command) group_left ()" if by == "command" else "/"
    return over_time(f"{grown} {divide} {grants}", legend)


def cost():
    return [
        row("Cost per grant"),
        lines("Server commands per grant", "short", "Average over the last minute, including "
              "commands run inside scripts. lockmark reads the server's counters every five "
              "seconds.",
              [per_grant("lockmark_server_commands_total", "{{command}}", "command")],
              stacked=True),
        lines("Client traffic per grant", "short", "Commands, round trips, wake-ups of waiting "
              "clients, and acquire calls (tries) per grant, averaged over the last minute.", [
                  per_grant("lockmark_client_commands_total", "commands"),
                  per_grant("lockmark_client_round_trips_total", "round trips"),
                  per_grant("lockmark_client_wakeups_total", "wake-ups"),
                  per_grant("lockmark_tries_total", "tries")]),
        lines("Network traffic", "Bps", "Bytes sent and received by all clients.", [
            over_time(total(rate("lockmark_client_bytes_total"), "direction"), "{{direction}}")]),
        lines("Time without a server reply", "s", "Time for which no server has replied to "
              "requests, or 0 if a server is replying.",
              [over_time(of_run("lockmark_server_silent_seconds"), RUN)]),
        lines("Reconnections", "short", "Client reconnections since the load started.",
              [over_time(total(of_run("lockmark_client_reconnects_total")), "reconnects")]),
        table("Build", "Version of lockmark that is generating the load.", [
            ("version", None, now('lockmark_build_info{instance=~"$instance"}', "")),
            ("revision", None, None), ("compiler", None, None), ("instance", None, None)],
            width=8, height=8, unit="none", hidden=("__name__", "job")),
    ]


def dashboard_json():
    return dashboard(
        "lockmark-live", "lockmark: live run",
        "A lockmark run in progress. Check the verdict and the validity before you use the "
        "performance results.",
        headline() + load() + latency() + competition() + belief() + cost())
