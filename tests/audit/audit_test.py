"""Runs lockmark audit, init and --client as a user does. Usage: audit_test.py LOCKMARK CLASS"""

import contextlib
import json
import os
import pty
import re
import signal
import socket
import subprocess
import sys
import tempfile
import threading
import time
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from xml.etree import ElementTree

sys.path.append(str(Path(__file__).resolve().parents[1] / "support"))
from backends import BACKENDS

HERE = Path(__file__).resolve().parent
FLAWED = ["--client", str(HERE / "flawed_lock.py")]
LOCKMARK = os.path.abspath(sys.argv.pop(1))

# The adapter and the manifest that init writes, and its examples besides those for Redis.
INIT_FILES = {"python": ("my_lock.py", "requirements.txt"), "java": ("MyLock.java", "pom.xml"),
              "go": ("my_lock.go", "go.mod"), "node": ("my_lock.js", "package.json")}
INIT_BACKENDS = [(language, sql) for language in INIT_FILES for sql in ("postgres", "mysql")]
INIT_BACKENDS += [("python", "zookeeper"), ("java", "zookeeper")]

# The defect, the case that must fail, and a part of its finding.
DEFECTS = [
    ("watchdog_tires", "latency.hold", "the watchdog"),
    ("watchdog_gives_up", "watchdog.survives-failure", "after one failed renewal"),
    ("watchdog_outlives_cancel", "acquire.cancel.1", "cancelled acquire leaves the lock held"),
    ("expiry_comes_second", "acquire.reset.2", "leaves the lock held beyond its lease"),
    ("expiry_comes_second", "acquire.kill.1", "stays taken if the caller dies"),
    ("release_hides_errors", "release.lost-request.1", "reports success but leaves the lock"),
    ("blind_retry", "acquire.lost-reply.1", "reports failure but leaves the lock taken"),
    ("retry_counts_twice", "acquire.late-reply.1", "one release leaves the lock taken"),
    ("gets_then_deletes", "release.delayed-reply.1", "delete another client's lock"),
    ("gets_then_deletes", "release.pause.2", "delete another client's lock"),
    ("checks_then_sets", "acquire.race.2", "two clients hold the lock"),
    ("misses_wakeup", "wait.race.2", "misses a release"),
    ("misses_wakeup", "holder.killed", "does not notice"),
    ("no_owner_check", "release.after-takeover", "delete another client's lock"),
    ("always_succeeds", "release.after-takeover", "release reports success"),
    ("always_succeeds", "renew.after-expiry", "renew reports success"),
    ("renew_releases", "renew.keeps", "renew releases the lock"),
    ("renew_hides_errors", "renew.reset.1", "does not extend"),
    ("renew_does_nothing", "renew.extends", "does not extend"),
    ("ignores_timeout", "timeout.kept", "ignores its timeout"),
    ("validity_from_start", "validity.after-wait", "already expired"),
    ("watchdog_never_stops", "watchdog.stops", "keeps renewing"),
    ("watchdog_for_all", "watchdog.after-takeover", "lost to another client"),
    ("renew_drops_expiry", "renew.expires", "no longer expires"),
    ("no_owner_check", "release.by-stranger", "delete another client's lock"),
    ("no_owner_check", "sequence.e.o0o0o2.ta-tb-ra", "delete another client's lock"),
    ("deletes_after_error", "release.late-error", "delete another client's lock"),
    ("validity_from_reply", "acquire.slow-reply.1", "ignores a delay"),
    ("same_token", "tokens.increase", "not greater"),
    ("long_wait_throws", "timeout.kept", "throws without any fault: RuntimeError: the connection"),
    ("renew_error_has_typo", "renew.reset.1", "programming error: AttributeError"),
    ("stale_after_error", "release.error-reply.1", "without any fault: RuntimeError: stale"),
    ("few_threads", "generated.threads.4", "release fails with a programming error: KeyError"),
    ("refuses_once", "sequence.l.o0o1.ta-ra-sa-ta", "refused although the lock is free"),
    ("hides_close", "sequence.l.o0o1.ta-ra.g-a-1-2-1", "reports success but leaves the lock"),
    ("deletes_if_busy", "release.late-error", "delete another client's lock"),
    ("hides_loading", "release.error-loading.1", "reports success but leaves the lock"),
    ("hashes_watchdog_never_stops", "watchdog.stops", "keeps renewing"),
    ("try_needs_used_key", "try.free", "refused although the lock is free"),
    ("refused_try_deletes", "try.leaves-nothing", "two clients hold the lock"),
    ("try_holds_nothing", "try.free", "two clients hold the lock"),
    ("try_cannot_release", "try.free", "release throws without any fault"),
    ("try_needs_new_key", "try.free", "refused although the lock is free"),
    ("try_checks_then_sets", "try.race.2", "two clients hold the lock"),
    ("try_never_expires", "try.lease", "stays taken after its lease"),
    ("try_halves_lease", "try.lease", "freed before its lease ends"),
    ("try_hides_errors", "refused-try.error-reply.1", "two clients hold the lock"),
    ("refused_try_extends", "try.polls", "stays taken after its lease"),
    ("drops_late_grant", "timeout.shortest", "reports failure but leaves the lock"),
    ("token_comes_first", "acquire.overtaken.2", "not greater"),
    ("watchdog_gets_then_sets", "renew.overlap-request.2", "overlaps a renewal"),
    ("watchdog_gets_then_sets", "renew.pause.2", "renew"),
    ("nearest_second", "lease.fraction", "freed before its lease ends"),
    ("renews_whole_seconds", "lease.fraction", "shortens its lease"),
    ("whole_seconds", "lease.fraction", "freed before its lease ends"),
    ("no_validity", "renew.delayed-reply.1", "a renewal that outlasted the lease"),
    ("no_validity", "acquire.delayed-reply.1", "expired during the call"),
    ("renews_in_two_steps", "renew.pause.2", "renew reports success"),
    ("watchdog_renews_in_two_steps", "renew.pause.2", "another client's lease"),
    ("token_comes_second", "acquire.pause.2", "not greater"),
    ("watchdog_reports_late", "renew.overlap-request.1", "released normally"),
    ("release_returns_nothing", "release.reset.1", "reports success but leaves the lock"),
    ("release_returns_nothing", "release.error-reply.1", "reports success but leaves the lock"),
]


class InFolder(unittest.TestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.folder = Path(folder.name)

    def lockmark(self, *words):
        return subprocess.run(
            [LOCKMARK, *words], cwd=self.folder, capture_output=True, text=True, check=False
        )

    def audit(self, *words, on="local:redis"):
        """Return the cases by id. A stalled machine makes cases inconclusive, so it tries again."""
        for _ in range(4):
            done = self.lockmark("audit", "--on", on, "--format", "json", *words)
            self.assertIn(done.returncode, (0, 1, 3), done.stderr)
            cases = {case["id"]: case for case in json.loads(done.stdout)["cases"]}
            findings = " ".join(case["finding"] for case in cases.values())
            if "stalled" not in findings and "no client acquired" not in findings:
                break
        fails = any(case["result"] == "FAIL" and not case["accepted"] for case in cases.values())
        self.assertEqual(done.returncode, int(fails), json.loads(done.stdout)["doubt"])
        return cases

    def assert_no_failure(self, cases, at_least):
        self.assertEqual([case for case in cases.values() if case["result"] == "FAIL"], [])
        passed = [case for case in cases.values() if case["result"] == "PASS"]
        self.assertGreaterEqual(len(passed), at_least)


class BrokenClients(InFolder):
    def test_each_defect_fails_its_case(self):
        def play(row):
            return self.audit(*FLAWED, "--set", f"options.defect={row[0]}", "--case", row[1])

        with ThreadPoolExecutor(6) as pool:
            for (defect, name, finding), cases in zip(DEFECTS, pool.map(play, DEFECTS)):
                with self.subTest(defect=defect, case=name):
                    self.assertEqual(cases[name]["result"], "FAIL", cases[name])
                    self.assertIn(finding, cases[name]["finding"])
                    is_conclusive = "programming error" in cases[name]["finding"]
                    self.assertEqual(cases[name]["failures"], 1 if is_conclusive else 3)

    def test_a_wrong_error_is_named_with_its_frequency_in_each_format(self):
        for defect, glob, error in [
            ("indexes_empty_reply", "re*.close.1", "programming error: IndexError: string index"),
            ("passes_on_deadlock", "exclusion.two-processes",
             "without any fault: RuntimeError: Deadlock found"),
        ]:
            done = self.lockmark("audit", "--on", "local:redis", *FLAWED, "--case", glob,
                                 "--set", f"options.defect={defect}", "--out", defect)
            self.assertEqual(done.returncode, 1, done.stdout)
            (folder,) = (self.folder / defect).glob("*-audit")
            for form in ("text", "md", "html", "json", "csv", "junit"):
                with self.subTest(defect=defect, format=form):
                    text = " ".join(self.lockmark("report", "--format", form, folder).stdout.split())
                    self.assertRegex(text, error + r".*; thrown (once|\d+ times) in \d+ case")

    def test_a_deadlock_near_the_timeout_is_not_taken_for_a_late_reply(self):
        cases = self.audit(*FLAWED, "--set", "options.defect=late_deadlock", "--case", "exclusion.stress")
        self.assertEqual(cases["exclusion.stress"]["result"], "FAIL")
        self.assertIn("Deadlock found", cases["exclusion.stress"]["finding"])

    def test_a_deadlock_during_the_calibration_prevents_a_pass(self):
        done = self.lockmark("audit", "--on", "local:redis", *FLAWED, "--format", "json",
                             "--set", "options.defect=zero_deadlocks", "--case", "exclusion.two-processes")
        self.assertEqual(done.returncode, 3, done.stdout)
        self.assertRegex(done.stdout, "outside the cases, acquire throws .* Deadlock found")


class CorrectClients(InFolder):
    def test_a_correct_lease_has_only_limits(self):
        cases = self.audit(*FLAWED, "--parallel", "24")
        self.assert_no_failure(cases, 60)
        self.assertEqual(cases["holder.paused"]["result"], "LIMIT")
        self.assertEqual(cases["tokens.increase"]["finding"], "the lock has no fencing tokens")
        self.assertEqual(cases["driver.release-free"]["result"], "SKIP")
        self.assertNotEqual(cases["recovery.server-restart"]["result"], "SKIP")

    def test_a_correct_watchdog_passes(self):
        watchdog = ["--set", "options.defect=correct_watchdog"]
        cases = self.audit(*FLAWED, *watchdog, "--case", "watchdog.*", "--case", "acquire.cancel.*")
        self.assert_no_failure(cases, 4)

    def test_a_library_that_rounds_its_timeout_up_passes(self):
        coarse = ["--set", "options.defect=long_minimum_wait"]
        self.assert_no_failure(self.audit(*FLAWED, *coarse, "--case", "re*.race.*"), 2)

    def test_a_version_1_adapter_that_serves_one_client(self):
        command = f"options.command=/usr/bin/python3 {HERE.parent / 'exec/redis_py_adapter.py'}"
        cases = self.audit("--lock", "exec/lock", "--set", command, "--case", "exclusion.*",
                           "--set", "options.hello_within=60s")
        self.assert_no_failure(cases, 2)
        self.assertIn("one request at a time", cases["exclusion.one-process"]["finding"])

    def test_a_lock_in_this_process(self):
        self.assert_no_failure(self.audit("--case", "exclusion.*", on="memory:"), 4)


class Calibration(InFolder):
    def result(self, defect, *cases):
        words = [word for case in cases for word in ("--case", case)]
        done = self.lockmark("audit", "--on", "local:redis", *FLAWED, "--format", "json",
                             "--set", f"options.defect={defect}", *words)
        result = json.loads(done.stdout)
        return done.returncode, result, {case["id"]: case["result"] for case in result["cases"]}

    def test_a_release_that_always_throws_ends_the_audit(self):
        throws = ["--set", "options.defect=release_throws"]
        done = self.lockmark("audit", "--on", "local:redis", *FLAWED, *throws)
        self.assertEqual(done.returncode, 2)
        self.assertIn("cannot release", done.stderr)

    def test_an_undeclared_watchdog_is_noticed(self):
        _, result, cases = self.result("undeclared_watchdog", "lease.expires", "watchdog.stops")
        self.assertEqual(cases, {"lease.expires": "SKIP", "watchdog.stops": "PASS"})
        self.assertIn('does not declare "watchdog"', " ".join(result["notes"]))
        self.assertIn("watchdog, cancel", result["features"])

    def test_a_lease_that_claims_a_session_is_judged_as_a_lease(self):
        _, result, _ = self.result("claims_session", "renew.keeps")
        self.assertIn("outlives its process", " ".join(result["notes"]))
        self.assertNotIn("session-bound", result["features"])

    def test_an_acquire_that_tries_once_passes_if_the_adapter_says_so(self):
        status, _, cases = self.result("declared_to_try_once", "timeout.kept", "waiter.woken")
        self.assertEqual((status, set(cases.values())), (0, {"PASS"}))

    def test_a_broken_waiter_is_one_finding_whichever_cases_are_selected(self):
        def play(row):
            return self.result(*row[:2])

        rows = [("tries_once", "wait.race*", "the adapter declares that it waits"),
                ("waiter_exits", "wait.race*", "a waiter ends its process"),
                ("patient_waiter_exits", "timeout.kept", "a waiter ends its process")]
        with ThreadPoolExecutor(len(rows)) as pool:
            for (defect, _, text), (status, result, _) in zip(rows, pool.map(play, rows)):
                with self.subTest(defect):
                    self.assertEqual((status, len(result["findings"])), (1, 1), result["doubt"])
                    failed = [case for case in result["cases"] if case["result"] == "FAIL"]
                    self.assertIn(text, failed[0]["finding"])

    def test_a_bug_that_needs_no_fault_is_not_blamed_on_one(self):
        cases = self.audit(*FLAWED, "--set", "options.defect=short_lease",
                           "--case", "release.late-error", "--case", "timeout.kill.*",
                           "--case", "release.pause.1", "--case", "wait.pause.1")
        findings = {case["finding"] for case in cases.values() if case["result"] == "FAIL"}
        self.assertEqual(findings, {"the lock is freed before its lease ends"})

    def test_a_wait_of_zero_that_is_no_try_is_explained(self):
        generated = "sequence.l.o0o1.ya-yb-ra"
        for defect, reason in (("zero_is_forever", "as if zero meant no limit"),
                               ("zero_is_too_late", "a free lock returns: refused"),
                               ("zero_throws", "the lock is busy")):
            with self.subTest(defect):
                status, result, cases = self.result(defect, "try.free", generated)
                self.assertEqual((status, cases), (0, {"try.free": "SKIP", generated: "PASS"}))
                self.assertIn(reason, " ".join(result["notes"]))
                self.assertEqual(result["cases"][0]["unmet_premise"], "try")

    def test_an_exception_for_the_shortest_wait_is_a_note(self):
        for defect, count in (("short_wait_throws", 1), ("none", 0)):
            _, result, cases = self.result(defect, "timeout.shortest")
            self.assertEqual(cases, {"timeout.shortest": "PASS"})
            self.assertEqual(" ".join(result["notes"]).count("1 ms, acquire throws"), count)

    def test_a_waiter_that_throws_at_its_timeout_is_told_to_refuse(self):
        _, result, cases = self.result("timeout_throws", "timeout.kept")
        self.assertEqual(cases, {"timeout.kept": "INCONCLUSIVE"})
        self.assertIn("must return a refusal", result["cases"][0]["finding"])

    def test_one_defect_is_one_finding(self):
        def play(row):
            return self.result(*row)

        rows = [
            ("expiry_comes_second", "acquire.kill.1", "acquire.pause.2", "acquire.delayed-reply.1"),
            ("try_never_expires", "try.lease", "try.kill.1"),
            ("records_each_owner", "leak.cycles", "leak.waits"),
            ("fraction_is_forever", "timeout.kept", "try.lost-reply.1"),
        ]
        with ThreadPoolExecutor(len(rows)) as pool:
            for row, (_, result, cases) in zip(rows, pool.map(play, rows)):
                with self.subTest(row[0]):
                    self.assertEqual((set(cases.values()), len(result["findings"])), ({"FAIL"}, 1))

    def test_state_for_each_key_is_a_note(self):
        for defect, count in (("counts_each_key", 1), ("none", 0)):
            _, result, cases = self.result(defect, "leak.keys")
            self.assertEqual(cases, {"leak.keys": "PASS"})
            self.assertEqual(" ".join(result["notes"]).count("12 released keys left 12"), count)

    def test_a_case_that_the_client_lacks_is_named_and_the_rest_run(self):
        status, result, cases = self.result("none", "release.reset.9", "renew.keeps")
        self.assertEqual((status, cases), (0, {"renew.keeps": "PASS", "release.reset.9": "SKIP"}))
        self.assertIn("no case matches --case release.reset.9", " ".join(result["notes"]))

    def test_a_lock_that_never_expires_has_one_finding(self):
        status, result, cases = self.result("never_expires", "holder.*", "lease.expires")
        self.assertIn("key has no expiry", " ".join(result["notes"]))
        self.assertEqual((status, cases.pop("holder.killed")), (1, "FAIL"))
        self.assertEqual(set(cases.values()), {"SKIP"})

    def test_a_fixed_lease_is_read_from_the_server_and_pings_are_no_watchdog(self):
        _, result, cases = self.result("hashes_and_pings", "holder.killed", "lease.expires")
        self.assertEqual(cases, {"holder.killed": "PASS", "lease.expires": "SKIP"})
        self.assertIn("shows a lease of 12s", " ".join(result["notes"]))
        self.assertEqual(result["cases"][0]["unmet_premise"], "expiry")
        self.assertNotIn("watchdog", result["features"])

    def test_a_declared_lease_replaces_that_of_the_audit(self):
        _, result, cases = self.result("declares_lease", "lease.expires")
        self.assertEqual((result["lease_s"], cases), (3, {"lease.expires": "PASS"}))
        self.assertIn("declares a fixed lease of 3s", " ".join(result["notes"]))

    def test_a_declared_lease_that_the_server_contradicts_ends_the_audit(self):
        wrong = ["--set", "options.defect=declares_too_much"]
        done = self.lockmark("audit", "--on", "local:redis", *FLAWED, *wrong)
        self.assertEqual(done.returncode, 2)
        self.assertIn("fixed lease of 3s, but the server shows", done.stderr)

    def test_a_case_without_its_hold_does_not_pass(self):
        status, result, cases = self.result("needs_fast_server", "latency.hold")
        self.assertEqual((status, cases), (3, {"latency.hold": "INCONCLUSIVE"}))
        self.assertEqual(result["cases"][0]["unmet_premise"], "hold")

    def test_keys_that_affect_each_other_are_one_finding(self):
        _, result, _ = self.result("one_key_for_all")
        self.assertEqual([found["cause"] for found in result["findings"]],
                         ["a call on one key affects another key"])

    def test_a_call_that_outlasts_an_attempt_does_not_hide_that_keys_affect_each_other(self):
        # With two cases, the processes are shared, and so they survive the first attempt.
        _, result, _ = self.result("one_key_for_all_with_long_waits", "exclusion.key-isolation",
                                   "exclusion.two-processes")
        self.assertEqual([found["cause"] for found in result["findings"]],
                         ["a call on one key affects another key"])


class Searches(InFolder):
    def test_a_generated_failure_is_shrunk_and_replayed(self):
        broken = [*FLAWED, "--set", "options.defect=renew_releases"]
        cases = self.audit(*broken, "--case", "generated.9*", "--budget", "60s")
        self.assertIn("generated.25", cases)
        replays = [case["replay"] for case in cases.values() if case["result"] == "FAIL"]
        shortest = min(replays, key=len)
        self.assertLessEqual(len(shortest.split(".")[3].split("-")), 3, shortest)
        self.assertEqual(self.audit(*broken, "--case", shortest)[shortest]["result"], "FAIL")

    def test_built_in_locks_survive_a_failover(self):
        for cluster in ("redis-sentinel", "zookeeper-3", "etcd-3"):
            with self.subTest(cluster):
                cases = self.audit("--case", "recovery.failover", on=f"local:{cluster}")
                self.assertIn(cases["recovery.failover"]["result"], ("PASS", "LIMIT"))


class Outputs(InFolder):
    def start_redis(self, password):
        with socket.socket() as unused:
            unused.bind(("127.0.0.1", 0))
            port = unused.getsockname()[1]
        server = subprocess.Popen(
            ["redis-server", "--port", str(port), "--bind", "127.0.0.1", "--requirepass", password],
            cwd=self.folder, stdout=subprocess.PIPE, text=True,
        )
        self.addCleanup(server.communicate)
        self.addCleanup(server.kill)
        self.assertTrue(any("Ready to accept" in line for line in server.stdout))
        return port

    def test_a_users_server_is_left_clean_and_its_password_is_not_shown(self):
        port = self.start_redis("s3cr3t-word")
        cases = self.audit(
            *FLAWED, "--case", "recovery.*", "--case", "acquire.reset.*", "--junit", "junit.xml",
            on=f"redis://:s3cr3t-word@127.0.0.1:{port}",
        )
        self.assert_no_failure(cases, 2)
        self.assertEqual(cases["recovery.server-restart"]["result"], "SKIP")
        files = {path.name: path.read_text() for path in self.folder.rglob("*.*")}
        self.assertIn("connected with redis://", files["adapter.log"])
        for name, text in files.items():
            self.assertNotIn("s3cr3t", text, name)
        size = ["redis-cli", "-p", str(port), "--no-auth-warning", "-a", "s3cr3t-word", "DBSIZE"]
        self.assertEqual(subprocess.check_output(size, text=True).strip(), "0")

    def test_the_rerun_command_keeps_a_password_file(self):
        (self.folder / "pw").write_text("s3cr3t-word")
        url = f"redis://127.0.0.1:{self.start_redis('s3cr3t-word')}?password-file=pw"
        done = self.lockmark("audit", "--on", url, "--case", "renew.keeps", "--budget", "1m")
        self.assertIn(f"--on '{url}'", done.stdout)
        self.assertIn("--budget had no effect", done.stdout)

    def test_an_accepted_failure_does_not_fail(self):
        broken = [*FLAWED, "--set", "options.defect=renew_releases", "--case", "renew.keeps"]
        self.audit(*broken, "--junit", "junit.xml")
        failure = ElementTree.parse(self.folder / "junit.xml").find(".//failure")
        self.assertEqual(failure.get("message"), "renew releases the lock")
        known = max(self.folder.glob("runs/*/accept.txt"))
        self.assertIn("class=sequence", known.with_name("audit.html").read_text())
        self.assertTrue(self.audit(*broken, "--accept", str(known))["renew.keeps"]["accepted"])

    def test_an_accepted_error_does_not_hide_another_one(self):
        case = "release.close.1"
        broken = [*FLAWED, "--set", "options.defect=indexes_empty_reply", "--case", case]
        self.audit(*broken)
        known = max(self.folder.glob("runs/*/accept.txt")).read_text()
        thrown = "error:IndexError-string-index-out-of-range"
        for word, is_accepted in [(thrown, True), ("error:IndexError-list-*", False), ("error", True)]:
            (self.folder / "known.txt").write_text(known.replace(thrown, word))
            self.assertEqual(self.audit(*broken, "--accept", "known.txt")[case]["accepted"], is_accepted)

    def test_fail_fast_skips_the_cases_after_a_finding(self):
        broken = [*FLAWED, "--set", "options.defect=renew_releases", "--case", "renew.keeps"]
        cases = self.audit(*broken, "--case", "waiter.woken", "--parallel", "1", "--fail-fast")
        self.assertEqual([case["result"] for case in cases.values()], ["FAIL", "SKIP"])

    def test_fail_fast_records_no_requests_after_an_opening_case_has_failed(self):
        broken = [*FLAWED, "--set", "options.defect=release_does_nothing", "--fail-fast"]
        cases = self.audit(*broken, "--case", "exclusion.two-processes", "--case", "wait.reset.*")
        results = [(name, case["result"]) for name, case in cases.items()]
        self.assertEqual(results, [("exclusion.two-processes", "FAIL"), ("wait.reset.N", "SKIP")])

    def test_a_log_shows_progress_and_an_interrupt_leaves_a_report(self):
        for sign in ("audit: recording", " cases"):
            audit = subprocess.Popen(
                [LOCKMARK, "audit", "--on", "local:redis", *FLAWED, "--format", "json"],
                cwd=self.folder, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True,
            )
            self.assertTrue(any(sign in line for line in audit.stderr))
            audit.send_signal(signal.SIGINT)
            result = json.loads(audit.communicate()[0])
            self.assertEqual((audit.returncode, result["complete"]), (3, False))
        # Only the second audit got far enough to know its cases.
        results = [case["result"] for case in result["cases"]]
        self.assertGreater(results.count("NOT RUN"), results.count("INCONCLUSIVE") + 20)
        self.assertEqual(len(list(self.folder.glob("runs/*/audit.html"))), 2)

    def test_the_list_names_the_recorded_requests(self):
        self.assertIn("release.delayed-reply.N", self.lockmark("audit", "--list").stdout)
        two_steps = [*FLAWED, "--set", "options.defect=gets_then_deletes", "--case", "release.*"]
        listed = self.lockmark("audit", "--list", "--on", "local:redis", *two_steps).stdout
        self.assertRegex(listed, r"release\.delayed-reply\.2 .*\(DEL\)")

    def test_bad_input_is_a_usage_error(self):
        (self.folder / "bad.txt").write_text("FAIL renew.keeps\n")
        for words, message in [
            (["audit"], "--on is required"),
            (["audit", "--on", "memory:", "--case", "nothing"], "no case matches nothing"),
            (["audit", "--on", "memory:", "--case", "sequence.e"], "not the id of a sequence"),
            (["audit", "--on", "memory:", "--set", "hold=1s"], "audit accepts only"),
            (["audit", "--on", "memory:", "--lease", "1ms"], "between 1s and 10s"),
            (["audit", "--on", "memory:", "--seed", "-1"], "--seed: must be a whole number"),
            (["audit", "--on", "memory:", "--budget", "5"], "--budget: expected a duration"),
            (["audit", "--on", "memory:", "--accept", "bad.txt"], "bad.txt, line 1"),
            (["audit", "--on", "exec:python3 x.py"], "the target must be the server"),
            (["audit", "--on", "local:redis", "--client", "no.py"], "neither a file nor"),
            (["audit", "--on", "local:redis", "--client", "spring@0.0"], "fetch spring@0.0"),
            (["fetch", "redisson@../x"], "expected NAME or NAME@VERSION"),
        ]:
            with self.subTest(words):
                done = self.lockmark(*words)
                self.assertEqual(done.returncode, 2)
                self.assertIn(message, done.stderr)


class ClientOption(InFolder):
    def test_init_never_overwrites(self):
        self.assertIn("--client my_lock.py", self.lockmark("init", "python").stdout)
        (self.folder / "my_lock.py").write_text("mine")
        self.assertIn("already exists", self.lockmark("init", "python").stderr)
        self.assertEqual((self.folder / "my_lock.py").read_text(), "mine")

    def test_init_writes_the_example_of_a_backend(self):
        for language, backend in [("python", "redis"), *INIT_BACKENDS]:
            with self.subTest(language=language, backend=backend):
                folder, (main, manifest) = f"{language}_{backend}", INIT_FILES[language]
                words = ("init", language, folder, "--backend", backend)
                advice = f"--on local:{backend} --client "
                self.assertIn(f"{advice}{folder}/{main}", self.lockmark(*words).stdout)
                self.assertCountEqual(os.listdir(self.folder / folder), [main, manifest])
                self.assertIn(advice, (self.folder / folder / main).read_text())
                self.assertIn("already exists", self.lockmark(*words).stderr)

    def test_init_names_the_library_that_a_project_needs(self):
        for language, text, library, code in (
            ("python", "", "pg8000>=", "from pg8000"),
            ("java", "<project/>", "org.postgresql:postgresql:", "jdbc:postgresql:"),
            ("go", "module shop", "github.com/jackc/pgx/v5 v", '"shop/_lockmark"'),
            ("node", '{"type": "module"}', "pg@", 'import pg from "pg"'),
        ):
            with self.subTest(language):
                project, (main, manifest) = self.folder / language, INIT_FILES[language]
                (project / "src/main").mkdir(parents=True)
                (project / manifest).write_text(text)
                done = self.lockmark("init", language, language, "--backend", "postgres")
                self.assertIn(f"must depend on {library}", done.stdout, done.stderr)
                self.assertEqual([file.read_text() for file in project.rglob(manifest)], [text])
                self.assertIn(code, next(project.rglob(main)).read_text())

    def test_init_lists_the_examples_that_exist(self):
        for language, backend, message in (
            ("python", "consul", "must be redis, postgres, mysql or zookeeper"),
            ("go", "zookeeper", "(redis, postgres, mysql) or another language (java, python)"),
            ("typescript", "mysql", "(redis) or another language (go, java, node, python)"),
        ):
            done = self.lockmark("init", language, "--backend", backend)
            self.assertEqual((done.returncode, os.listdir(self.folder)), (2, []))
            self.assertIn(message, done.stderr)

    def test_a_run_keeps_the_label_and_the_log(self):
        done = self.lockmark(
            "run", "contended", "--on", "local:redis", *FLAWED, "--duration", "1s",
            "--set", "participants=2",
        )
        self.assertIn("flawed none", done.stdout, done.stderr)
        log = next(self.folder.glob("runs/*/adapter.log")).read_text()
        self.assertGreaterEqual(log.count("connected with"), 4)

    def test_a_job_needs_the_features_that_it_uses(self):
        for setting, feature in [("reentrancy=2", "reentrant"), ("read_share=0.5", "shared mode")]:
            done = self.lockmark("run", "contended", "--on", "local:redis", *FLAWED, "--set", setting)
            self.assertEqual(done.returncode, 2)
            self.assertIn(f"does not declare: {feature}", done.stderr)

    def test_every_command_that_takes_a_lock_takes_a_client(self):
        for command in ("run", "table", "capacity", "gate", "faults", "doctor", "job", "audit"):
            self.assertRegex(self.lockmark(command, "--help").stdout, r"--client FILE", command)
        self.assertEqual(self.lockmark("doctor", "local:redis", *FLAWED).returncode, 0)

    def test_faults_pause_the_adapter_and_list_the_skips(self):
        # The watchdog would keep the lock if only the participant in front of it were paused.
        done = self.lockmark(
            "faults", "holder_paused", "killed_half_way", *FLAWED, "--topologies", "redis",
            "--set", "options.defect=correct_watchdog", "--format", "json",
        )
        (cell,) = json.loads(done.stdout)
        self.assertEqual((cell["scenario"], cell["violated"]), ("holder_paused", 1))
        self.assertRegex(done.stderr, r"skipped for .*flawed_lock.py: killed_half_way: depends on")


def finished_cases(terminal):
    """Yield the finished and total cases from each progress line, until the audit has exited."""
    # Reading a terminal fails once its other end is closed.
    with contextlib.suppress(OSError), open(terminal, newline="\r") as lines:
        for line in lines:
            if found := re.search(r"(\d+) of (\d+) cases", line):
                yield int(found[1]), int(found[2])


def stall_until(process, is_enough):
    """Stop the process again and again for longer than a lease, and return how often."""
    stalls = 0
    while not is_enough.wait(1.5):
        process.send_signal(signal.SIGSTOP)
        time.sleep(3.5)
        process.send_signal(signal.SIGCONT)
        stalls += 1
    return stalls


class Backends(InFolder):
    def test_a_correct_lock_of_each_backend_has_no_failure(self):
        for backend in BACKENDS:
            with self.subTest(backend):
                cases = self.audit(on=f"local:{backend}")
                self.assert_no_failure(cases, 50)
                self.assertEqual(cases["acquire.kill.1"]["result"], "PASS")

    def test_stalls_never_cause_a_failure(self):
        # The audit repeats stalled cases at the end of their phase, so it reaches a verdict only if
        # the stalls end before that. The leak cases have the first phase to themselves. The stalls
        # therefore last from the first finished case after them until half of all are finished.
        leak_cases = len(re.findall(r"(?m)^ *leak\.", self.lockmark("audit", "--list").stdout))
        terminal, stderr = pty.openpty()
        report = self.folder / "report.json"
        with report.open("w") as stdout:
            audit = subprocess.Popen(
                [LOCKMARK, "audit", "--on", "local:redis", *FLAWED, "--case", "[rlv]*",
                 "--format", "json"],
                cwd=self.folder, stdout=stdout, stderr=stderr, env={**os.environ, "TERM": "xterm"},
            )
        os.close(stderr)
        progress, is_half_done = finished_cases(terminal), threading.Event()
        next((done for done, _ in progress if done > leak_cases), None)
        with ThreadPoolExecutor(1) as pool:
            stalls = pool.submit(stall_until, audit, is_half_done)
            try:
                for done, total in progress:
                    if 2 * done >= total:
                        is_half_done.set()
            finally:
                is_half_done.set()
        status = audit.wait()
        result = json.loads(report.read_text())
        self.assertGreater(stalls.result(), 0)
        self.assertEqual(status, 0, result["doubt"])
        self.assert_no_failure({case["id"]: case for case in result["cases"]}, 38)


class Examples(InFolder):
    def test_the_example_of_each_language_passes(self):
        for language, (main, _) in INIT_FILES.items():
            with self.subTest(language):
                self.assertEqual(self.lockmark("init", language, language).returncode, 0)
                self.assert_no_failure(self.audit("--client", f"{language}/{main}"), 55)

    def assert_passes_basic_cases(self, adapter, backend):
        cases = ("exclusion.two*", "timeout.kept", "release.reset.*", "acquire.lost-reply.*")
        words = ["--client", adapter, "--parallel", "4", *(f"--case={case}" for case in cases)]
        self.assert_no_failure(self.audit(*words, on=f"local:{backend}"), 3)

    def test_the_examples_of_other_backends_pass(self):
        for language, backend in INIT_BACKENDS:
            with self.subTest(language=language, backend=backend):
                folder = f"{language}_{backend}"
                self.lockmark("init", language, folder, "--backend", backend)
                self.assert_passes_basic_cases(f"{folder}/{INIT_FILES[language][0]}", backend)

    def test_the_jdbc_example_of_the_manual_passes(self):
        manual = (HERE.parents[1] / "docs/clients/java.md").read_text()
        code = re.search(r"(?s)## JDBC\n.*?```java\n(.*?)```", manual)[1]
        self.lockmark("init", "java", "--backend", "postgres")
        (self.folder / "MyLock.java").write_text(code)
        self.assert_passes_basic_cases("MyLock.java", "postgres")


class ConcurrentSuite(unittest.TestSuite):
    def run(self, result):
        with ThreadPoolExecutor(4) as pool:
            list(pool.map(lambda test: test(result), self))
        return result


class Loader(unittest.TestLoader):
    def loadTestsFromTestCase(self, tests):
        suite = super().loadTestsFromTestCase(tests)
        # These audit only a few cases each, and spend most of their time waiting for leases.
        return ConcurrentSuite(suite) if tests in (Calibration, Outputs) else suite


if __name__ == "__main__":
    unittest.main(testLoader=Loader())
