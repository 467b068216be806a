"""Tests of what only the python helper offers."""

import ast
import json
import subprocess
import sys
import tempfile
import textwrap
import unittest
from pathlib import Path

from .adapter_process import LAUNCH, Process
from .cycle_cases import FAILED, GAVE_UP, GRANTED, MS, RELEASED, START, WHOLE_CYCLE, Plan, cycle
from .python_launcher_cases import Projects  # noqa: F401

HEADER = "import asyncio, contextlib, threading, lockmark\nclass Lock(lockmark.Adapter):\n"


class WithSource(unittest.TestCase):
    def adapter(self, body, run="Lock()", **options):
        """Start an adapter with this class body. Its first line is line 3 of the file."""
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        file = Path(folder.name, "my_lock.py")
        methods = textwrap.indent(textwrap.dedent(body).strip(), "    ")
        file.write_text(f"{HEADER}{methods}\nlockmark.run({run})\n")
        process = Process(file, "redis", options, clients=2)
        self.addCleanup(process.stop)
        return process

    def failure(self, lock, op="acquire"):
        lock.start(op, "a")
        return lock.read()["failed"]


class Errors(WithSource):
    def test_connect_shows_only_the_adapters_frames(self):
        for kind in ("def", "async def"):
            failed = self.adapter(f"{kind} connect(self, setup): raise OSError(setup.password)")
            lines = failed.ready["failed"].splitlines()
            self.assertEqual(lines[0], "OSError: ***")
            places = [line for line in lines if line.startswith("  File")]
            self.assertRegex("".join(places), r'^  File "[^"]*my_lock.py", line 3, in connect$')

    def test_mistakes_end_the_run(self):
        for body, message in (
            ("def acquire(self, call): return redsi", "NameError"),
            ("def acquire(self, call): return call.nmae", "AttributeError"),
            ("def acquire(self): pass", "takes 1 positional argument"),
            ("def acquire(self, call): call.token = 'x'; return 1", "must be an integer"),
            ("def hold(self, call): return 1", "must return a context manager"),
        ):
            with self.subTest(body):
                failed = self.failure(self.adapter(body))
                self.assertIn(message, failed)
                self.assertRegex(failed, r'my_lock.py", line 3, in (acquire|hold)')

    def test_missing_parts_are_named(self):
        self.assertIn("neither an acquire method", self.failure(self.adapter("pass")))
        self.assertIn("needs an instance", self.adapter("pass", run="Lock").ready["failed"])

    def test_errors_that_a_fault_could_cause_are_doubts_with_one_trace(self):
        lock = self.adapter("""
            def acquire(self, call):
                if call.key == "none": None.token
                if call.key == "library": contextlib.closing(1).__exit__()
                if call.key == "odd": b"" + 1
                return 1
        """)
        for key in ("none", "library", "a", "odd"):
            first, second = lock.call("acquire", key), lock.call("acquire", key)
            self.assertEqual(second["outcome"], "granted" if key == "a" else "doubt")
            self.assertEqual(("trace" in first, "trace" in second), (key != "a", False))
            self.assertNotIn("_client.py", first.get("trace", ""))
        lock.write(op="close")
        self.assertEqual(lock.child.stderr.read().count("Traceback"), 3)

    def test_a_wrapped_programming_error_comes_first(self):
        lock = self.adapter("""
            def acquire(self, call):
                if call.key == "group": raise ExceptionGroup("all", [OSError(), IndexError("i")])
                if call.key == "lookup": raise RuntimeError("not held") from KeyError("k")
                if call.key == "closed": raise ConnectionError("gone") from AttributeError("a")
                raise RuntimeError("failed") from AttributeError("a")
        """)
        self.assertEqual(
            [lock.call("acquire", key)["error"] for key in ("group", "lookup", "closed", "a")],
            ["IndexError: i (wrapped in ExceptionGroup)", "RuntimeError: not held",
             "ConnectionError: gone", "AttributeError: a (wrapped in RuntimeError)"],
        )

    def test_forgotten_await(self):
        for body in (
            "def acquire(self, call): return asyncio.sleep(0)",
            "async def acquire(self, call): return asyncio.sleep(0)",
            "async def acquire(self, call): return 1 if asyncio.sleep(0) else None",
            "async def acquire(self, call): got = asyncio.sleep(0); return bool(got)",
            "async def hold(self, call): yield asyncio.sleep(0)",
        ):
            with self.subTest(body):
                failed = self.failure(self.adapter(body))
                self.assertRegex(failed, r"(?s)'sleep'.*`await`.*my_lock.py\", line 3")

    def test_forgotten_await_in_cycles(self):
        lock = self.adapter("""
            async def release(self, task, call): asyncio.sleep(0)
            async def acquire(self, call): return asyncio.ensure_future(asyncio.sleep(0))
        """)
        Plan(lock, False, [])
        lock.write(op="cycles", id=9, cycles=[cycle(1, "a")])
        (failed,) = [m["failed"] for m in (lock.read(), lock.read()) if "failed" in m]
        self.assertRegex(failed, r"(?s)^release: .*never awaited.*line 3")

    def test_an_adapter_without_wipe_says_so(self):
        self.assertIs(self.adapter("pass").ready["wipes"], False)
        self.assertIs(self.adapter("def wipe(self, names): pass").ready["wipes"], True)

    def test_unread_options(self):
        for code, unread in (
            ("options['a'], options.get('b'), 'x' in options, len(options)", ["c"]),
            ("'c' in options", ["a", "b"]),
            ("(lambda **all: 0)(**options)", []),
            ("dict(options)", []),
        ):
            body = f"def connect(self, setup): options = setup.options; {code}"
            self.assertEqual(self.adapter(body, a="", b="", c="").ready["unread_options"], unread)


class Cycles(WithSource):
    def test_requests_and_cycles_share_the_owner_and_the_handles(self):
        owners = {"def": "threading.current_thread()", "async def": "asyncio.current_task()"}
        for kind, owner in owners.items():
            lock = self.adapter(f"""
                {kind} acquire(self, call):
                    call.token = id({owner}) + (call.handle or 0)
                    return 1
                def release(self, handle, call):
                    if call.key == "flaky": raise OSError
            """)
            token = lock.call("acquire", "before")["token"]
            plan = Plan(lock, False, [])
            plan.send(cycle(1, "a"), cycle(2, "a"), cycle(3, "flaky"), cycle(4, "flaky"))
            plan.wait_for(RELEASED, 4)
            self.assertEqual([e.value - token for e in plan.of(GRANTED)], [0, 0, 0, 1])
            self.assertEqual(lock.call("acquire", "after")["token"], token)

    def test_unavailable_server_is_retried_after_a_pause(self):
        lock = self.adapter("def acquire(self, call): raise lockmark.Refused('unavailable')")
        plan = Plan(lock, False, [])
        plan.send(cycle(1, "a", wait_ms=3_600_000))
        plan.wait_for(FAILED, 2)
        self.assertGreaterEqual(plan.of(FAILED)[1].at - plan.of(FAILED)[0].at, 10 * MS)

    def test_task_survives_a_cancellation_by_the_library(self):
        lock = self.adapter("""
            async def acquire(self, call):
                asyncio.current_task().cancel()
                return 1
            def release(self, handle, call): pass
        """)
        plan = Plan(lock, False, [])
        plan.send(cycle(1, "a", hold=MS), cycle(2, "a", hold=MS))
        plan.wait_for(RELEASED, 2)


class ThreadScopes(WithSource):
    DECORATOR = "@contextlib.contextmanager"
    DEF = "def"
    WAIT = "call.cancelled.wait(); return"

    def lock(self):
        return self.adapter(f"""
            not_held = KeyError
            def connect(self, setup): setup.features |= {{"reentrant", "cancel"}}
            {self.DECORATOR}
            {self.DEF} hold(self, call):
                if call.key == "taken": raise KeyError
                if call.key == "returns": return
                if call.key == "waits": print("waiting"); {self.WAIT}
                yield call.key != "false" and (call.handle or 0) + 1
                print("left", call.key)
                if call.key == "expires": raise KeyError
                if call.key == "flaky": raise OSError
            def renew(self, value, call):
                call.token = value
                return True
        """)

    def test_refusals(self):
        lock = self.lock()
        for key in ("taken", "returns", "false"):
            self.assertEqual(lock.result("acquire", key), "deadline")
        lock.wait_for_log("left false")
        lock.call("acquire", "expires")
        self.assertEqual(lock.result("release", "expires"), "not_owner")

    def test_blocks_nest_and_are_left_once(self):
        lock = self.lock()
        for _ in range(2):
            lock.call("acquire", "a")
        for depth in (2, 1):
            self.assertEqual(lock.call("renew", "a")["token"], depth)
            self.assertFalse(lock.call("release", "a")["confirmed"])
        self.assertFalse(lock.call("release", "a", old_handle=True)["called"])
        for _ in range(2):
            lock.call("acquire", "flaky")
        for _ in range(2):
            self.assertEqual(lock.call("release", "flaky")["outcome"], "doubt")
            self.assertFalse(lock.call("release", "flaky")["called"])

    def test_cancel(self):
        lock = self.lock()
        number = lock.start("acquire", "waits")
        lock.wait_for_log("waiting")
        lock.write(op="cancel", id=number, client=0)
        self.assertEqual(lock.read()["why"], "cancelled")

    def test_cycles(self):
        plan = Plan(self.lock(), False, [])
        plan.send(cycle(1, "taken"), cycle(2, "a", hold=MS), cycle(3, "expires"))
        plan.wait_for(RELEASED, 2)
        self.assertEqual(plan.kinds(), [START, FAILED, GAVE_UP, *WHOLE_CYCLE * 2])
        first, second = (event.value for event in plan.of(RELEASED))
        self.assertEqual((first, second["why"]), (0, "not_owner"))


class TaskScopes(ThreadScopes):
    DECORATOR = "@contextlib.asynccontextmanager"
    DEF = "async def"
    WAIT = "await asyncio.Event().wait()"


class Stub(unittest.TestCase):
    def test_stub_of_init_has_the_public_names_of_the_helper(self):
        stub = ast.parse((LAUNCH.parent / "starters/python/lockmark.pyi").read_text())
        declared = {
            node.name: sorted(getattr(part, "name", None) or part.target.id for part in node.body)
            for node in stub.body
            if isinstance(node, ast.ClassDef) and node.name != "Refused"
        }
        program = """if True:
            import json
            from lockmark import Adapter, Call, Setup
            objects = Adapter(), Call(*range(8)), Setup({"server": {}})
            public = lambda o: [n for n in dir(o) if n[0] != "_"]
            print(json.dumps({type(o).__name__: public(o) for o in objects}))
        """
        folder = LAUNCH.parent / "sdk/python"
        done = subprocess.run([sys.executable, "-c", program], cwd=folder, capture_output=True,
                              check=False)
        self.assertEqual(declared, json.loads(done.stderr))
