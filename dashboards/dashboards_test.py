"""The dashboards display what the reports say, and the alerts fire, on a real Prometheus.

Run with `python3 dashboards/dashboards_test.py build/release/bin/lockmark Quick`.
"""
import json
import os
import re
import shutil
import subprocess
import sys
import tempfile
import time
import unittest
from pathlib import Path

from testing import agreement
from testing.agreement import NUMBER, TIME, check
from testing.monitoring import CONFIGURATION, Monitoring, wait_for
from testing.viewer import ROOT, View, load

sys.path.append(str(ROOT / "tests/support"))
import host_noise
from support import Servers

LOCKMARK = str(Path(sys.argv[1]).resolve())
NAMES = ("live", "comparison", "safety", "capacity", "gate")
JOB = """\
load: {instances: 2, clients: 2, think: 1ms}
keys: one
hold: 1ms
wait: 30s
warmup: 300ms
floor: 0s
stop: {duration: 1s}
"""
# Later than the five minutes for which Prometheus returns the last sample of a series.
MINUTES_LATER = 6 * 60
WRITES = {"Guarded writes", "Lost updates", "Oversold"}
HIGHEST_TPS = "Highest TPS of the rows that passed"


def setUpModule():
    subprocess.run([ROOT / "deploy/schema/build", "grafana"], check=True)


def read(file):
    return json.loads(file.read_text())


def panel_of(dashboard, title):
    return next(panel for panel in dashboard["panels"] if panel["title"] == title)


def all_panels(kind):
    return [panel for name in NAMES for panel in load(name)["panels"] if panel["type"] == kind]


def good_results(name, start, grade):
    """Metrics with the best verdicts for every dashboard. Older releases have no `grade`."""
    session = f'command="gate",session="{name}"'
    lock = f'{session},lock="{name}",topology="t",scenario="s"'
    row, study = f'{lock},row="{name}"', f'{lock},study="{name}"'
    run = f'{row},run="{name}"'
    values = [("session_start_timestamp_seconds", session, start), ("session_finished", session, 1),
              ("session_grade", session, grade), ("row_grade", row, grade),
              ("row_verdict", row, 0), ("row_validity", row, 0), ("finished_run_grade", run, grade),
              ("finished_run_verdict", run, 0), ("capacity_verdict", study, 0),
              ("capacity_answer", study, 0),
              ("gate_verdict", f'{session},scenario="s",baseline="a",candidate="b"', 0)]
    return "".join(f"lockmark_{metric}{{{labels}}} {value}\n"
                   for metric, labels, value in values if value is not None)


class Case(unittest.TestCase):
    """Has a scratch folder, `self.path`, with the job small.yaml."""

    maxDiff = None

    def setUp(self):
        self.path = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.path.chmod(0o755)  # servers may run as another user
        (self.path / "small.yaml").write_text(JOB)

    def monitor(self, how):
        self.prometheus = self.enterContext(Monitoring(self.path))
        scrape = ["--prometheus", self.prometheus.address]
        push = ["--push", self.prometheus.gateway]
        self.export = {"scrape": scrape, "push": push, "both": scrape + push}[how]

    def lockmark(self, command, out):
        """Runs a command, and returns its session ID once Prometheus has seen it end."""
        before = self.prometheus.finished_sessions()
        done = subprocess.run(
            [LOCKMARK, *command.split(), "--out", out, *self.export], cwd=self.path, text=True,
            env=dict(os.environ, XDG_RUNTIME_DIR=str(self.path)), stdin=subprocess.DEVNULL,
            capture_output=True, timeout=900, check=False)
        if done.returncode != 1:  # Some tests display a failure.
            host_noise.assert_passed_or_noisy(done, self.path / out)
        (session,) = wait_for(lambda: set(self.prometheus.finished_sessions()) - set(before),
                              f"the end of {command}: {done.stderr}")
        # The current run is pushed after the results.
        exited = time.time()
        wait_for(lambda: self.prometheus.query(f"min(timestamp(up)) > {exited}"), "a last scrape")
        return session

    def runs(self, out):
        files = sorted((self.path / out).glob("**/run.json"))
        return {file.parent.name: read(file) for file in files}

    def view(self, dashboard, later=0, **chosen):
        found = View(load(dashboard), self.prometheus, time.time() + later, **chosen)
        self.assertEqual(found.problems, [])
        return found

    def check_table(self, view, out):
        folder = self.path / out
        rows, index = read(folder / "table.json"), read(folder / "table_runs.json")
        self.assertGreater(agreement.check_table(view, rows, index), 5 * len(rows))
        trials = {trial["run"] for row in rows for trial in row.get("peak_search", [])}
        runs = {name: run for name, run in self.runs(out).items() if name not in trials}
        agreement.check_runs(view, runs)

    def check_rules(self):
        groups = self.prometheus.api("rules")["groups"]
        rules = [rule for group in groups for rule in group["rules"]]
        self.assertGreater(len(rules), 20)
        self.assertEqual([rule for rule in rules if rule["health"] == "err"], [])

    def fired(self):
        found = self.prometheus.query('max_over_time(ALERTS{alertstate="firing"}[1h])')
        return {series["metric"]["alertname"] for series in found}


class Quick(Case):
    def test_the_committed_dashboards_are_up_to_date(self):
        subprocess.run([ROOT / "dashboards/build", self.path], check=True)
        generated = {file.stem: read(file) for file in self.path.glob("*.json")}
        self.assertTrue(generated == {name: load(name) for name in NAMES}, "run dashboards/build")

    def test_panels_have_a_description_and_fit_the_grid(self):
        for name in NAMES:
            self.assertEqual(load(name)["uid"], f"lockmark-{name}")
            for panel in load(name)["panels"]:
                self.assertTrue(panel["type"] == "row" or panel["description"], panel["title"])
                self.assertLessEqual(panel["gridPos"]["x"] + panel["gridPos"]["w"], 24,
                                     panel["title"])

    def test_each_dashboard_opens_with_its_answer_in_the_largest_type(self):
        for name in NAMES:
            first, *others = load(name)["panels"]
            self.assertIn(first["title"], ("Verdict", "Answer"))
            self.assertNotIn("valueSize", first["options"]["text"])
            for panel in (panel for panel in others if panel["type"] == "stat"):
                self.assertLessEqual(panel["options"]["text"]["valueSize"], 28, panel["title"])

    def test_the_results_in_tables_fit_a_screen_of_1600_pixels(self):
        for panel in all_panels("table"):
            widths = {o["matcher"]["options"]: p["value"] for o in panel["fieldConfig"]["overrides"]
                      for p in o["properties"] if p["id"] == "custom.minWidth"}
            organized = panel["transformations"][1]["options"]
            columns = [organized["renameByName"].get(c, c) for c in organized["indexByName"]]
            if columns[-1] in ("run", "session"):
                columns.pop()
            self.assertLessEqual(sum(widths[column] for column in columns),
                                 1576 * panel["gridPos"]["w"] / 24 - 26, panel["title"])

    def test_no_graph_has_a_line_for_each_run(self):
        for panel in all_panels("timeseries"):
            for target in panel["targets"]:
                labels = re.match(r"(?:max|min) by \((.*?)\)", target["expr"])[1]
                self.assertNotIn("scenario", labels, panel["title"])
                self.assertTrue("lock" not in labels or len(panel["targets"]) == 1, panel["title"])

    def test_labels_use_the_common_vocabulary(self):
        for name in NAMES:
            text = json.dumps(load(name))
            for label in re.findall(r'"(?:title|text|legendFormat|Value #.)": "(.*?)"', text):
                self.assertNotRegex(label, "(?i)throughput|response|acquire|unclear|^success$")

    def test_the_worst_row_is_first_and_never_the_winner(self):
        self.monitor("push")
        text = ""
        for name, grade, tps, p99 in (("good", 0, 207328, 0.001), ("worst", 4, 300000, "+Inf")):
            results = good_results(name, 1, grade)
            row = re.search(r"row_grade{(.*)}", results)[1]
            text += (f'{results}lockmark_row_figure{{{row},figure="tps"}} {tps}\n'
                     f'lockmark_row_headline{{{row},figure="tps"}} {tps}\n'
                     f'lockmark_row_headline{{{row},figure="p99"}} {p99}\n')
        self.prometheus.push("all", text)
        view = self.view("comparison")
        self.assertEqual([(row["row"].text, row["p99"].text) for row in view["Scenario: s"]],
                         [("worst", "not granted"), ("good", "1 ms")])
        self.assertEqual(view[HIGHEST_TPS].only().text, "207,328")

    def test_a_violation_of_two_kinds_counts_once(self):
        self.monitor("push")
        self.prometheus.push("all", "".join(
            f'lockmark_violations_total{{lock="l",topology="t",kind="{kind}"}} {count}\n'
            for kind, count in (("certain", 5), ("lost_update", 2))))
        self.assertEqual(self.view("safety")["Violations"].only().text, "5")

    def test_a_large_change_is_a_factor(self):
        self.monitor("push")
        for start, (worsening, text) in enumerate([(0.12, "12.0 % worse"),
                                                   (104.8, "105.8 times worse")]):
            labels = f'{{session="s{start}",metric="my_read.acquire_p99"}}'
            self.prometheus.push("all", good_results(f"s{start}", start, 4)
                                 + f"lockmark_gate_metric_verdict{labels} 4\n"
                                 + f"lockmark_gate_worsening_ratio{labels} {worsening}\n")
            self.assertEqual(self.view("gate")["Worst change"].named()["my_read.p99"].text, text)

    def test_failed_attempts_are_a_mark_and_not_a_latency(self):
        self.monitor("scrape")
        self.lockmark("run small.yaml --on memory: --set hold=50ms --set wait=5ms --duration 6s",
                      "run")
        shown = self.view("live")["Latency"].named()
        self.assertEqual(shown["not granted"].color, "red")
        self.assertLess(max(cell.value for cell in shown.values()), 60)

    def test_queries_use_only_documented_metrics(self):
        def metrics_in(*files):
            text = "".join(file.read_text() for file in files)
            names = re.findall(r"(?<!run:)\blockmark_\w+", text)
            return {name.removesuffix("_bucket") for name in names}

        used = metrics_in(*ROOT.glob("dashboards/*.json"), CONFIGURATION / "rules.yml",
                          CONFIGURATION / "alerts.yml")
        self.assertGreater(len(used), 50)
        self.assertEqual(used - metrics_in(ROOT / "docs/reference/metrics.md"), set())

    def test_promtool_accepts_the_rules_and_notices_a_silent_alert(self):
        folder = shutil.copytree(CONFIGURATION, self.path / "rules")

        def promtool(arguments):
            return subprocess.run(["promtool", *arguments.split()], cwd=folder, text=True,
                                  stdout=subprocess.PIPE, stderr=subprocess.STDOUT, check=False)

        for arguments in ("check config prometheus.yml", "test rules rules_test.yml"):
            done = promtool(arguments)
            self.assertEqual(done.returncode, 0, done.stdout)
        alerts = (folder / "alerts.yml").read_text()
        for alert in re.findall(r"- alert: (\w+)", alerts):
            self.assertIn(f"alertname: {alert}\n", (folder / "rules_test.yml").read_text())
        (folder / "alerts.yml").write_text(alerts.replace('"possible"}) > 0', '"possible"}) > 3'))
        self.assertIn("alertname: LockmarkViolation", promtool("test rules rules_test.yml").stdout)

    def test_percentiles_over_time_are_exact(self):
        self.monitor("scrape")
        self.lockmark("run small.yaml --on memory: --set keys=own --hold 5ms --duration 5s", "run")
        (run,) = self.runs("run").values()
        hold = run["durations"]["hold"]["p50_ns"] / 1e9
        shown = self.view("live")["Hold and release"].named()["hold p50"].value
        self.assertAlmostEqual(shown, hold, delta=hold / 10)

    def test_an_unknown_p99_of_operations_is_not_replaced_by_that_of_the_lock(self):
        self.monitor("scrape")
        self.lockmark("table stock --locks mysql/for_update --set resource.stock=20 --repeats 1",
                      "table")
        self.check_table(self.view("comparison"), "table")

    def test_guarded_writes_have_the_numbers_of_the_table(self):
        self.monitor("scrape")
        self.lockmark("table stock --locks mysql/for_update,mysql/no_lock --repeats 1", "table")
        self.check_table(self.view("comparison"), "table")
        runs = self.runs("table")
        shown = self.view("safety")["Guarded writes"].by("run")
        for name, run in runs.items():
            check(shown[name]["lost updates"], run["writes"]["lost_updates"], NUMBER, name)
        self.assertGreater(max(row["lost updates"].value for row in shown.values()), 0)
        agreement.check_latest_run(self.view("live"),
                                   max(runs.values(), key=lambda r: r["run"]["started_utc"]))

    def test_a_scraped_table_and_a_broken_dashboard(self):
        self.monitor("scrape")
        self.lockmark("table --on local:redis --locks redis/lua,redis/redisson --repeats 2 "
                      "--scenarios small.yaml", "table")
        view = self.view("comparison", MINUTES_LATER)
        self.check_table(view, "table")
        self.assertEqual((len(view["Scenario: small.yaml"]), len(view["Finished runs"])), (2, 4))
        for column, color in (("TPS", "blue"), ("success rate", "green")):
            self.assertEqual({row[column].color for row in view["Scenario: small.yaml"]}, {color})

        runs = self.runs("table")
        live = self.view("live", MINUTES_LATER)
        agreement.check_latest_run(live, max(runs.values(), key=lambda r: r["run"]["started_utc"]))
        grade = read(self.path / "table/table.json")[0]["command_grade"]
        agreement.check_grade(live["Verdict"].only(), grade)
        agreement.check_grade(live["Commands"][0]["grade"], grade)
        safety = self.view("safety", MINUTES_LATER)
        longest = max(run["longest_gap"]["length_ns"] for run in runs.values()) / 1e9
        check(safety["Longest gap"].only(), longest, TIME, "Longest gap")
        self.assertEqual(safety["Seconds without a grant"].only().value == 0, longest < 1)
        self.check_rules()
        self.check_mistakes_are_found()

    def check_mistakes_are_found(self):
        def broken(title, change):
            dashboard = load("comparison")
            change(panel_of(dashboard, title))
            return View(dashboard, self.prometheus, time.time())

        def replace(old, new):
            return lambda panel: panel.update(json.loads(json.dumps(panel).replace(old, new)))

        title = "Scenario: $scenario"
        for change in (replace(r'figure=\"tps', r'figure=\"commands'),
                       replace('"value": "s"', '"value": "ms"')):
            with self.assertRaisesRegex(AssertionError, "but the dashboard shows"):
                self.check_table(broken(title, change), "table")

        def three_mistakes(panel):
            del panel["fieldConfig"]["defaults"]["color"]
            replace('"percentunit"', '"percentage"')(panel)
            del panel["transformations"][0]

        found = " ".join(broken(title, three_mistakes).problems)
        for problem in ("no color scheme", "unknown unit percentage", "not merged"):
            self.assertIn(problem, found)

    def test_an_earlier_violation_shows_and_counts_once_if_scraped_and_pushed(self):
        self.monitor("both")
        table = "table --on memory: --locks faulty/lock --scenarios small.yaml --repeats"
        first = self.lockmark(f"{table} 2 --set options.two_holders=5", "broken")
        self.lockmark(f"{table} 1", "correct")
        broken = self.runs("broken").values()
        violations = sum(run["verdict"]["violations"] for run in broken)
        self.assertGreater(violations, 0)

        self.check_table(self.view("comparison"), "correct")
        self.check_table(self.view("comparison", session=first), "broken")
        safety = self.view("safety", MINUTES_LATER)
        agreement.check_runs(safety, self.runs("broken") | self.runs("correct"))
        check(safety["Violations"].only(), violations, NUMBER, "Violations")
        check(safety["Two holders at once"].only(),
              sum(run["safety"]["certain_violations"] for run in broken), NUMBER, "Two holders")
        live = self.view("live")
        agreement.check_latest_run(live, *self.runs("correct").values())
        for view in (safety, live):
            ((name, verdict),) = view["Verdict"].named().items()
            self.assertIn("faulty/lock", name)
            self.assertEqual((verdict.text, verdict.color), ("NOT HELD", "red"))
        self.assertEqual([row["failed runs"].text for row in live["Commands"]],
                         [str(sum(run["verdict"]["violations"] > 0 for run in broken)), "0"])
        self.assertIn("LockmarkViolation", self.fired())
        self.check_rules()

    def test_a_missed_limit_is_red_although_the_lock_held(self):
        self.monitor("push")
        self.lockmark("run small.yaml --on local:redis --require errors>0", "run")
        comparison = self.view("comparison")
        (row,) = agreement.compared_rows(comparison).values()
        self.assertEqual((row["verdict"].text, row["verdict"].color), ("held", "text"))
        for cell in (row["command's grade"], self.view("live")["Verdict"].only(),
                     self.view("safety")["Verdict"].only(), comparison["Verdict"].only()):
            agreement.check_grade(cell, "fail")

    def test_a_good_verdict_is_green_only_with_grade_0(self):
        """Uses synthetic metrics, because real grades depend on the load of the machine."""
        self.monitor("push")
        grades = [None, 0, 1, 2, 3, 4]
        self.prometheus.push("all", "".join(
            good_results(f"s{grade}", start, grade) for start, grade in enumerate(grades)))
        for grade, (word, color), answer in zip(
                grades, [("no grade", "text"), *agreement.GRADES.values()],
                ["YES", "YES", "YES with reservations",
                 "YES (command UNDECIDED)", "YES (command ERROR)", "YES (command FAILED)"]):
            name, is_old = f"s{grade}", grade is None
            comparison, live, safety = (self.view(dashboard, lock=name)
                                        for dashboard in ("comparison", "live", "safety"))
            (row,), (run,) = agreement.compared_rows(comparison).values(), safety["Finished runs"]
            capacity = self.view("capacity", lock=name)
            (study,) = capacity["Capacity"]
            gate = self.view("gate", gate_session=name)
            for cell, text in [
                    (row["grade"], word), (row["command's grade"], word), (run["grade"], word),
                    (live["Commands"][0]["grade"], word),
                    (live["Verdict"].only(), "no violation observed" if is_old else word),
                    (comparison["Verdict"].only(), "no violation observed" if is_old else word),
                    (capacity["Answer"].only(), answer),
                    (study["answer"], answer), (study["command's grade"], word),
                    (gate["Verdict"].only(), "PASS" if is_old else word),
                    (gate["All gates"].by("session")[name]["verdict"], "PASS" if is_old else word)]:
                self.assertEqual((cell.text, cell.color), (text, color), name)
            for cell in (row["verdict"], row["validity"], run["verdict"], study["safety"]):
                self.assertEqual(cell.color, "text", cell)
        agreement.check_grade(self.view("safety")["Verdict"].only(), "fail")

    def test_an_earlier_pass_does_not_hide_a_killed_command(self):
        self.monitor("push")
        self.prometheus.push("earlier", good_results("earlier", 1, 0))
        agreement.check_grade(self.view("gate")["Verdict"].only(), "pass")
        with subprocess.Popen(
                [LOCKMARK, *"gate small.yaml --on memory: --block 20s --candidate hold=2ms".split(),
                 "--out", "gate", *self.export], cwd=self.path, stdin=subprocess.DEVNULL,
                env=dict(os.environ, XDG_RUNTIME_DIR=str(self.path)), stdout=subprocess.DEVNULL,
                stderr=subprocess.DEVNULL) as gate:
            try:
                wait_for(lambda: self.prometheus.query("lockmark_session_finished == 0"), "a push")
            finally:
                gate.kill()
        for name in ("gate", "live", "safety"):
            agreement.check_grade(self.view(name)["Verdict"].only(), "undecided")
        self.assertEqual([row["verdict"].text for row in self.view("gate")["All gates"]],
                         ["PASS", "UNDECIDED"])

    def test_a_pushed_gate(self):
        self.monitor("push")
        self.lockmark("gate small.yaml --on local:redis --set keys=own --quick --block 500ms "
                      "--candidate lock=redis/redisson", "gate")
        view = self.view("gate", MINUTES_LATER)
        agreement.check_gate(view, read(*self.path.glob("gate/*/gate.json")))


class Extended(Case):
    def test_each_kind_of_job_has_the_same_numbers_on_the_dashboards(self):
        self.monitor("push")
        jobs = ("contended", "open_rate", "short_wait", "mixed", "transfer", "flash_sale", "spike",
                "replay", "stock")
        for job in jobs:
            with self.subTest(job):
                session = self.lockmark(f"table {job} --locks redis/lua --repeats 1", job)
                self.check_table(self.view("comparison", session=session), job)
                (run,) = self.runs(job).values()
                agreement.check_latest_run(self.view("live"), run)

    def test_a_cluster_has_one_topology_in_every_command(self):
        self.monitor("push")
        url = self.enterContext(Servers("redis-cluster")).url
        self.lockmark(f"run small.yaml --on {url}", "run")
        self.lockmark(f"table small.yaml --on {url} --locks redis/lua --repeats 1", "table")
        found = self.prometheus.query('group by (topology) ({topology!=""})')
        self.assertEqual([series["metric"]["topology"] for series in found], ["redis-cluster"])

    def test_a_pushed_table(self):
        self.monitor("push")
        self.lockmark("table --on local:redis --locks redis/lua,redis/redisson --repeats 2",
                      "table")
        view = self.view("comparison", MINUTES_LATER)
        self.check_table(view, "table")
        passed = {"pass", "qualified"} & {r["grade"] for r in read(self.path / "table/table.json")}
        self.assertEqual(view.empty(), set() if passed else {HIGHEST_TPS})
        only = self.view("comparison", lock="redis/lua", scenario="peak")
        self.assertEqual(list(agreement.compared_rows(only)), ["redis/lua peak on redis"])

    def test_a_scraped_and_a_pushed_capacity_search(self):
        self.monitor("scrape")
        search = ("capacity small.yaml --on local:redis --slo p90<200ms --budget 30s "
                  "--set wait=1s --want")
        first = self.lockmark(f"{search} 50/s", "first")
        self.export = ["--push", self.prometheus.gateway]
        self.lockmark(f"{search} 5000/s --locks redis/lua,redis/redisson", "second")
        view = self.view("capacity", MINUTES_LATER)
        both, one = (read(self.path / out / "capacity.json") for out in ("second", "first"))
        is_confirmed = any(study["highest_rate_per_s"] for study in both["studies"])
        self.assertEqual((view.empty(), len(view["Capacity"])),
                         (set() if is_confirmed else {"Confirmed TPS"}, 2))
        for study in both["studies"]:
            agreement.check_study(view, study, 0.9, both["conclusion"]["grade"])
        agreement.check_study(self.view("capacity", capacity_session=first), one, 0.9,
                              one["conclusion"]["grade"])

    def test_two_scraped_gates(self):
        self.monitor("scrape")
        gate = "gate small.yaml --on local:redis --quick --block 500ms --candidate"
        first = self.lockmark(f"{gate} hold=5ms", "first")
        self.lockmark(f"{gate} lock=redis/redisson --set keys=own", "second")
        view = self.view("gate", MINUTES_LATER)
        agreement.check_gate(view, read(*self.path.glob("second/*/gate.json")))
        self.assertEqual((view.empty() - {"Worst change"}, len(view["All gates"])), (set(), 2))
        agreement.check_gate(self.view("gate", gate_session=first),
                             read(*self.path.glob("first/*/gate.json")))

    def test_graphs_of_a_steady_run_leave_out_the_warm_up(self):
        self.monitor("scrape")
        self.lockmark("run small.yaml --on local:redis --set keys=own --set warmup=5s --rate 100/s "
                      "--duration 20s", "run")
        live = self.view("live")
        (run,) = self.runs("run").values()
        agreement.check_latest_run(live, run)
        # Clients with their own keys do not hand a lock over.
        self.assertLessEqual(live.empty(), {"TPS now", "Hand-off to another client",
                                            "Hand-off", "Fairness", *WRITES})
        name = "redis/lua on redis"
        self.assertAlmostEqual(live["Client traffic per grant"].named()["commands"].value,
                               run["cost_per_acquire"]["client_commands_per_grant"], delta=0.6)
        self.assertAlmostEqual(live["TPS by lock"].named()[name].value, run["tps"], delta=50)
        (start,) = self.prometheus.query("max_over_time(lockmark_run_start_timestamp_seconds[1h])")
        midway = View(load("live"), self.prometheus, float(start["value"][1]) + 12)
        self.assertEqual(midway["Phase"].only().text, "measuring")
        self.assertAlmostEqual(midway["TPS now"].only().value, run["tps"], delta=50)
        for rule in re.findall(r"- record: (\S+)", (CONFIGURATION / "rules.yml").read_text()):
            self.assertTrue(self.prometheus.query(f"last_over_time({rule}[1h])"), rule)

    def test_an_outage(self):
        self.monitor("scrape")
        self.lockmark("run outage --on local:redis", "run")
        (run,) = self.runs("run").values()
        safety = self.view("safety", MINUTES_LATER)
        gap = run["longest_gap"]["length_ns"] / 1e9
        check(safety["Longest gap"].only(), gap, TIME, "Longest gap")
        self.assertGreaterEqual(safety["Seconds without a grant"].only().value, gap)
        self.assertEqual(safety["Seconds without a grant"].only().color, "orange")
        self.assertEqual(safety.empty(), {"Violations by kind", "Guarded writes"})
        self.assertTrue(safety.annotations["fault"] and safety.annotations["start of a run"])
        self.assertFalse(safety.annotations["violation"])
        self.assertLessEqual(self.view("live").empty(), {"TPS now", *WRITES})


if __name__ == "__main__":
    unittest.main(argv=[sys.argv[0], *sys.argv[2:]])
