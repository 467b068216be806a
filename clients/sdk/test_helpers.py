#!/usr/bin/env python3
"""Drive the helper libraries through the protocol, with the in-memory locks in testing/.

Usage: test_helpers.py [python|node|go|java|all]...   (default: python)
"""

import importlib
import os
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

from testing.adapter_process import KEY, LAUNCH, Process
from testing.cycle_cases import CycleCases

HERE = Path(__file__).resolve().parent
FILES = {
    "python": ["memory_lock.py", "async_memory_lock.py"],
    "node": ["memory_lock.cjs", "memory_lock.mjs"],
    "go": ["memory_lock.go"],
    "java": ["MemoryLock.java"],
}


class Cases:
    """The locks behave according to the key's name; see testing/memory_lock.py."""

    file: Path

    def adapter(self, scheme="redis", hello=None, **options):
        process = Process(self.file, scheme, options, **(hello or {}))
        self.addCleanup(process.stop)
        return process

    def test_handshake(self):
        ready = self.adapter().ready
        ready["features"].sort()
        self.assertEqual(ready.pop("unread_options", []), [])
        self.assertIs(ready.pop("wipes"), True)
        features = ["cancel", "lease", "renewable", "server-side wait"]
        expected = dict(ready=True, protocol=3, features=features, version="lease 30000")
        self.assertEqual(ready, {**expected, "label": "memory"})

    def test_session_lock_has_no_validity(self):
        lock = self.adapter("zookeeper")
        self.assertLess({"session-bound", "session timeout"}, set(lock.ready["features"]))
        self.assertNotIn("valid_ms", lock.call("acquire", "a"))

    def test_fixed_lease_is_the_default_validity(self):
        for scheme, ms in (("redis", 1001), ("postgres", 86_400_000)):
            lock = self.adapter(scheme, fixed_ms=str(ms))
            self.assertEqual(repr(lock.ready["fixed_lease_ms"]), str(ms))
            self.assertIn("lease", lock.ready["features"])
            for op in ("acquire", "renew"):
                self.assertEqual(lock.call(op, "a")["valid_ms"], ms)

    def test_fixed_lease_with_a_watchdog_has_no_validity(self):
        lock = self.adapter(fixed_ms="1", feature="watchdog")
        self.assertEqual(lock.ready["fixed_lease_ms"], 1)
        self.assertNotIn("valid_ms", lock.call("acquire", "a"))

    def test_invalid_fixed_lease(self):
        # In Go, zero means that there is no fixed lease.
        more = {".go": ["0.5"], ".java": ["0"]}.get(self.file.suffix, ["0", "NaN"])
        for ms in ("-1", "86400001", *more):
            with self.subTest(ms):
                message = self.adapter(fixed_ms=ms).ready["failed"]
                self.assertRegex(message, r"(?i)setup\.fixed_?lease is .* from 1 ms to 24 hours")

    def test_failed_connection_hides_the_password(self):
        self.assertRegex(self.adapter(fail="yes").ready["failed"], r"(?m)rejected \*\*\*$")

    def test_exclusion_and_ownership(self):
        lock = self.adapter()
        reply = lock.call("acquire", "a")
        self.assertEqual((reply["token"], reply["valid_ms"]), (1, 700))
        times = [reply[name] for name in ("received", "began", "ended", "sent")]
        self.assertEqual(times, sorted(times))
        self.assertEqual(lock.result("acquire", "a", 31), "deadline")
        self.assertEqual(lock.result("release", "a", 31), "not_owner")
        self.assertEqual(lock.result("renew", "a", 31), "not_owner")
        self.assertEqual(lock.result("renew", "a"), "granted")
        self.assertNotIn("confirmed", lock.call("release", "a"))
        self.assertEqual(lock.result("acquire", "a", 31), "granted")
        lock.start("wipe", "", names=["a"])
        replies = [lock.read(), lock.read()]  # the other one reports the loss
        self.assertIn("granted", [reply.get("outcome") for reply in replies])
        self.assertEqual(lock.result("renew", "a", 31), "not_owner")
        self.assertEqual(lock.result("release", "a", 31), "not_owner")

    def test_reentrant_handles_form_a_stack(self):
        lock = self.adapter(feature="reentrant")
        self.assertEqual([lock.call("acquire", "a")["token"] for _ in range(2)], [1, 2])
        self.assertEqual(lock.call("renew", "a")["token"], 2)
        self.assertEqual(lock.result("release", "a"), "granted")
        self.assertEqual(lock.call("renew", "a")["token"], 1)
        self.assertEqual(lock.result("release", "a"), "granted")
        self.assertEqual(lock.result("release", "a"), "not_owner")

    def test_other_locks_keep_one_handle(self):
        lock = self.adapter()
        self.assertEqual([lock.call("acquire", "a")["token"] for _ in range(2)], [1, 2])
        self.assertEqual([lock.result("release", "a") for _ in range(2)], ["granted", "not_owner"])

    def test_shared_mode(self):
        lock = self.adapter(feature="shared mode")
        for client in (0, 1):
            self.assertEqual(lock.result("acquire", "a", client, shared=True), "granted")
        self.assertEqual(lock.result("acquire", "a", 2), "deadline")
        self.assertEqual(lock.result("release", "a"), "not_owner")
        self.assertEqual(lock.result("release", "a", shared=True), "granted")

    def test_cancel(self):
        lock = self.adapter()
        number = lock.start("acquire", "waits")
        lock.wait_for_log("acquiring p:waits")
        self.assertEqual(lock.result("acquire", "a", 1), "granted")
        lock.write(op="cancel", id=number, client=0)
        reply = lock.read()
        self.assertEqual((reply["id"], reply["why"]), (number, "cancelled"))
        lock.write(op="cancel", id=number, client=0)
        self.assertEqual(lock.result("acquire", "b"), "granted")

    def test_cancelled_release_can_be_repeated(self):
        lock = self.adapter()
        lock.call("acquire", "stalls")
        number = lock.start("release", "stalls")
        lock.wait_for_log("releasing p:stalls")
        # This release is cancelled while it is still queued.
        queued = lock.start("release", "stalls")
        for cancelled in (queued, number, number):
            lock.write(op="cancel", id=cancelled, client=0)
        for cancelled in (number, queued):
            reply = lock.read()
            ending = (reply["id"], reply["outcome"], reply["why"], reply["cancelled"])
            self.assertEqual(ending, (cancelled, "doubt", "lost", True))
        lock.write(op="cancel", id=number, client=0)
        self.assertEqual(lock.result("release", "stalls"), "granted")
        self.assertEqual(lock.result("acquire", "stalls", 1), "granted")

    def test_failed_release_can_be_repeated(self):
        lock = self.adapter()
        lock.call("acquire", "flaky")
        reply = lock.call("release", "flaky")
        self.assertEqual((reply["outcome"], reply.get("cancelled")), ("doubt", None))
        self.assertEqual(lock.result("release", "flaky"), "granted")

    def test_old_handle(self):
        lock = self.adapter()

        def reaches_library(op, name, client=0, **more):
            reply = lock.call(op, name, client, **more)
            self.assertEqual(reply["why"], "not_owner")
            return reply.get("called", True)

        self.assertFalse(reaches_library("release", "a", old_handle=True))
        for name in ("b", "a"):
            lock.call("acquire", name)
            lock.call("release", name)
        lock.wait_for_log("releasing p:a with 1")
        for op in ("release", "renew", "release"):
            self.assertTrue(reaches_library(op, "a", old_handle=True))
            self.assertFalse(reaches_library(op, "a"))
            self.assertFalse(reaches_library(op, "a", 1, old_handle=True))
            self.assertFalse(reaches_library(op, "a", old_handle=True, shared=True))
            self.assertFalse(reaches_library(op, "b", old_handle=True))
        lock.wait_for_log("releasing p:a with 1")

    def test_current_handle_comes_before_the_old_one(self):
        lock = self.adapter(feature="reentrant")
        for op in ("acquire", "acquire", "release"):
            lock.call(op, "a")
        self.assertEqual(lock.call("renew", "a", old_handle=True)["token"], 1)

    def test_loss_is_reported_before_and_after_the_release(self):
        lock = self.adapter()
        lock.call("acquire", "a", 3)
        for released in (False, True):
            number = lock.start("wipe", "", names=["a"])
            replies = [lock.read(), lock.read()]
            self.assertIn({"lost": KEY, "client": 3}, replies)
            self.assertIn(number, [reply.get("id") for reply in replies])
            self.assertEqual(lock.call("release", "a", 3).get("called", True), not released)

    def test_loss_follows_its_grant(self):
        lock = self.adapter()
        self.assertEqual(lock.result("acquire", "doomed", 2), "granted")
        self.assertEqual(lock.read(), {"lost": KEY, "client": 2})
        self.assertEqual(lock.result("acquire", "doomed", 1), "deadline")
        self.assertEqual(lock.result("acquire", "a", 1), "granted")

    def test_unconfirmed_release(self):
        lock = self.adapter()
        lock.call("acquire", "silent")
        reply = lock.call("release", "silent")
        self.assertEqual((reply["outcome"], reply["confirmed"]), ("granted", False))

    def test_exception_is_a_doubt(self):
        reply = self.adapter().call("acquire", "throws")
        self.assertEqual((reply["outcome"], reply["why"]), ("doubt", "lost"))
        self.assertIn("broken", reply["error"])
        if self.file.suffix != ".go":  # a returned error has no stack
            self.assertRegex(reply["trace"], r'(?i)memory_?lock\.\w+(", line |:)\d+')

    def test_exits_despite_a_stuck_call(self):
        for ending in ("close", "end of input"):
            with self.subTest(ending):
                lock = self.adapter()
                lock.start("acquire", "waits")
                lock.wait_for_log("acquiring p:waits")
                if ending == "close":
                    lock.write(op="close")
                else:
                    lock.child.stdin.close()
                self.assertEqual(lock.child.wait(), 0)


class Launcher(unittest.TestCase):
    def test_file_named_like_the_helper(self):
        with tempfile.TemporaryDirectory(suffix=" with spaces") as folder:
            file = shutil.copy(HERE / "testing/memory_lock.py", Path(folder, "lockmark.py"))
            process = Process(file, "redis", {})
            process.stop()
        self.assertTrue(process.ready["ready"])

    def test_unusable_files(self):
        for file, message in ((HERE / "go/go.mod", "expected an executable"), ("-", "no such")):
            result = subprocess.run([LAUNCH, file], capture_output=True, text=True, check=False)
            self.assertEqual((result.returncode, result.stdout), (2, ""))
            self.assertIn(message, result.stderr)


def cases_of(language):
    """The tests in testing/LANGUAGE_cases.py, for what only that helper offers."""
    module = importlib.import_module(f"testing.{language}_cases")
    return unittest.defaultTestLoader.loadTestsFromModule(module)


def main():
    languages = list(FILES) if "all" in sys.argv else sys.argv[1:] or ["python"]
    if not set(languages) <= set(FILES):
        sys.exit(__doc__)
    load = unittest.defaultTestLoader.loadTestsFromTestCase
    suite = load(Launcher)
    for name in (name for language in languages for name in FILES[language]):
        cases = type(name, (Cases, CycleCases, unittest.TestCase), {"file": HERE / "testing" / name})
        suite.addTest(load(cases))
    suite.addTests(cases_of(language) for language in languages)
    with tempfile.TemporaryDirectory(suffix=" cache") as cache:
        os.environ["LOCKMARK_CACHE"] = cache
        # A version manager's shim would double the time to start an adapter.
        os.environ.setdefault("LOCKMARK_PYTHON", sys.executable)
        return 0 if unittest.TextTestRunner().run(suite).wasSuccessful() else 1


if __name__ == "__main__":
    sys.exit(main())
