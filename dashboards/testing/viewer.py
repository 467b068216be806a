"""Evaluates a dashboard as Grafana does: variables, repeats, queries, and then display.js."""
import json
import math
import os
import re
import subprocess
from dataclasses import dataclass
from pathlib import Path
from typing import Any

ROOT = Path(__file__).resolve().parents[2]
SECONDS = {"m": 60, "h": 3600}
POINTS = 900  # about the width of a graph in pixels


def load(name: str) -> Any:
    return json.loads((ROOT / f"dashboards/{name}.json").read_text())


@dataclass
class Cell:
    value: float
    text: str
    color: str


class Panel(list):
    """The displayed rows. Each is a dict of cells. Only tables and curves have several per row."""

    def named(self):
        return {name: cell for row in self for name, cell in row.items()}

    def only(self):
        (row,) = self
        (cell,) = row.values()
        return cell

    def by(self, column):
        rows = {row[column].text: row for row in self}
        assert len(rows) == len(self), f"two rows have the same {column}: {self}"
        return rows


def escaped(value):
    """The value of a variable that allows several choices, for a regular expression in PromQL."""
    return re.sub(r"[$^*{}\[\]'+?.()|]", r"\\\\\g<0>", value)


def interpolated(text, values):
    return re.sub(r"\$([a-z_]\w*)", lambda match: values[match[1]], text)


class Snapshot:
    """A dashboard with its default time range, which ends at `now`.

    `chosen` selects values of variables. `shown` has each displayed row and panel, in order, with
    the results of its queries.
    """

    def __init__(self, dashboard: Any, prometheus: Any, now: float, **chosen: str) -> None:
        self._prometheus = prometheus
        amount, unit = re.fullmatch(r"now-(\d+)(\w)", dashboard["time"]["from"]).groups()
        length = int(amount) * SECONDS[unit]
        self._now = now
        step = math.ceil(length / POINTS)
        self.range = {"start": (now - length) // step * step, "end": now // step * step,
                      "step": step}
        # The provisioned data source has a scrape interval of one second.
        self._values = {"__range": f"{length}s", "__rate_interval": f"{max(step + 1, 4)}s"}
        self.options = {}
        for variable in dashboard["templating"]["list"]:
            if variable["type"] == "query":
                self._resolve(variable, chosen.get(variable["name"]))
        self.annotations = {a["name"]: self._results(a, self._values)
                            for a in dashboard["annotations"].get("list", [])}
        self.shown = list(self._repeated(dashboard["panels"]))

    def _resolve(self, variable, choice):
        name = variable["name"]
        query = re.fullmatch(r"query_result\((.*)\)", variable["query"]["query"])[1]
        found = self._prometheus.query(interpolated(query, self._values), time=self._now)
        lines = ("{" + ",".join(f'{k}="{v}"' for k, v in s["metric"].items()) + "} 1 0"
                 for s in found)
        matches = (re.search(variable["regex"].strip("/"), line) for line in lines)
        self.options[name] = sorted(match[1] for match in matches if match)
        if choice is not None:
            assert choice in self.options[name], f"{name} offers only {self.options[name]}"
            self.options[name] = [choice]
        if variable["multi"]:
            self._values[name] = variable["allValue"] if choice is None else escaped(choice)
        else:
            self._values[name] = choice or variable["current"]["value"]

    def _repeated(self, panels):
        # A row is repeated together with its panels.
        groups = []
        for panel in panels:
            if groups and groups[-1][0]["type"] == "row" and panel["type"] != "row":
                groups[-1].append(panel)
            else:
                groups.append([panel])
        for group in groups:
            variable = group[0].get("repeat")
            for option in self.options[variable] if variable else [""]:
                values = {**self._values, variable: escaped(option)}
                prefix = f"{option}: " if variable and group[0]["type"] == "row" else ""
                for panel in group:
                    title = interpolated(panel["title"], {variable: option})
                    yield {"title": title, "name": prefix + title, "panel": panel,
                           "results": [self._results(t, values) for t in panel.get("targets", [])]}

    def _results(self, target, values):
        expression = interpolated(target["expr"], values)
        if target.get("instant"):
            return self._prometheus.query(expression, time=self._now)
        return self._prometheus.api("query_range", query=expression, **self.range)["result"]


class View(Snapshot):
    """`panels` maps titles to what they display. In a repeated row, a title is "ROW: TITLE"."""

    def __init__(self, *arguments, **chosen):
        super().__init__(*arguments, **chosen)
        self._display([shown for shown in self.shown if shown["panel"]["type"] != "row"])

    def __getitem__(self, title):
        return self.panels[title]

    def empty(self):
        return {title for title, panel in self.panels.items() if not panel}

    def _display(self, inputs):
        modules = ROOT / "build/schema/grafana/node_modules"
        done = subprocess.run(["node", Path(__file__).with_name("display.js")], text=True,
                              input=json.dumps(inputs), capture_output=True, check=False,
                              env=dict(os.environ, NODE_PATH=str(modules), LC_ALL="en_US.UTF-8"))
        assert done.returncode == 0, done.stderr
        self.panels, self.problems = {}, []
        for given, shown in zip(inputs, json.loads(done.stdout), strict=True):
            title = given["name"]
            assert title not in self.panels, f"two panels have the title {title}"
            self.problems += [f"{title}: {problem}" for problem in shown["problems"]]
            self.panels[title] = Panel(
                {name: Cell(float(c["value"]), c["text"], c["color"]) for name, c in row.items()}
                for row in shown["rows"])
