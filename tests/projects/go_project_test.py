#!/usr/bin/env python3
"""Follows docs/clients/go.md in a small Go module, and in its vendored and workspace variants."""

import os
import re
import shlex
import shutil

from project_case import HERE, ON_REDIS, ProjectCase, main

MANUAL = (HERE.parents[1] / "docs/clients/go.md").read_text()
ADAPTER, CALLBACK, CONTEXT = re.findall(r"(?ms)^```go\n(.*?)^```", MANUAL)
LOCKS = "internal/locks/locks.go"
CASES = ("exclusion.two-processes", "release.after-takeover", "timeout.kept")
UNLOCK = "	released, err := "
SLOW_UNLOCK = "	time.Sleep(5 * time.Millisecond)\n" + UNLOCK
OWNER_CHECK = "~= ARGV[1] then"

# A lock in the style of rueidislock, whose context ends the hold.
WITH_CONTEXT = """
func (l *Locker) WithContext(ctx context.Context, name string) (context.Context, func(), error) {
	lock, err := l.Lock(ctx, name)
	if errors.Is(err, ErrBusy) {
		err = ctx.Err()
	}
	if err != nil {
		return nil, nil, err
	}
	ctx, cancel := context.WithCancel(ctx)
	go func() {
		<-ctx.Done()
		lock.Unlock(context.Background())
	}()
	return ctx, cancel, nil
}
"""


def scoped(function):
    """The manual's adapter with this function instead of acquire and release."""
    start = ADAPTER[: ADAPTER.index("func acquire")]
    if "errors." not in function:
        start = start.replace('\t"errors"\n', "")
    run = "lockmark.Run(lockmark.Adapter{Connect: connect, With: with})"
    return f"{start}{function}\nfunc main() {{\n\t{run}\n}}\n"


class GoProject(ProjectCase):
    def setUp(self):
        self.copy_project("go_shop")
        self.environment = {**os.environ, "LOCKMARK_CACHE": str(self.root.parent / "cache")}

    def command(self, *words, status=0, env=None):
        return super().command(*words, status=status, env=env or self.environment)

    def files(self):
        return {file: file.read_bytes() for file in self.root.rglob("*") if file.is_file()}

    def init(self, *folder):
        before = self.files()
        output = self.lockmark("init", "go", *folder).stdout
        self.assertLessEqual(before.items(), self.files().items())
        return output

    def write(self, name, text):
        (self.root / name).parent.mkdir(parents=True, exist_ok=True)
        (self.root / name).write_text(text)

    def edit(self, name, old, new):
        text = (self.root / name).read_text()
        self.assertIn(old, text)
        self.write(name, text.replace(old, new))

    def assert_accepted(self, adapter):
        """The module has the packages that it had, and its tools have no complaint."""
        packages = self.command("go", "list", "./...").stdout.split()
        self.assertEqual(packages, ["example.com/shop", "example.com/shop/internal/locks"])
        for words in ("build ./...", "vet ./...", "test ./...", "mod tidy -diff"):
            self.command("go", *words.split())
        self.command("go", "vet", adapter)
        self.assertEqual(self.command("gofmt", "-l", adapter, "_lockmark").stdout, "")

    def fingerprint(self, adapter, *more):
        """Run the adapter, check that it got locks and changed no file, and identify its code."""
        before = self.files()
        result = self.run_job(adapter, *more, status=None)
        self.assertEqual(self.files(), before)
        self.assertGreater(result["counts"]["granted"], 0)
        self.assertTrue(result["verdict"]["held"])
        return result["client"]["fingerprint"]

    def audit(self, adapter, status, cases=CASES):
        chosen = [word for case in cases for word in ("--case", case)]
        result = self.result_of("audit", *ON_REDIS, "--client", adapter, *chosen, status=status)
        return {case["id"]: case["result"] for case in result["cases"]}

    def error_of(self, adapter):
        words = ("run", "one_client", *ON_REDIS, "--client", adapter, "--out", self.results)
        return self.lockmark(*words, status=2).stderr

    def assert_edit_takes_effect(self, adapter, name, line):
        before = self.fingerprint(adapter)
        self.edit(name, line, line + '\n\tprintln("edited")')
        self.assertNotEqual(self.fingerprint(adapter), before)
        self.assertTrue(any("edited" in f.read_text() for f in self.results.rglob("adapter.log")))

    def run_on_agents(self, adapter):
        # An agent in its own mount namespace gets a copy of the sources, as on another machine.
        wrapper = ["unshare", "--mount", *(["--map-root-user"] if os.geteuid() else [])]
        self.command(*wrapper, "true")
        agent = shlex.join([*wrapper, str(self.binary), "agent"])
        agents = ("--agents", "2", "--launch", f"{agent} & {agent}; wait")
        self.fingerprint(adapter, *agents, "--set", "load.instances=2")

    def test_generated_adapter_works_at_once(self):
        self.assertIn("--client my_lock.go", self.init())
        self.assert_accepted("my_lock.go")
        self.command("env", "GOOS=windows", "go", "list", "-deps", "my_lock.go")
        self.fingerprint("my_lock.go")
        self.assertIn("already exists", self.lockmark("init", "go", status=2).stderr)

    def test_run_gate_and_audit(self):
        self.init()
        self.write("my_lock.go", ADAPTER)
        self.assert_accepted("my_lock.go")
        self.fingerprint("my_lock.go")
        self.assertEqual(self.audit("my_lock.go", 0), dict.fromkeys(CASES, "PASS"))

        shutil.copytree(self.root, self.root.parent / "main")
        self.edit(LOCKS, UNLOCK, SLOW_UNLOCK)
        sides = ("--baseline", "client=../main/my_lock.go", "--candidate", "client=my_lock.go")
        gate = ("gate", "one_client", *ON_REDIS, *sides, "--quick", "--metrics", "throughput")
        self.assertEqual(self.result_of(*gate, status=1)["verdict"], "REGRESSION")

        self.edit(LOCKS, OWNER_CHECK, "== false then")
        self.assertEqual(self.audit("my_lock.go", 1, CASES[1:2]), {CASES[1]: "FAIL"})

    def test_callback(self):
        self.init()
        self.write("my_lock.go", scoped(CALLBACK))
        self.fingerprint("my_lock.go")
        self.assertEqual(self.audit("my_lock.go", 0), dict.fromkeys(CASES, "PASS"))
        self.edit(LOCKS, OWNER_CHECK, "== false then")
        self.assertEqual(self.audit("my_lock.go", 1, CASES[1:2]), {CASES[1]: "FAIL"})

    def test_context_that_ends_the_hold(self):
        self.init()
        self.write("my_lock.go", scoped(CONTEXT))
        self.write(LOCKS, (self.root / LOCKS).read_text() + WITH_CONTEXT)
        self.fingerprint("my_lock.go")
        self.assertEqual(self.audit("my_lock.go", 0), dict.fromkeys(CASES, "PASS"))

    def test_several_files_in_a_subfolder(self):
        self.init("_adapter")
        self.init("other tools/lock")
        self.assert_accepted("other tools/lock/my_lock.go")
        source = ADAPTER.replace("//go:build ignore\n\n", "")
        self.write("_adapter/my_lock.go", source.replace("lockmark.Run(", "start("))
        line = "func start(adapter lockmark.Adapter) {"
        header = 'package main\n\nimport lockmark "example.com/shop/_lockmark"\n\n'
        self.write("_adapter/start.go", f"{header}{line}\n\tlockmark.Run(adapter)\n}}\n")
        self.command("go", "vet", "./_adapter")
        self.assert_edit_takes_effect("_adapter/my_lock.go", "_adapter/start.go", line)
        self.run_on_agents("_adapter/my_lock.go")

    def test_vendored_module(self):
        self.command("go", "mod", "vendor")
        self.init()
        self.write("my_lock.go", ADAPTER)
        self.command("go", "vet", "my_lock.go")
        self.environment.update(GOPROXY="off", GOMODCACHE=str(self.root.parent / "empty"))
        client = "vendor/github.com/redis/go-redis/v9/redis.go"
        line = "func NewClient(opt *Options) *Client {"
        self.assert_edit_takes_effect("my_lock.go", client, line)
        self.run_on_agents("my_lock.go")

    def test_workspace(self):
        self.root = self.root.parent / "workspace"
        shutil.copytree(self.root.parent / "go_shop", self.root / "shop")
        line = "func Announce() {"
        for name, folder in (("used", "a library"), ("replaced", "fork")):
            self.write(f"{folder}/go.mod", f"module example.com/{name}\n\ngo 1.21\n")
            self.write(f"{folder}/{name}.go", f"package {name}\n\n{line}\n}}\n")
        self.edit("shop/go.mod", "go 1.21\n", "go 1.21\n\nrequire example.com/replaced v1.0.0\n")
        directives = 'use (\n\t./shop\n\t"./a library"\n)\nreplace example.com/replaced => ./fork\n'
        self.write("go.work", "go 1.21\n" + directives)
        self.assertIn("--client shop/my_lock.go", self.init())
        imports = '\t"example.com/used"\n\t"example.com/replaced"\n\t"errors"\n'
        calls = "func main() {\n\tused.Announce()\n\treplaced.Announce()"
        source = ADAPTER.replace('\t"errors"\n', imports).replace("func main() {", calls)
        self.write("shop/my_lock.go", source)
        self.assert_edit_takes_effect("shop/my_lock.go", "a library/used.go", line)
        self.write("shop/old.go", source.replace("example.com/shop/_lockmark", "lockmark"))
        self.fingerprint("shop/old.go")
        self.command("go", "vet", "./shop/...")
        self.command("go", "vet", "shop/my_lock.go")
        self.run_on_agents("shop/my_lock.go")

    def test_errors_have_a_file_and_a_line(self):
        self.init()
        line = ADAPTER[: ADAPTER.index("locker.Lock(")].count("\n") + 1
        self.write("my_lock.go", ADAPTER.replace("locker.Lock(", "locker.Lokc("))
        self.assertRegex(self.error_of("my_lock.go"), rf"my_lock\.go:{line}:\d+: locker\.Lokc ")

        line = ADAPTER[: ADAPTER.index("lock.(*locks.Lock)")].count("\n") + 1
        self.write("my_lock.go", ADAPTER.replace("return lock, err", "return &lock, err"))
        error = self.error_of("my_lock.go")
        frame = rf"main\.release\n.*my_lock\.go:{line}\n"
        self.assertRegex(error, rf"interface conversion.*\n\s*{frame}")
        self.assertNotIn("_lockmark", error)


if __name__ == "__main__":
    main()
