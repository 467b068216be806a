"""capacity.json: the limit that lockmark capacity found, and the steps of its search."""

import styles
from grafana_foundation_sdk.builders.dashboard import Row
from grafana_foundation_sdk.models.dashboard import Dashboard, VariableOption
from layout import Item, any_of, choice, dashboard, filters, sessions
from panels import Column, answer, curve, instant, listing, log_scale, named_number
from promql import command_grade, graded, last, newest, result, series
from styles import BLUE, GREEN, ORANGE, PLAIN, RED, YELLOW, Style

STUDIES = "lockmark_capacity_verdict"
SESSION = 'session=~"$capacity_session"'
STUDY = 'study=~"$study"'
SEARCH = 'search="$search"'
NEWEST = newest(last(STUDIES, STUDY), "capacity_session", per="study")
ANSWER = styles.graded(
    Style(words={0: ("YES", PLAIN), 1: ("UNKNOWN", YELLOW), 2: ("NO", RED)}),
    ["YES", "YES with reservations", "YES (command UNDECIDED)", "YES (command ERROR)",
     "YES (command FAILED)"])
STEP_VERDICT = Style(words={0: ("passes", GREEN), 1: ("undecided", YELLOW), 2: ("fails", RED)})


def of_study(name: str, *matchers: str, by: str = "session, study") -> str:
    values = result(by, f"lockmark_capacity_{name}", *matchers)
    return f"({values} and on (session, study) {NEWEST})"


def of_step(name: str, *matchers: str) -> str:
    return of_study(f"step_{name}", SEARCH, *matchers, by="session, study, step")


def headline() -> list[Item]:
    def tps(title: str, description: str, expression: str) -> Item:
        return named_number(title, description, styles.RATE,
                            instant(f"{expression} >= 0", "{{study}}")).span(6).no_value("-")

    # The offsets keep the codes of failures and grades apart from those of answers.
    style = Style(words={**ANSWER.words,
                         **{100 + int(code): word for code, word in styles.FAILURES.items()},
                         **{200 + code: word for code, word in styles.GRADES.items()}})
    safety = of_study("verdict")
    answers = graded(of_study("answer"))
    codes = f"100 + ({safety} >= 3) or {answers} or 200 + {command_grade(safety)}"
    return [
        answer("Answer", "Whether the lock sustains the wanted rate. Without --want, this is the "
               "grade of the command.", style, instant(codes, "{{study}}")),
        tps("Confirmed TPS", "The highest rate that met the objectives. Plan with this rate.",
            of_study("confirmed_per_second", SEARCH)),
        tps("Wanted TPS", "The rate of --want.", of_study("wanted_per_second")),
    ]


def summary() -> list[Item]:
    def limit(bound: str) -> str:
        return of_study("limit_per_second", SEARCH, f'bound="{bound}"')

    return [
        Row("All studies"),
        listing("Capacity", "The answer says whether the lock sustains the wanted rate. Plan with "
                "the confirmed rate. The limit is an estimate, and 'low' and 'high' are its 95 % "
                "interval. A dash means that there is no such result, or none yet.",
                ["study", "session"], [
                    Column("answer", ANSWER, graded(of_study("answer"))),
                    Column("command's grade", styles.GRADE, command_grade(of_study("verdict"))),
                    Column("wanted", styles.RATE, of_study("wanted_per_second")),
                    Column("confirmed", styles.RATE, of_study("confirmed_per_second", SEARCH)),
                    Column("limit", styles.RATE, limit("estimate")),
                    Column("low", styles.RATE, limit("low")),
                    Column("high", styles.RATE, limit("high")),
                    Column("safety", styles.FAILURE, of_study("verdict"))],
                sort_by=["study"]).height(6),
        listing("Objectives", "The latency objectives of each study.", ["study", "objective"],
                [Column("limit", styles.SECONDS,
                        of_study("objective_seconds", by="session, study, objective"))],
                sort_by=["study"]).height(5),
    ]


def search() -> list[Item]:
    offered, granted = of_step("offered_per_second"), of_step("granted_per_second")
    tail = of_step("latency_seconds", 'percentile="objective"')
    median = of_step("latency_seconds", 'percentile="median"')
    objectives = of_study("objective_seconds", by="session, study, objective")
    # With several objectives, the metrics do not say which one the curve belongs to.
    only_objective = f"max({objectives}) and count({objectives}) == 1"
    return [
        Row("$study").repeat("study"),
        curve("Latency by TPS", "Latency of each step, at the median and at the "
              "percentile of the first objective. A step has no point if it had too few samples, "
              "or if the attempt at that percentile was not granted.",
              Column("TPS", styles.RATE, granted), [
                  Column("objective's percentile", Style("s", ORANGE), f"{tail} < Inf"),
                  Column("p50", Style("s", BLUE), f"{median} < Inf"),
                  Column("objective", Style("s", RED),
                         f"0 * {granted} + on () group_left () ({only_objective})")],
              ).scale_distribution(log_scale()),
        curve("TPS by offered load", "Grants per second in each step. The curve leaves the "
              "diagonal when the lock cannot keep up.", Column("offered/s", styles.RATE, offered), [
                  Column("TPS", styles.RATE, granted),
                  Column("ideal", Style(styles.RATE.unit, PLAIN, decimals=1), offered)]).min(0),
        listing("Steps", "The steps of the search, in the order in which they ran.", ["step"], [
            Column("offered/s", styles.RATE, offered), Column("TPS", styles.RATE, granted),
            Column("p50", styles.LATENCY, median),
            Column("objective's percentile", styles.LATENCY, tail),
            Column("verdict", STEP_VERDICT, of_step("verdict"))], sort_by=["step"]),
    ]


def build() -> Dashboard:
    searches = (choice("search", "search", "lockmark_capacity_confirmed_per_second")
                .description("job is the job as given, and server the search without contention.")
                .current(VariableOption(True, "job", "job")))
    return dashboard(
        "capacity", "The results of lockmark capacity. If several commands studied the same lock, "
        "the newest one is shown.",
        [sessions("capacity_session", STUDIES), *filters(STUDIES, within=[SESSION]),
         any_of("study", "study", series(STUDIES, SESSION)), searches],
        [*headline(), *search(), *summary()])
