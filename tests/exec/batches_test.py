#!/usr/bin/env python3
"""Run Python adapters in batches on a real Redis, and check lockmark's conclusions.

Usage: batches_test.py LOCKMARK [TEST...]
"""

import json
import os
import re
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
HANG_SECONDS = 300
ADAPTER = """\
import os, signal, socket, threading
import lockmark

class Lock(lockmark.Adapter):
    def connect(self, setup):
        self.setup, self.own, self.grants = setup, threading.local(), 0
        setup.features.discard("server-side wait")
        # connect

    def ask(self, command):
        if not hasattr(self.own, "server"):
            self.own.server = socket.create_connection((self.setup.host, self.setup.port))
        self.own.server.sendall(command.encode() + b"\\r\\n")
        return self.own.server.recv(100)

    def acquire(self, call):
        # acquire
        return self.ask(f"SET {call.name} 1 NX PX 30000") == b"+OK\\r\\n"

    def renew(self, handle, call):
        return self.ask(f"PEXPIRE {call.name} 30000") == b":1\\r\\n"

    def release(self, handle, call):
        released = self.ask(f"DEL {call.name}") == b":1\\r\\n"
        # release
        return released

lockmark.run(Lock())
"""
CONTENDED = ("contended", "--clients", "4", "--set", "load.instances=2", "--set", "load.think=1ms")
SEARCH = ("--slo", "p99<200ms", "--want", "100/s", "--budget", "20s")
# For runs that end on an event.
ENDLESS = ("--set=stop.duration=1h", "--set=stop.at_most=1h")
# For runs in which a call hangs at the start. It must take most of the window on a slow host too.
THREE_SECONDS = ("--set=stop.duration=3s", "--set=stop.at_most=3s", "--set=stop.samples=1")


class Batches(unittest.TestCase):
    binary: Path

    def setUp(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.folder = Path(folder.name)

    def run_lock(self, *words, command="run", source=ADAPTER, probe=False, **statements):
        """Each keyword replaces the comment of that name in the adapter."""
        for place, statement in statements.items():
            source = source.replace(f"# {place}", statement)
        self.lines = source.splitlines()
        (self.folder / "lock.py").write_text(source)
        brief = ["warmup=0s", "floor=0s", f"probe={str(probe).lower()}"]
        if command != "capacity":  # a search chooses the length of its runs
            brief += ["stop.duration=500ms", "stop.samples=100"]
        done = subprocess.run(
            ["sh", "-c", 'TESTED_PID=$$ exec "$@"', "sh",
             self.binary, command, words[0], "--on", "local:redis", "--client", "lock.py",
             "--quiet", "--format", "json", *(f"--set={setting}" for setting in brief), *words[1:]],
            cwd=self.folder, capture_output=True, text=True, check=False, timeout=HANG_SECONDS,
            env={**os.environ, "LOCKMARK_PYTHON": sys.executable},
        )
        self.status, self.errors = done.returncode, done.stderr
        return json.loads(done.stdout or "{}")

    def reasons(self, run):
        return [message["id"] for message in run["verdict"]["messages"]]

    def assert_shows_line_of(self, text):
        number = 1 + next(i for i, line in enumerate(self.lines) if text in line)
        self.assertEqual(self.status, 2)
        self.assertRegex(self.errors, rf'lock\.py", line {number}\b.*\n +.*{re.escape(text)}')

    def test_every_cycle_is_counted_once(self):
        for load in (["uncontended"], ["open_rate", "--keys", "unique", "--set", "participants=2"]):
            with self.subTest(load):
                run = self.run_lock(*load, "--set", "load.instances=2", "--hold", "0s",
                                    probe=True)
                self.assertEqual(run["durations"]["pipe"]["count"], 0, self.errors)
                cost = run["cost_per_acquire"]
                self.assertGreaterEqual(cost["grants"], 100)
                counted = [cost["server"][name] for name in ("cmd.set", "cmd.del")]
                self.assertEqual(counted, [cost["grants"]] * 2)
                self.assertIsNone(cost["client_commands_per_grant"])

    def test_correct_lock_holds(self):
        verdict = self.run_lock(*CONTENDED, probe=True)["verdict"]
        self.assertEqual((self.status, verdict["violations"]), (0, 0), self.errors)
        self.assertGreater(verdict["exposure"]["chances"], 0)

    def test_broken_lock_does_not(self):
        run = self.run_lock(*CONTENDED, source=ADAPTER.replace(" NX", ""))
        self.assertEqual(self.status, 1, self.errors)
        self.assertGreater(run["verdict"]["violations"], 0)

    def test_probe_fails_a_broken_lock_with_one_client(self):
        for state, source in (
            ("granted_twice", ADAPTER.replace(" NX", "")),
            ("never_freed", ADAPTER.replace("released = self", "released = True or self")),
        ):
            with self.subTest(state):
                run = self.run_lock("one_client", source=source, probe=True)
                self.assertEqual((self.status, run["verdict"]["probe"]["state"]), (1, state))

    def test_probe_runs_once_in_a_table_and_once_for_each_side_of_a_gate(self):
        note = "setup.instance.endswith('i1') and print('A', file=open('probes', 'a'), flush=True)"
        self.run_lock("--scenarios=one_client", "--repeats=2", command="table", probe=True,
                      connect=note)
        self.assertEqual((self.folder / "probes").read_text(), "A\n", self.errors)
        self.run_lock("one_client", "--candidate", "hold=5ms", "--metrics=acquire_p50", "--quick",
                      command="gate", probe=True, connect=note)
        self.assertEqual((self.folder / "probes").read_text(), "A\n" * 3, self.errors)

    def test_killed_adapter_causes_no_violation(self):
        """Its last report shows a hold that the other process has long taken over."""
        kill = (
            "self.grants += self.setup.instance.endswith('0000'); "
            "self.grants == 3 and os.kill(os.getpid(), signal.SIGKILL)"
        )
        run = self.run_lock(*CONTENDED, *ENDLESS, "--hold", "30ms", "--wait", "10s", release=kill)
        self.assertEqual((self.status, run["verdict"]["violations"]), (2, 0), self.errors)
        self.assertRegex(run["run"]["why"], "lock.py.* during the load")

    def test_slow_start_is_awaited(self):
        """A framework can take longer to start than any call to a built-in driver may."""
        run = self.run_lock(
            "one_client", connect="setup.instance == 'prepare' and threading.Event().wait(15)"
        )
        self.assertTrue(run["cost_per_acquire"]["grants"], self.errors)

    def test_hung_call_makes_the_run_invalid(self):
        """The fast cycles before it must not satisfy a limit."""
        hang = "self.grants += 1; self.grants == 30 and threading.Event().wait()"
        job = ("one_client", *THREE_SECONDS, "--wait", "3s", "--set", "give_up_after=1h")
        for place, more in (("acquire", []), ("release", ["--set", "participants=1"]),
                            ("acquire", ["--set", "renew=true"])):
            with self.subTest(place, more=more):
                run = self.run_lock(*job, *more, "--require", "p50<1s", **{place: hang})
                self.assertEqual(self.status, 3, self.errors)
                self.assertIn("failed_time", self.reasons(run))

    def test_one_hung_client_spoils_every_answer(self):
        hang = "next(self.calls) == 3 and threading.Event().wait()"
        adapter = {"connect": "self.calls = iter(range(10**9))", "acquire": hang}
        job = ("many_keys", "--set=load.instances=2", "--set=load.clients=16", "--wait", "300ms")
        for more in (["--set", "participants=1"], ["--set", "renew=true"]):
            with self.subTest(more):
                run = self.run_lock(*job, *more, **adapter)
                self.assertEqual(self.status, 3, self.errors)
                self.assertIn("hung_clients", self.reasons(run))
        study = self.run_lock(*job, *SEARCH, command="capacity", **adapter)
        self.assertEqual((self.status, study["answer"]["verdict"]), (3, "UNKNOWN"), self.errors)
        self.assertIn("never returned", study["ended_early"]["why"])

    def test_capacity_does_not_need_renew(self):
        source = ADAPTER.replace("def renew", "def unused")
        study = self.run_lock("many_keys", "--clients", "16", *SEARCH, command="capacity",
                              source=source)
        self.assertIsNone(study["ended_early"], self.errors)
        self.assertNotIn("If clients renew", json.dumps(study["plan"]))

    def test_hung_release_that_locks_out_the_others_makes_the_run_invalid(self):
        source = ADAPTER.replace("released = self", "released = threading.Event().wait() or self")
        job = (*CONTENDED, *THREE_SECONDS, "--wait", "200ms", "--lease", "10m")
        run = self.run_lock(*job, source=source)
        self.assertEqual(self.status, 3, self.errors)
        self.assertIn("outage_with_errors", self.reasons(run))

    def test_early_refusal_of_a_waiting_lock_is_no_timeout(self):
        waits = 'setup.features.add("server-side wait")'
        refuse = "self.grants += 1\n        if self.grants % 2: return None"
        for protocol in ("renew=false", "renew=true"):
            with self.subTest(protocol):
                run = self.run_lock("one_client", "--wait", "20s", "--set", protocol,
                                    connect=waits, acquire=refuse)
                counts = run["counts"]
                self.assertGreater(counts["refused_busy"], 10, self.errors)
                self.assertEqual(counts["refused_deadline"], 0)
                self.assertEqual(counts["tries"], counts["attempts"])

    def test_exception_is_quoted_and_is_no_lost_connection(self):
        fail = "self.grants += 1; self.grants % 9 or int('many')"
        for place, words in (("acquire", "failed with an error"), ("release", "got an error")):
            for protocol in ("renew=false", "renew=true"):
                with self.subTest(place=place, protocol=protocol):
                    run = self.run_lock("one_client", "--set", protocol, "--out", place + protocol,
                                        **{place: fail})
                    self.assertIn("'many'", run["verdict"]["errors"]["texts"][0]["text"])
                    (folder,) = (self.folder / (place + protocol)).glob("*/run.json")
                    text = subprocess.run([self.binary, "report", folder.parent], text=True,
                                          capture_output=True, check=False).stdout
                    self.assertIn(words, " ".join(text.split()))
                    self.assertNotIn("connection lost", text)

    def test_password_inside_an_option_is_hidden(self):
        fail = "self.grants += 1; self.grants == 9 and int(self.setup.options['db'])"
        run = self.run_lock("one_client", "--set", "options.db=host=x password=Zq77f", acquire=fail)
        self.assertIn("'***'", run["verdict"]["errors"]["texts"][0]["text"])
        self.assertNotIn("Zq77f", json.dumps(run) + self.errors)

    def test_gate_shows_the_line_of_an_exception(self):
        job = ("one_client", *ENDLESS, "--candidate", "lease=20s")
        self.run_lock(*job, command="gate", acquire="int('many')")
        self.assert_shows_line_of("int('many')")

    def test_hung_adapter_is_named_before_the_server(self):
        job = ("one_client", *ENDLESS, "--wait", "100ms", "--set", "give_up_after=1s")
        run = self.run_lock(*job, acquire="threading.Event().wait()")
        self.assertRegex(run["run"]["why"], "^the lock client hangs, although its server")

    def test_interrupt_ends_a_slow_start(self):
        """The adapter itself presses Ctrl-C, and then never becomes ready."""
        interrupt = "os.kill(int(os.getenv('TESTED_PID')), signal.SIGINT), threading.Event().wait()"
        for stage in ("== 'prepare'", "not in ('prepare', 'wipe')"):
            with self.subTest(stage):
                self.run_lock("one_client", connect=f"setup.instance {stage} and ({interrupt})")
                self.assertEqual(self.status, 3, self.errors)
        self.run_lock("one_client", probe=True,
                      connect=f"setup.instance.endswith('i1') and ({interrupt})")
        self.assertEqual(self.status, 3, self.errors)

    def test_single_calls_are_a_bound(self):
        page = (ROOT / "docs/reference/adapter-protocol.md").read_text()
        version_2 = re.search(r"```python\n(.*?)```", page, re.DOTALL)[1]
        self.assertIn("pipe_limit", self.reasons(self.run_lock("one_client", source=version_2)))
        run = self.run_lock("one_client", "--set", "renew=true")
        self.assertIn("pipe_limit_of_job", self.reasons(run))
        self.assertTrue(run["verdict"]["bound"] or not run["verdict"]["valid"])

    def test_syntax_error_is_shown_with_its_line(self):
        self.run_lock("one_client", acquire="owner = = 1")
        self.assert_shows_line_of("owner = = 1")

    def test_constant_exception_ends_the_run_with_its_line(self):
        job = ("one_client", *ENDLESS, "--set=give_up_after=1h")
        for place, more in (("acquire", []), ("release", ["--set", "participants=1"]),
                            ("acquire", ["--set", "renew=true"])):
            with self.subTest(place, more=more):
                self.run_lock(*job, *more, probe=True, **{place: "int('many')"})
                self.assert_shows_line_of("int('many')")
                self.assertIn(f"every {place} threw", self.errors)

    def test_misspelled_feature_and_option_are_named(self):
        options = ("--set", "options.retrys=3", "--set", "options.pause=1")
        run = self.run_lock(
            "one_client", *options,
            connect="setup.features.add('reentrent')", acquire="self.setup.options['pause']",
        )
        text = json.dumps(run["run"]) + json.dumps(run["verdict"]) + json.dumps(run["provenance"])
        self.assertIn('unknown feature \\"reentrent\\"', text)
        self.assertIn("options.retrys is set, but", text)
        self.assertNotIn("options.pause is set, but", text)

    def test_grants_without_requests_are_invalid(self):
        source = ADAPTER.replace("released = self", "released = True or self")
        run = self.run_lock("one_client", source=source, acquire="return True")
        self.assertEqual(self.status, 3, self.errors)
        self.assertIn("grants_without_requests", self.reasons(run))


if __name__ == "__main__":
    if len(sys.argv) < 2:
        sys.exit(__doc__)
    Batches.binary = Path(sys.argv.pop(1)).resolve()
    unittest.main()
