"""comparison.json: locks side by side, the last run of each in the shown range.

A table measures one lock after the other, so all but one of them are over: hence last_over_time.
"""

from grafana import (ROW, ROW_LEGEND, bars, dashboard, last, lines, now, of_run,
                     over_time, quantile, quantile_of_run, rate, row, table, total)

ACQUIRE = "lockmark_acquire_duration_seconds"
HANDOFF = "lockmark_handoff_duration_seconds"

# Of several processes of one lock: together.
GRANTS = total(rate("lockmark_grants_total"), ROW)
# Of the whole window, as in run.json.
WINDOW = f"max by ({ROW}) ({last('lockmark_run_window_seconds')})"
MEAN_GRANTS = f"{total(last('lockmark_grants_total'), ROW)} / {WINDOW}"
GRANTED = last("lockmark_attempts_total", 'outcome="granted"')
DROPPED = total(last("lockmark_dropped_total"), ROW)
SUCCESS = f"{total(GRANTED, ROW)} / ({total(last('lockmark_attempts_total'), ROW)} + {DROPPED})"
VIOLATIONS = total(last("lockmark_violations_total", 'kind!="possible"'), ROW)
FAIRNESS = f"avg by ({ROW}) ({last('lockmark_fairness_ratio')})"


def grown(metric):
    return total(f"increase({of_run(metric)}[$__range])", ROW)


COMMANDS = f"{grown('lockmark_client_commands_total')} / {grown('lockmark_grants_total')}"
FIGURES = f"max by ({ROW}, figure) ({last('lockmark_run_figure')})"
VALIDITY = f"max by ({ROW}, verdict) ({last('lockmark_run_validity')}) == 1"


def response(q):
    return quantile_of_run(q, ACQUIRE, 'phase="response"')


def side_by_side():
    return [
        table("Locks side by side", "The last run of each lock in the selected time range, "
              "combined across processes. Percentiles cover all attempts and are estimated from "
              "histogram buckets. A value of 60 s means that the attempt at that percentile was "
              "not granted. See run.json for exact values.", [
                  ("lock", None, None), ("topology", None, None), ("scenario", None, None),
                  ("violations", "none", now(VIOLATIONS, "")),
                  ("figures", None, now(VALIDITY, "")),
                  ("success", "percentunit", now(SUCCESS, "")),
                  ("grants/s", "ops", now(MEAN_GRANTS, "")),
                  ("p50", "s", now(response(0.5), "")),
                  ("p99", "s", now(response(0.99), "")),
                  ("p99.9", "s", now(response(0.999), "")),
                  ("hand-off p50", "s",
                   now(quantile_of_run(0.5, HANDOFF, 'kind="transfer"'), "")),
                  ("fairness", "none", now(FAIRNESS, "")),
                  ("commands per grant", "short", now(COMMANDS, ""))], height=10),
        bars("Grants per second", "ops", "Mean throughput over the measurement window.",
             [now(MEAN_GRANTS, ROW_LEGEND)]),
        bars("Response p50", "s", "Median time from the scheduled start of an attempt to its "
             "grant.", [now(response(0.5), ROW_LEGEND)]),
        bars("Response p99", "s", "99th percentile of response time. A value of 60 s means that "
             "more than 1 % of the attempts were not granted.",
             [now(response(0.99), ROW_LEGEND)]),
        bars("Success", "percentunit", "Share of all due attempts that acquired the lock.",
             [now(SUCCESS, ROW_LEGEND)], max=1),
        bars("Hand-off p50", "s", "Time from sending a release until another client acquires the "
             "same key.",
             [now(quantile_of_run(0.5, HANDOFF, 'kind="transfer"'), ROW_LEGEND)]),
        bars("Commands per grant", "short", "Commands sent by the clients. The server's count may "
             "be higher because it includes commands run inside scripts.", [now(COMMANDS,
             ROW_LEGEND)]),
        table("Results of finished runs", "Exact results from run.json, under the metric names "
              "that --fail accepts. Times are in seconds, and shares range from 0 to 1.", [
                  ("lock", None, None), ("topology", None, None), ("scenario", None, None),
                  ("figure", None, None), ("value", "none", now(FIGURES, ""))]),
    ]


def over_the_range():
    return [
        row("Over time"),
        lines("Grants", "ops", "Grants per second of each lock.", [over_time(GRANTS, ROW_LEGEND)],
              width=12),
        lines("Response p99", "s", "99th percentile of response time over the last few seconds, "
              "estimated from histogram buckets.",
              [over_time(quantile(0.99, ACQUIRE, 'phase="response"', by=ROW), ROW_LEGEND)],
              width=12),
        lines("Fairness", "none", "Jain's index of grants per client over short windows. It is 1 "
              "if all N clients get equal shares, and 1/N if one client gets every grant.",
              [over_time(f"avg by ({ROW}) ({of_run('lockmark_fairness_ratio')})", ROW_LEGEND)],
              width=12, max=1),
        lines("Violations", "short", "Safety violations since the load started.",
              [over_time(total(of_run("lockmark_violations_total", 'kind!="possible"'), ROW),
                         ROW_LEGEND)], width=12),
    ]


def dashboard_json():
    return dashboard(
        "lockmark-comparison", "lockmark: comparison",
        "Compares the last run of each lock in the selected time range. Ignore INVALID runs. A run "
        "marked 'bound' was limited by the load generator, so its lock may be faster than shown.",
        side_by_side() + over_the_range(), "now-1h")
