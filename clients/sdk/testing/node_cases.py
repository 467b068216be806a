"""Tests of what only the node helper offers."""

import json
import os
import subprocess
import tempfile
import time
import unittest
from pathlib import Path
from unittest import mock

from .adapter_process import KEY, LAUNCH, Process
from .cycle_cases import FAILED, GRANTED, MS, RELEASED, RELEASING, Plan, cycle

PRELUDE = """const lockmark = require("lockmark");
const { setTimeout: sleep } = require("node:timers/promises");
"""
FIRST_LINE = PRELUDE.count("\n") + 1


class NodeCase(unittest.TestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory(suffix=" (node)")
        self.addCleanup(folder.cleanup)
        self.folder = Path(folder.name)

    def write(self, name, text):
        file = self.folder / name
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_text(text if isinstance(text, str) else json.dumps(text))
        return file

    def start(self, file, options=None, **hello):
        process = Process(file, "redis", options or {}, **hello)
        self.addCleanup(process.stop)
        return process

    def adapter(self, methods, code="", options=None, **hello):
        text = f"{PRELUDE}lockmark.run({{ {methods} }});\n{code}"
        return self.start(self.write("lock.js", text), options, **hello)

    def failure_of(self, lock, op="acquire"):
        lock.start(op, "a")
        replies = [lock.read(), lock.read()]
        return next(reply["failed"] for reply in replies if "failed" in reply)

    def launch(self, name, *options):
        command = [LAUNCH, *options, self.folder / name]
        return subprocess.run(command, input="", capture_output=True, text=True, check=False)


class Cycles(NodeCase):
    def test_token_beyond_53_bits(self):
        token = 2**63 + 1
        lock = self.adapter(f"acquire: (call) => call.token = {token}n, release() {{}}")
        self.assertEqual(lock.call("acquire", "a")["token"], token)
        plan = Plan(lock, False, [])
        plan.send(cycle(1, "b"))
        plan.wait_for(RELEASED)
        self.assertEqual(plan.of(GRANTED)[0].value, token)

    def test_lock_without_io_lets_requests_in(self):
        spin = "for (const end = performance.now() + 5; performance.now() < end; );"
        lock = self.adapter(f"acquire() {{ {spin} return 1; }}, release() {{}}", clients=1)
        plan = Plan(lock, False, [])
        plan.send(*(cycle(number, "a") for number in range(50_000)))
        plan.send(discard=True)
        self.assertLess(len(plan.of(GRANTED)), 25_000)

    def test_reply_that_fills_the_pipe_is_whole(self):
        last = "if (call.key === 'last') console.error('done')"
        lock = self.adapter(f"acquire: () => 1, release(_, call) {{ {last} }}", clients=1)
        plan = Plan(lock, False, [])
        plan.send(*(cycle(number, "a") for number in range(50_000)), cycle(50_000, "last"))
        lock.wait_for_log("done")
        plan.send()
        self.assertEqual(len(plan.of(RELEASING)), 50_001)

    def test_timers_are_finer_than_a_millisecond(self):
        plan = Plan(self.adapter("acquire: () => 1, release() {}", clients=1), False, [])
        plan.send(*(cycle(number, "a", hold=MS // 4) for number in range(200)))
        plan.wait_for(RELEASED, 200)
        holds = [end.at - start.at for start, end in zip(plan.of(GRANTED), plan.of(RELEASING))]
        self.assertTrue(MS // 4 <= min(holds) < MS // 2, min(holds))


class Errors(NodeCase):
    def test_connect_shows_only_the_adapters_frames(self):
        failed = self.adapter("connect() { throw new Error('no'); }").ready["failed"]
        self.assertRegex(failed, rf"^Error: no\n +at .*lock\.js:{FIRST_LINE}:\d+\)$")

    def test_missing_method(self):
        self.assertIn("no release function", self.adapter("acquire() {}").ready["failed"])

    def test_mistakes_in_the_adapter_are_fatal(self):
        for code, message in (("nme", "ReferenceError"), ("call.nme.length", "TypeError")):
            with self.subTest(code):
                failed = self.failure_of(self.adapter(f"acquire: (call) => {code}, release() {{}}"))
                self.assertRegex(failed, rf"(?s){message}.*lock\.js:{FIRST_LINE}:")

    def test_errors_that_a_fault_can_cause_are_doubts(self):
        self.write("library.js", "exports.fail = () => undefined.x;")
        lock = self.adapter(
            """acquire(call) {
              if (call.key === "null") return null.x;
              if (call.key === "library") return require("./library.js").fail();
              return call.key === "a" || call.reply.x;
            }, release() {}"""
        )
        outcomes = [lock.call("acquire", key)["outcome"] for key in ("null", "library", "a", "b")]
        self.assertEqual(outcomes, ["doubt", "doubt", "granted", "doubt"])

    def test_an_error_starts_with_the_type_at_fault(self):
        lock = self.adapter(
            """acquire(call) {
              if (call.key === "a") return true;
              if (call.key === "own") throw new (class LeaseError extends RangeError {})("down");
              if (call.key === "plain") throw new (class StateError extends Error {})("bad");
              if (call.key === "group") throw new AggregateError([1, new RangeError("r")], "all");
              const fetched = new TypeError("fetch failed", { cause: new Error("reset") });
              const cause = call.key === "fetch" ? fetched : new TypeError("t");
              throw new Error("failed", { cause });
            }, release() {}"""
        )
        lock.call("acquire", "a")
        self.assertEqual(
            [lock.call("acquire", key)["error"] for key in ("own", "group", "fetch", "wrapped", "plain")],
            ["LeaseError: down", "RangeError: r (wrapped in AggregateError)", "Error: failed",
             "TypeError: t (wrapped in Error)", "StateError: bad"],
        )

    def test_trace_is_sent_once_and_redacted(self):
        lock = self.adapter(
            """connect(setup) { this.secret = setup.password; },
            acquire() { throw new Error("no", { cause: new Error(this.secret) }); }, release() {}"""
        )
        plan = Plan(lock, False, [])
        plan.send(*(cycle(number, "a") for number in range(500)))
        plan.wait_for(FAILED, 500)
        traces = [event.value["trace"] for event in plan.of(FAILED) if "trace" in event.value]
        self.assertEqual(len(traces), 1)
        self.assertIn("Caused by: Error: ***", traces[0])

    def test_unread_options(self):
        for code, unread in (("setup.options.a", ["b"]), ("structuredClone(setup.options)", [])):
            methods = f"connect: (setup) => {code}, acquire() {{}}, release() {{}}"
            ready = self.adapter(methods, options={"a": "1", "b": "2"}).ready
            self.assertEqual(ready["unread_options"], unread)

    def test_load_errors_have_a_line_and_no_noise(self):
        for name, code in (
            ("a.js", "let a = (;"),
            ("b.mjs", "let a = (;"),
            ("c.js", "require('absent');"),
            ("d.mjs", "import 'absent';"),
            ("e.mjs", "absent();"),
            ("f.ts", "let a: number = (;"),
            ("g.cts", "await 1; export {};"),
            ("h.mts", "absent();"),
            ("i.ts", "import './absent';"),
        ):
            with self.subTest(name):
                self.write(name, f"\n\n{code}\n")
                done = self.launch(name)
                self.assertNotEqual(done.returncode, 0)
                self.assertIn(f"{name}:3", done.stderr)
                self.assertNotRegex(done.stderr, "node:internal|Node.js v|launcher")


class MissingAwait(NodeCase):
    LIBRARY = """
      class Mutex {
        async tryAcquire() { await sleep(1); return true; }
        async acquire() { await sleep(1); }
        async renewForEver() { await sleep(1e6); }
        async withLock(task) { await task(); }
        async tryInMemory() { return true; }
        forward() { return this.tryAcquire(); }
        trySync() {
          this.renewForEver();
          this.released = new Promise((resolve) => setTimeout(resolve, 1, true));
          return true;
        }
      }
      const mutex = new Mutex(), client = require("client");"""

    def adapter_with(self, body):
        package = """exports.set = () => new Promise((resolve) => setTimeout(resolve, 1, "OK"));
          exports.trySync = () => Boolean(new Promise((resolve) => setTimeout(resolve, 1)));"""
        self.write("node_modules/client/index.js", package)
        return self.adapter(f"async acquire(call) {{ {body} }}, release() {{}}", self.LIBRARY)

    def test_is_named(self):
        for body in (
            "if (mutex.tryAcquire()) return mutex;",
            "if (!new Mutex(call.name).tryAcquire(String(1))) return null; return 1;",
            "return mutex.tryAcquire() ? mutex : null;",
            "const ok = mutex.tryAcquire(); return ok && mutex;",
            "mutex.acquire(); return mutex;",
            "return mutex.forward() && mutex;",
            "if (client.set(call.name)) return 1;",
        ):
            with self.subTest(body):
                failed = self.failure_of(self.adapter_with(body))
                self.assertRegex(failed, rf"missing await\n.*lock\.js:{FIRST_LINE}: ")

    def test_is_named_in_planned_cycles(self):
        lock = self.adapter_with("if (mutex.tryAcquire()) return mutex;")
        Plan(lock, False, ())
        lock.write(op="cycles", id=99, cycles=[cycle(n, "a", hold=1000) for n in range(3)])
        while "failed" not in (message := lock.read()):
            pass
        self.assertIn("missing await", message["failed"])

    def test_correct_adapters_raise_no_alarm(self):
        for body in (
            "return (await mutex.tryAcquire()) && mutex;",
            "if (await mutex.tryInMemory()) { mutex.renewForEver(); return mutex; }",
            "if (mutex.trySync()) return mutex;",
            "if (client.trySync()) return mutex;",
            "client.set('metrics'); return 1;",
            "let end; mutex.withLock(() => new Promise((r) => end = r)); return { end };",
        ):
            with self.subTest(body):
                lock = self.adapter_with(body)
                self.assertEqual(lock.result("acquire", "a"), "granted")
                time.sleep(0.02)  # an alarm would follow the library's timer
                self.assertEqual(lock.result("release", "a"), "granted")


class ScopedLocks(NodeCase):
    LIBRARY = """
      const owners = new (require("node:async_hooks").AsyncLocalStorage)();
      const held = new Map();
      async function using(key, task) {
        await sleep(1);
        if (owners.getStore() === key) return task();
        if (held.has(key)) return false;
        const controller = new AbortController();
        held.set(key, controller);
        await owners.run(key, task, controller.signal);
        held.delete(key);
        if (key === "p:flaky") throw new Error("broken");
        const wasKept = !controller.signal.aborted;
        controller.abort();
        return wasKept;
      }"""

    def scoped(self, body="return using(call.name, hold);"):
        methods = f"""connect: (setup) => setup.features.add("reentrant").add("cancel"),
          async withLock(call, hold) {{ {body} }},
          renew: (signal) => !signal.aborted,
          wipe: ([name]) => held.get(name).abort()"""
        return self.adapter(methods, self.LIBRARY)

    def test_requests_and_nesting(self):
        lock = self.scoped()
        self.assertEqual(lock.result("acquire", "a"), "granted")
        self.assertEqual(lock.result("renew", "a"), "granted")
        self.assertEqual(lock.result("acquire", "a"), "granted")
        self.assertFalse(lock.call("release", "a")["confirmed"])
        self.assertEqual(lock.result("acquire", "a", 1), "deadline")
        self.assertNotIn("confirmed", lock.call("release", "a"))
        self.assertEqual(lock.result("acquire", "a", 1), "granted")
        self.assertFalse(lock.call("release", "a", old_handle=True)["called"])

    def test_cycles(self):
        plan = Plan(self.scoped(), False, [])
        plan.send(cycle(1, "a", hold=MS), cycle(2, "flaky"), cycle(3, "a"))
        plan.wait_for(RELEASED, 3)
        first, flaky, last = (event.value for event in plan.of(RELEASED))
        self.assertEqual((first, flaky["outcome"], last), (0, "doubt", 0))

    def test_aborted_signal_reports_a_loss(self):
        lock = self.scoped()
        lock.call("acquire", "a")
        lock.start("wipe", "", names=["a"])
        self.assertIn({"lost": KEY, "client": 0}, [lock.read(), lock.read()])
        self.assertEqual(lock.result("release", "a"), "not_owner")

    def test_failed_release_is_not_repeated(self):
        lock = self.scoped()
        lock.call("acquire", "flaky")
        self.assertEqual(lock.call("release", "flaky")["outcome"], "doubt")
        self.assertFalse(lock.call("release", "flaky")["called"])

    def test_scope_that_ends_by_itself_is_a_loss(self):
        lock = self.scoped("await Promise.race([hold(), sleep(20)]);")
        self.assertEqual(lock.result("acquire", "a"), "granted")
        self.assertEqual(lock.read(), {"lost": KEY, "client": 0})
        self.assertEqual(lock.result("release", "a"), "not_owner")

    def test_cancel(self):
        lock = self.scoped("console.error('waiting'); await sleep(1e6, 0, call);")
        number = lock.start("acquire", "a")
        lock.wait_for_log("waiting")
        lock.write(op="cancel", id=number, client=0)
        self.assertEqual(lock.read()["why"], "cancelled")

    def test_missing_await(self):
        for body in ("using(call.name, hold);", "await using(call.name, () => { hold(); });"):
            with self.subTest(body):
                self.assertIn("missing await", self.failure_of(self.scoped(body)))


class TypeScript(NodeCase):
    def write_project(self, module_type):
        self.write("package.json", {"type": module_type, "imports": {"#name": "./src/name.js"}})
        options = dict(experimentalDecorators=True, emitDecoratorMetadata=True, target="es2020")
        self.write("tsconfig.json", {"compilerOptions": {**options, "paths": {"@/*": ["./src/*"]}}})
        self.write("node_modules/lockmark/index.js", "throw new Error('an old copy');")
        self.write("node_modules/plain/index.js", "exports.word = 'package';")
        self.write("src/name.ts", "export const enum Name { Shop = 'shop' }")
        self.write("src/index.ts", "export { Service, Shape } from './service';")
        self.write(
            "src/service.ts",
            """console.log("noise");
            export interface Shape { size: number }
            (Reflect as any).metadata = (key: string, value: any) => (target: any) => {
              target[key] = value;
            };
            const injectable = (_: unknown) => {};
            @injectable export class Service {
              constructor(readonly since?: Date) {}
              static fail(): never { throw new Error("broken"); }
            }""",
        )

    def test_every_module_type(self):
        code = """import { Service, Shape } from "@/index";
          import { run } from "lockmark";
          import { word } from "plain";
          import { Name } from "#name";
          run<Shape>({
            connect(setup) {
              setup.label = [(Service as any)["design:paramtypes"][0].name, word, Name.Shop].join();
            },
            acquire: () => Service.fail(),
            release() {},
          });"""
        for module_type, extension in (
            ("module", "ts"), ("module", "cts"), ("commonjs", "ts"), ("commonjs", "mts"),
        ):
            with self.subTest(module_type=module_type, extension=extension):
                self.write_project(module_type)
                lock = self.start(self.write(f"bench/lock.{extension}", code))
                self.assertEqual(lock.ready.get("label"), "Date,package,shop", lock.ready)
                trace = lock.call("acquire", "a")["trace"]
                self.assertRegex(trace, rf"(?s)service\.ts:9:.*lock\.{extension}:9:")

    def test_node_that_ignores_a_loader_hook_is_refused(self):
        self.write("package.json", {"dependencies": {"local": "file:local"}})
        self.write("local/package.json", {"name": "local"})
        self.write("lock.ts", "console.log('started');")
        self.assertEqual(self.launch("lock.ts").stdout, "started\n")
        for hook, owner, key in (
            ("_resolveFilename", "", "_resolveFilename"),
            ("_nodeModulePaths", "", "_nodeModulePaths"),
            ("_extensions", "._extensions", ".js"),
        ):
            code = f"""const owner = require("node:module"){owner}, usual = owner["{key}"];
              for (const key of ["{key}", ".ts"]) {{
                Object.defineProperty(owner, key, {{ get: () => usual, set() {{}} }});
              }}"""
            options = f'--require "{self.write("ignore.cjs", code)}"'
            with self.subTest(hook), mock.patch.dict(os.environ, NODE_OPTIONS=options):
                done = self.launch("lock.ts")
                self.assertEqual((done.returncode, done.stdout), (2, ""))
                self.assertRegex(done.stderr, f"lacks or ignores .*{hook}")

    def test_edit_takes_effect_and_is_described(self):
        self.write_project("commonjs")
        self.write("lock.ts", "import { Name } from '#name'; console.log(Name.Shop);")
        self.assertEqual(self.launch("lock.ts").stdout, "shop\n")
        self.write("src/name.ts", "export const enum Name { Shop = 'cart' }")
        self.assertEqual(self.launch("lock.ts").stdout, "cart\n")
        self.assertIn("src/name.ts\n", self.launch("lock.ts", "--describe").stdout)
