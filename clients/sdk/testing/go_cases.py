"""Tests of what only the Go helper offers."""

import subprocess
import tempfile
import unittest
from pathlib import Path

from .adapter_process import KEY, LAUNCH, Process
from .cycle_cases import (
    FAILED,
    GAVE_UP,
    GRANTED,
    HOUR,
    MS,
    RELEASED,
    RELEASING,
    START,
    WHOLE_CYCLE,
    Plan,
    cycle,
)

SCOPED_LOCK = Path(__file__).resolve().parent / "go_scoped/scoped_lock.go"


class GoCase(unittest.TestCase):
    def adapter(self, file=SCOPED_LOCK, **options):
        process = Process(file, "redis", options, clients=2)
        self.addCleanup(process.stop)
        return process


class Scopes(GoCase):
    def test_keys_are_held_until_their_release_in_any_order(self):
        lock = self.adapter()
        for name in ("limited", "b"):
            lock.write(op="acquire", id=0, name=name, client=0, wait_ms=60_000)
            self.assertEqual(lock.read()["token"], 1)
        self.assertEqual(lock.result("acquire", "limited", 1), "deadline")
        for name in ("limited", "b"):
            reply = lock.call("release", name)
            self.assertEqual((reply["outcome"], reply["confirmed"]), ("granted", False))
        self.assertEqual(lock.result("acquire", "b", 1), "granted")

    def test_wait_limit_does_not_end_the_hold(self):
        plan = Plan(self.adapter(), False, [])
        plan.send(cycle(1, "limited", hold=600 * MS, wait_ms=500))
        plan.wait_for(RELEASED)
        self.assertEqual(plan.of(RELEASED)[0].value, 0)

    def test_no_hold_is_no_grant(self):
        self.assertEqual(self.adapter().result("acquire", "taken"), "deadline")

    def test_lock_that_arrives_after_the_wait_limit_is_no_grant(self):
        self.assertEqual(self.adapter().result("acquire", "late"), "deadline")

    def test_cancel(self):
        lock = self.adapter()
        granted = lock.call("acquire", "a")["id"]
        lock.write(op="cancel", id=granted, client=0)
        lock.wait_for_log("entering p:a")
        waiting = lock.start("acquire", "a", 1)
        lock.wait_for_log("entering p:a")
        lock.write(op="cancel", id=waiting, client=1)
        self.assertEqual(lock.read()["why"], "cancelled")
        self.assertEqual(lock.result("release", "a"), "granted")

    def test_cancelled_release(self):
        lock = self.adapter()
        lock.call("acquire", "stalls")
        number = lock.start("release", "stalls")
        lock.wait_for_log("leaving p:stalls")
        lock.write(op="cancel", id=number, client=0)
        reply = lock.read()
        self.assertEqual((reply["outcome"], reply["cancelled"]), ("doubt", True))

    def test_failed_release_stays_in_doubt(self):
        lock = self.adapter()
        lock.call("acquire", "flaky")
        first, second = (lock.call("release", "flaky") for _ in range(2))
        self.assertEqual((first["error"], second["outcome"]), ("broken", "doubt"))

    def test_ended_scope_is_no_old_handle(self):
        lock = self.adapter()
        lock.call("acquire", "expired")
        self.assertEqual(lock.result("release", "expired"), "not_owner")
        self.assertFalse(lock.call("release", "expired", old_handle=True)["called"])

    def test_ended_context_is_a_loss(self):
        lock = self.adapter()
        lock.call("acquire", "a", 1)
        lock.start("wipe", "", names=["a"])
        self.assertIn({"lost": KEY, "client": 1}, [lock.read(), lock.read()])
        self.assertEqual(lock.result("release", "a", 1), "not_owner")

    def test_nested_scope_gets_the_context_of_the_outer_one(self):
        lock = self.adapter(reentrant="yes")
        self.assertEqual([lock.call("acquire", "a")["token"] for _ in range(2)], [1, 2])
        results = [lock.result("release", "a") for _ in range(3)]
        self.assertEqual(results, ["granted", "granted", "not_owner"])

    def test_renew_gets_the_handle_of_the_scope(self):
        lock = self.adapter()
        lock.call("acquire", "a")
        self.assertEqual([lock.call("renew", "a")["token"] for _ in range(2)], [7, 8])
        self.assertEqual(lock.result("release", "a"), "granted")

    def test_cycles(self):
        plan = Plan(self.adapter(), False, [])
        plan.send(*(cycle(0, name, hold=2 * MS) for name in ("a", "taken", "flaky", "expired")))
        plan.wait_for(RELEASED, 3)
        self.assertEqual(plan.kinds(), [*WHOLE_CYCLE, START, FAILED, GAVE_UP, *WHOLE_CYCLE * 2])
        self.assertGreaterEqual(plan.of(RELEASING)[0].at - plan.of(GRANTED)[0].at, 2 * MS)
        fine, flaky, expired = (event.value for event in plan.of(RELEASED))
        self.assertEqual((fine, flaky["error"], expired["why"]), (0, "broken", "not_owner"))

    def test_request_during_a_plan(self):
        plan = Plan(self.adapter(), False, [])
        plan.send(cycle(1, "a", start=HOUR))
        self.assertEqual(plan.process.result("acquire", "b"), "granted")

    def test_timeout_that_would_end_the_hold_is_named(self):
        lock = self.adapter()
        lock.write(op="acquire", id=1, name="timeout", client=0, wait_ms=60_000, lease_ms=700)
        self.assertIn("use scope.LimitWait(ctx)", lock.read()["failed"])

    def test_hold_after_the_return_is_named(self):
        lock = self.adapter()
        lock.call("acquire", "background")
        lock.start("wipe", "", names=["background"])
        self.assertIn("after With had returned", lock.read()["failed"])


class Errors(GoCase):
    def test_panic_in_connect_has_a_trace_without_the_password(self):
        message = self.adapter(panic="yes").ready["failed"]
        frame = r"\nmain\.\w+\n\t.*scoped_lock\.go:\d+"
        self.assertRegex(message, rf'^connect: panic: rejected "\*\*\*"({frame}){{2}}$')

    def test_bug_in_the_adapter_ends_the_run(self):
        lock = self.adapter()
        lock.start("acquire", "bug")
        expected = r"^acquire: .*nil pointer.*\nmain\.with\n\t.*scoped_lock\.go:\d+$"
        self.assertRegex(lock.read()["failed"], expected)

    def test_bug_is_a_doubt_once_the_operation_has_worked(self):
        lock = self.adapter()
        lock.call("acquire", "a")
        self.assertEqual(lock.call("acquire", "bug")["outcome"], "doubt")

    def test_panic_in_a_library_is_a_doubt_with_one_trace(self):
        lock = self.adapter()
        first, second = (lock.call("acquire", "library") for _ in range(2))
        self.assertRegex(first["trace"], r"(?s)strings\.Repeat.*scoped_lock\.go:\d+$")
        self.assertEqual((second["outcome"], second.get("trace")), ("doubt", None))
        lock.child.stdin.close()
        self.assertEqual(lock.child.stderr.read().count("negative Repeat count"), 1)


class Files(GoCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory(suffix=" go")
        self.addCleanup(folder.cleanup)
        self.folder = Path(folder.name)

    def write(self, name, code, header=""):
        (self.folder / name).write_text(f"{header}package main\n{code}\n")
        return self.folder / name

    def launch(self, name):
        words = [LAUNCH, name]
        return subprocess.run(words, cwd=self.folder, capture_output=True, text=True, check=False)

    def test_missing_function_is_named(self):
        code = 'import "lockmark"\nfunc main() { lockmark.Run(lockmark.Adapter{}) }'
        self.assertIn("has no Acquire", self.adapter(self.write("a.go", code)).ready["failed"])

    def test_recovered_runtime_error_comes_first(self):
        code = """import ("context"; "lockmark")
            type hidden struct{ cause error }
            func (h hidden) Error() string { return "failed" }
            func (h hidden) Unwrap() error { return h.cause }
            func acquire(context.Context, *lockmark.Call) (_ lockmark.Handle, err error) {
                defer func() { err = hidden{recover().(error)} }()
                var counts map[int]int
                counts[0]++
                return
            }
            func release(context.Context, lockmark.Handle, *lockmark.Call) (bool, error) {
                return true, nil
            }
            func main() {
                connect := func(*lockmark.Setup) error { return nil }
                lockmark.Run(lockmark.Adapter{Connect: connect, Acquire: acquire, Release: release})
            }"""
        self.assertEqual(
            self.adapter(self.write("a.go", code)).call("acquire", "a")["error"],
            "panic: assignment to entry in nil map (recovered as: failed)",
        )

    def test_compile_error_is_all_that_is_printed(self):
        self.write("a.go", "func main() { typo() }")
        done = self.launch("a.go")
        self.assertEqual((done.returncode, done.stderr), (2, "a.go:2:15: undefined: typo\n"))

    def test_package_is_built_without_other_programs_and_platforms(self):
        self.write("a.go", "func main() { print(system) }")
        self.write("b_linux.go", 'const system = "linux"')
        self.write("b_windows.go", 'const system = "windows"')
        self.write("generate.go", "func main() { print(1) }", "//go:build ignore\n\n")
        self.assertEqual([self.launch(n).stderr for n in ("a.go", "generate.go")], ["linux", "1"])
