"""Runs lockmark audit on the releases of one row of the table."""

import json
import shlex
import subprocess
import sys
import time
from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from pathlib import Path

from installers import Cache, Client
from judge import Case, Pattern, Verdict, judge_buggy, judge_control, judge_false_alarm
from table import Bug, Row


class AuditError(Exception):
    pass


@dataclass(frozen=True)
class Release:
    row: Row
    version: str
    client: Client

    @property
    def is_control(self) -> bool:
        return isinstance(self.row, Bug) and self.version in self.row.controls

    @property
    def role(self) -> str:
        if not isinstance(self.row, Bug):
            return "false alarm"
        return "control" if self.is_control else self.row.report


@dataclass(frozen=True)
class Outcome:
    release: Release
    pattern: Pattern
    verdict: Verdict
    seconds: float


def parse_cases(text: str) -> list[Case]:
    try:
        cases = [
            Case(
                case["id"], case["result"], case.get("finding", ""), tuple(case.get("rules", ())),
                case.get("note"),
            )
            for case in json.loads(text)["cases"]
        ]
    except (ValueError, KeyError, TypeError) as error:
        raise AuditError("no report") from error
    if any(case.result == "FAIL" and not case.rules for case in cases):
        raise AuditError("a failed case has no rules, so this lockmark is too old")
    return cases


@dataclass(frozen=True)
class Auditor:
    program: Path
    cache: Cache
    runs: Path
    quick: bool

    def folder(self, release: Release) -> Path:
        return self.runs / f"{release.row.name}@{release.version}"

    def command(self, release: Release, ids: Iterable[str] = ()) -> list[str]:
        """Return the command with its environment. `ids` replaces the default choice of cases."""
        row = release.row
        cases = sorted(ids)
        if not cases and (self.quick or release.is_control):
            cases = sorted({pattern.cases for pattern in row.patterns})
        environment = {**self.cache.environment, **release.client.environment}
        return [
            "env", *(f"{name}={value}" for name, value in environment.items()),
            str(self.program), "audit", "--on", f"local:{row.server}",
            "--client", str(release.client.name),
            *(word for option in row.options for word in ("--set", f"options.{option}")),
            "--format", "json", "--out", str(self.folder(release)),
            *(word for case in cases for word in ("--case", case)),
        ]

    def audit(self, release: Release, ids: Iterable[str]) -> list[Case]:
        folder, command = self.folder(release), self.command(release, ids)
        folder.mkdir(parents=True)
        (folder / "command.txt").write_text(shlex.join(command) + "\n")
        print(f"auditing {release.row.name} {release.version}", file=sys.stderr)
        done = subprocess.run(
            command, stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False
        )
        (folder / "stdout.json").write_text(done.stdout)
        (folder / "stderr.txt").write_text(done.stderr)
        try:
            return parse_cases(done.stdout)
        except AuditError as error:
            raise AuditError(f"{error} (exit status {done.returncode}); see {folder}") from error

    def check(self, releases: Sequence[Release]) -> list[Outcome]:
        """Audit the releases of one row, whose buggy releases come before its controls."""
        patterns = releases[0].row.patterns
        failed: dict[Pattern, set[str]] = {pattern: set() for pattern in patterns}
        outcomes = []
        for release in releases:
            ids = set().union(*failed.values()) if release.is_control else set()
            if release.is_control and not ids:
                continue
            started = time.monotonic()
            try:
                cases = self.audit(release, ids)
                verdicts = [self._judge(release, cases, pattern, failed) for pattern in patterns]
            except AuditError as error:
                verdicts = [Verdict(False, str(error)) for _ in patterns]
            seconds = time.monotonic() - started
            for pattern, verdict in zip(patterns, verdicts, strict=True):
                outcomes.append(Outcome(release, pattern, verdict, seconds))
        return outcomes

    @staticmethod
    def _judge(
        release: Release, cases: list[Case], pattern: Pattern, failed: dict[Pattern, set[str]]
    ) -> Verdict:
        if not isinstance(release.row, Bug):
            return judge_false_alarm(cases, pattern)
        if release.is_control:
            return judge_control(cases, pattern, failed[pattern])
        failed[pattern].update(case.id for case in pattern.failures(cases))
        return judge_buggy(cases, pattern)
