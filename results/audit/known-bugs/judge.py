"""Compares the cases of an audit with what is expected of a release."""

from collections.abc import Collection, Sequence
from dataclasses import dataclass
from fnmatch import fnmatchcase

NOTE = "note"  # in place of a rule: the case has a note, whatever its result


@dataclass(frozen=True)
class Case:
    id: str
    result: str
    finding: str = ""
    rules: tuple[str, ...] = ()
    note: str | None = None

    @property
    def is_conclusive(self) -> bool:
        return self.result in ("PASS", "FAIL", "LIMIT")


@dataclass(frozen=True)
class Pattern:
    """Globs for the id of a case and for a rule that it breaks."""

    cases: str
    rule: str

    def select(self, cases: Sequence[Case]) -> list[Case]:
        return [case for case in cases if fnmatchcase(case.id, self.cases)]

    def failures(self, cases: Sequence[Case]) -> list[Case]:
        if self.rule == NOTE:
            return [case for case in self.select(cases) if case.note]
        failed = (case for case in self.select(cases) if case.result == "FAIL")
        return [case for case in failed if any(fnmatchcase(rule, self.rule) for rule in case.rules)]


@dataclass(frozen=True)
class Verdict:
    as_expected: bool
    summary: str
    cases: Sequence[Case] = ()  # the evidence, most relevant first


def judge_buggy(cases: Sequence[Case], pattern: Pattern) -> Verdict:
    if failures := pattern.failures(cases):
        return Verdict(True, "found", failures)
    if not (matching := pattern.select(cases)):
        return Verdict(False, "no such case")
    return Verdict(False, "missed", [case for case in matching if case.result == "FAIL"])


def judge_control(cases: Sequence[Case], pattern: Pattern, failed: Collection[str]) -> Verdict:
    """`failed` has the ids of the cases that broke the rule on a buggy release."""
    same = [case for case in cases if case.id in failed]
    if failures := pattern.failures(same):
        return Verdict(False, "fails too", failures)
    if not (conclusive := [case for case in same if case.is_conclusive]):
        return Verdict(False, "no conclusive case", same)
    return Verdict(True, "no note" if pattern.rule == NOTE else "rule holds", conclusive)


def judge_false_alarm(cases: Sequence[Case], pattern: Pattern) -> Verdict:
    if failures := pattern.failures(cases):
        return Verdict(False, "false alarm", failures)
    if not pattern.select(cases):
        return Verdict(False, "no such case")
    # A client that does not work at all breaks no rule either.
    if not any(case.is_conclusive for case in cases):
        return Verdict(False, "no conclusive case")
    return Verdict(True, "no false alarm")
