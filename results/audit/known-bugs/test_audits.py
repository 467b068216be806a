#!/usr/bin/env python3
"""Tests how the script judges audits, with a stand-in for lockmark that prints a given report."""

import json
import tempfile
import unittest
from dataclasses import replace
from pathlib import Path

from audits import Auditor, Release
from installers import Cache, Client, Shipped
from judge import NOTE, Pattern
from table import Bug, FalseAlarm

BUG = Bug(
    "bug", Shipped("unused"), buggy=("1",), controls=("2",), report="owner/name#1", server="redis",
    patterns=(Pattern("renew.*", "harm"),),
)
ALARM = FalseAlarm("alarm", Shipped("unused"), ("1",), "redis", (Pattern("*", "leftover"),))


def case(name, result, *rules):
    return {"id": name, "result": result, **({"rules": rules} if rules else {})}


FOUND = [case("renew.a", "FAIL", "exclusion", "harm"), case("renew.b", "PASS")]


class Check(unittest.TestCase):
    def check(self, row, *reports):
        """Return whether each audited release was as expected, and the summary of its verdict."""
        with tempfile.TemporaryDirectory() as name:
            folder = Path(name)
            program = folder / "lockmark"
            program.write_text('#!/bin/sh\nprintf %s "$REPORT"\n')
            program.chmod(0o755)
            releases = [
                Release(row, version, Client("client", {"REPORT": json.dumps({"cases": cases})}))
                for version, cases in zip(row.versions, reports, strict=True)
            ]
            outcomes = Auditor(program, Cache(folder), folder, quick=False).check(releases)
            self.commands = [path.read_text() for path in sorted(folder.glob("*/command.txt"))]
        return [(o.verdict.as_expected, o.verdict.summary.split(" (")[0]) for o in outcomes]

    def test_the_control_runs_only_the_cases_that_found_the_bug(self):
        verdicts = self.check(BUG, FOUND, [case("renew.a", "PASS")])
        self.assertEqual(verdicts, [(True, "found"), (True, "rule holds")])
        self.assertNotIn("--case", self.commands[0])
        self.assertEqual(self.commands[1].split("--case")[1:], [" renew.a\n"])

    def test_another_rule_or_case_does_not_find_the_bug(self):
        cases = [case("renew.a", "FAIL", "timeout"), case("release.a", "FAIL", "harm")]
        self.assertEqual(self.check(BUG, cases, []), [(False, "missed")])

    def test_the_control_may_break_only_other_rules(self):
        other = [case("renew.a", "FAIL", "exclusion")]
        self.assertEqual(self.check(BUG, FOUND, other)[1], (True, "rule holds"))
        self.assertEqual(self.check(BUG, FOUND, FOUND)[1], (False, "fails too"))

    def test_an_inconclusive_control_proves_nothing(self):
        verdicts = self.check(BUG, FOUND, [case("renew.a", "INCONCLUSIVE")])
        self.assertEqual(verdicts[1], (False, "no conclusive case"))

    def test_a_row_can_expect_a_note(self):
        row = replace(BUG, patterns=(Pattern("renew.*", NOTE),))
        noted, plain = ([case("renew.a", "PASS") | {"note": note}] for note in ("slow", None))
        self.assertEqual(self.check(row, noted, plain), [(True, "found"), (True, "no note")])
        self.assertEqual(self.check(row, noted, noted)[1], (False, "fails too"))
        self.assertEqual(self.check(row, FOUND, []), [(False, "missed")])

    def test_false_alarms(self):
        for cases, verdict in (
            ([case("a", "PASS"), case("b", "FAIL", "timeout")], (True, "no false alarm")),
            ([case("a", "PASS"), case("b", "FAIL", "leftover")], (False, "false alarm")),
            ([case("a", "SKIP"), case("b", "INCONCLUSIVE")], (False, "no conclusive case")),
            ([], (False, "no such case")),
        ):
            self.assertEqual(self.check(ALARM, cases), [verdict])

    def test_an_unusable_report_is_a_mismatch(self):
        self.assertEqual(self.check(ALARM, None), [(False, "no report")])
        [(as_expected, summary)] = self.check(ALARM, [case("a", "FAIL")])
        self.assertFalse(as_expected)
        self.assertIn("too old", summary)


if __name__ == "__main__":
    unittest.main(buffer=True)
