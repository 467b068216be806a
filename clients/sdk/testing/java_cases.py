"""Tests of what only the java helper offers."""

import unittest
from pathlib import Path

from testing.adapter_process import KEY, Process
from testing.cycle_cases import FAILED, MS, RELEASED, SKIPPED, START, CycleCases, Plan, cycle

HERE = Path(__file__).resolve().parent


class JavaCase(unittest.TestCase):
    file: Path

    def adapter(self, hello=None, **options):
        process = Process(self.file, "redis", options, **(hello or {}))
        self.addCleanup(process.stop)
        return process

    def failure_of(self, lock, key):
        lock.start("acquire", key)
        while "failed" not in (message := lock.read()):
            pass
        return message["failed"]


class Errors(JavaCase):
    file = HERE / "MistakenLock.java"

    def test_connect_shows_the_cause_and_the_line_but_no_password(self):
        hello = {"target": "redis://:pass%22word@host"}
        failed = self.adapter(hello, connect="wraps").ready["failed"]
        self.assertEqual(failed.splitlines()[0], "java.io.IOException: redis://:***@host")
        self.assertRegex(failed, r"no bean\n +at MistakenLock.connect\(MistakenLock.java:\d+\)")
        self.assertNotIn("lockmark.", failed)
        self.assertIn("impossible", self.adapter(connect="asserts").ready["failed"])

    def test_unread_options(self):
        self.assertEqual(self.adapter(known="1", typo="1").ready["unread_options"], ["typo"])
        self.assertEqual(self.adapter(connect="copies", typo="1").ready["unread_options"], [])

    def test_trace_is_sent_once_for_each_place(self):
        lock = self.adapter()
        replies = [lock.call("acquire", key) for key in ("throws", "throws", "throws too")]
        self.assertEqual(["trace" in reply for reply in replies], [True, False, True])
        self.assertEqual(len(replies[0]["trace"].splitlines()), 2)
        lock.write(op="close")
        self.assertEqual(lock.child.stderr.read().count("first place"), 1)

    def test_linkage_error_of_a_library_is_a_doubt_once_the_call_has_worked(self):
        self.assertIn("slf4j", self.failure_of(self.adapter(), "unlinked library"))
        lock = self.adapter()
        lock.call("acquire", "a")
        self.assertEqual(lock.call("acquire", "unlinked library")["outcome"], "doubt")
        self.assertRegex(self.failure_of(lock, "unlinked"), r"take\(\)\n.*MistakenLock.java:\d+")

    def test_future_is_a_mistake_unless_it_stands_for_the_hold(self):
        lock = self.adapter()
        self.assertEqual(lock.result("acquire", "signal"), "granted")
        self.assertIn("MistakenLock.acquire returned an unf", self.failure_of(lock, "unawaited"))

    def test_interrupt_does_not_reach_the_next_call_of_a_cycle(self):
        plan = Plan(self.adapter({"clients": 1}), False, [])
        plan.send(cycle(1, "interrupts"), cycle(2, "checks"))
        plan.wait_for(RELEASED, 2)
        self.assertEqual([event.value for event in plan.of(RELEASED)], [0, 0])

    def test_every_cycle_of_a_large_open_plan_starts_or_is_skipped(self):
        plan = Plan(self.adapter({"clients": 500}), True, [])
        for first in (0, 20_000):
            now = plan.now()
            numbers = range(first, first + 20_000)
            plan.send(*(cycle(n, "a", -1, now + (n - first) * 20_000, MS) for n in numbers))
            plan.wait_for(RELEASED, len(plan.of(START)) + 1)
            plan.send(discard=True)
        while len(seen := [e.value for e in plan.events if e.kind in (START, SKIPPED)]) < 40_000:
            plan.send()
        plan.wait_for(RELEASED, len(plan.of(START)))
        self.assertEqual(sorted(seen), list(range(40_000)))
        self.assertEqual(plan.of(FAILED), [])


class Scoped(CycleCases, JavaCase):
    file = HERE / "ScopedMemoryLock.java"

    def test_holds_until_the_release(self):
        lock = self.adapter()
        for key in ("a", "elsewhere"):
            self.assertEqual(lock.call("acquire", key)["token"], 1)
            self.assertEqual(lock.result("acquire", key, 1), "deadline")
            self.assertEqual(lock.call("release", key)["confirmed"], False)
            self.assertEqual(lock.result("acquire", key, 2), "granted")
            self.assertEqual(lock.call("release", key, old_handle=True)["called"], False)

    def test_reentrant_scopes_nest_on_one_thread(self):
        lock = self.adapter(feature="reentrant")
        self.assertEqual([lock.call("acquire", "a")["token"] for _ in range(2)], [1, 2])
        for after in ("deadline", "granted"):
            self.assertEqual(lock.result("renew", "a"), "granted")
            self.assertEqual(lock.result("release", "a"), "granted")
            self.assertEqual(lock.result("acquire", "a", 1), after)
        lock.write(op="close")
        threads = [line for line in lock.child.stderr if line.startswith("holding")]
        self.assertEqual(threads[0], threads[1])

    def test_other_locks_keep_one_scope(self):
        lock = self.adapter()
        self.assertEqual([lock.call("acquire", "a")["token"] for _ in range(2)], [1, 2])
        self.assertEqual([lock.result("release", "a") for _ in range(2)], ["granted", "not_owner"])

    def test_keys_can_be_released_in_any_order(self):
        lock = self.adapter()
        for key in "abc":
            self.assertEqual(lock.result("acquire", key), "granted")
        for key in "bac":
            self.assertEqual(lock.result("acquire", key, 1), "deadline")
            self.assertEqual(lock.result("renew", key), "granted")
            self.assertEqual(lock.result("release", key), "granted")
            self.assertEqual(lock.result("acquire", key, 1), "granted")

    def test_repeating_a_failed_release_leaves_the_outer_scope_alone(self):
        lock = self.adapter(feature="reentrant")
        for _ in range(2):
            lock.call("acquire", "flaky")
        self.assertEqual(lock.call("release", "flaky")["outcome"], "doubt")
        self.assertEqual(lock.call("release", "flaky")["called"], False)
        self.assertEqual(lock.result("release", "flaky"), "granted")

    def test_cancel(self):
        lock = self.adapter()
        number = lock.start("acquire", "waits")
        lock.wait_for_log("acquiring p:waits")
        lock.write(op="cancel", id=number, client=0)
        self.assertEqual(lock.read()["why"], "cancelled")
        lock.call("acquire", "stalls")
        number = lock.start("release", "stalls")
        lock.wait_for_log("releasing p:stalls")
        lock.write(op="cancel", id=number, client=0)
        self.assertTrue(lock.read()["cancelled"])
        self.assertEqual(lock.result("acquire", "a"), "granted")

    def test_lost_lock(self):
        lock = self.adapter({})
        lock.call("acquire", "a", 3)
        lock.start("wipe", "", 3, names=["a"])
        self.assertIn({"lost": KEY, "client": 3}, [lock.read(), lock.read()])
        reply = lock.call("release", "a", 3)
        self.assertEqual((reply["why"], reply.get("called")), ("not_owner", None))

    def test_callback_that_outlives_the_method_is_named(self):
        self.assertIn("withLock returned before", self.failure_of(self.adapter(), "unawaited"))
