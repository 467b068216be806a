"""Jobs and traces mean what they say, and --explain refuses what a run refuses."""
import gzip
import re
import subprocess
import sys
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1] / "support"))
from support import JOB, ROOT, Case, Servers, main, wait_for


def monitor_log(calls):
    """Each call is (milliseconds, the client's command, the commands of its script...)."""
    lines = []
    for ms, *commands in sorted(calls, key=lambda call: call[0]):
        for n, command in enumerate(commands):
            source = "lua" if n else "127.0.0.1:40000"
            words = " ".join(f'"{word}"' for word in command.split())
            lines.append(f"{1_800_000_000 + ms / 1000:.6f} [0 {source}] {words}\n")
    return "".join(lines)


def hash_locks(count):
    for n in range(count):
        key, me = f"order:{n % 3}", f"node:{n % 7}"
        yield (10 * n, f"EVALSHA a1 1 {key} 30000 {me}", f"exists {key}", f"hincrby {key} {me} 1",
               f"pexpire {key} 30000")
        yield (10 * n + 5, f"EVALSHA b2 1 {key} 30000 {me}", f"hexists {key} {me}",
               f"hincrby {key} {me} -1", f"del {key}")


def markers(count):
    return [(100 * n + 6, f"SET seen:{n} 1 NX EX 60") for n in range(count)]


class Quick(Case):
    def explain(self, *arguments, status=0):
        done = self.call("run", *arguments, "--explain")
        self.assertEqual(done.returncode, status, done.text)
        return done.text

    def write(self, name, text):
        (self.path / name).write_text(text, newline="")
        return name

    def test_one_hot_key_is_one_key_also_in_the_saved_job(self):
        typed = "hotspot(1000, 1, 0.9)"
        for setting in (("--keys", typed),
                        ("--set", "operations.a.weight=1", "--set", f"operations.a.keys={typed}")):
            saved = self.call("job", "show", "small.yaml", *setting).stdout
            self.assertIn("hotspot(1000, 1, 90%)", self.explain(self.write("saved.yaml", saved)))
        own = self.write("own.yaml", JOB.replace("uniform(2)", typed))
        self.assertIn("hotspot(1000, 1, 90%)", self.explain(own))

    def test_the_saved_job_of_each_release_keeps_all_keys_hot(self):
        jobs = list((ROOT / "tests/compatibility/releases").glob("*/run/*/job.yaml"))
        self.assertTrue(jobs)
        for job in jobs:
            text = re.sub(r"(?m)^keys: .*", "keys: hotspot(1000, 1, 0.9)", job.read_text())
            self.assertIn("hotspot(1000, 100%, 0.9)", self.explain(self.write("old.yaml", text)))

    def test_an_error_about_operations_is_the_only_one(self):
        many = "".join(f"  op{n}: {{weight: 1, hold: 1ms}}\n" for n in range(20))
        for operations, error in ((many, "the job has 20 operations, but the limit is 16"),
                                  ("  a: {weight: 0, hold: 1ms, wait: 2s}\n", "must be above 0")):
            text = self.explain(self.write("j.yaml", f"{JOB}operations:\n{operations}"), status=2)
            self.assertIn(error, text)
            self.assertNotIn("unknown operation", text)

    def test_a_title_ends_at_any_line_ending(self):
        for start, ending in (("", "\r"), ("", "\r\n"), ("\ufeff", "\n"), ("---\n", "\n")):
            text = f"{start}# My own\n# checkout\n{JOB}".replace("\n", ending)
            done = self.call("run", self.write("j.yaml", text), "--explain")
            self.assertEqual(done.stdout.splitlines()[0], "j: My own checkout")

    def test_the_named_limit_of_open_files_is_enough(self):
        with Servers("redis") as redis:
            for extra in ((), ("--set", "rtt=1ms")):
                run = ("run", "small.yaml", "--on", redis.url, "--clients", "200", *extra)
                refused = self.call(*run, launcher=("prlimit", "--nofile=210"))
                limit = re.search(r"ulimit -n (\d+)", refused.text)
                self.assertTrue(limit, refused.text)
                self.assert_passed_or_noisy(
                    self.call(*run, launcher=("prlimit", f"--nofile={limit[1]}")))

    def test_explain_refuses_what_the_run_refuses(self):
        for arguments in (
                "--on local:redis --set options.script=my.lua",
                "--lock redis/lua --set options.nothing=1",
                "--on memory: --lock redis/lua",
                "--on memory: --set rtt=1ms",
                "--on memory: --require p99",
                "--on memory: --history --set read_share=0.5",
                "--on memory: --set faults.1.do=kill --set faults.1.who=holder --set faults.1.at=1s",
                "--on memory: --junit no/such/folder/junit.xml",
                "--on local:redis --hosts 127.0.0.1 --launch true",
                "--on local:redis --lock redis/lua --set reentrancy=2",
                "--on local:nothing"):
            with self.subTest(arguments):
                run = self.call("run", "small.yaml", *arguments.split())
                self.assertEqual(run.returncode, 2, run.text)
                self.assertNotIn("unexpected arguments", run.text)
                self.assertIn(self.explain("small.yaml", *arguments.split(), status=2), run.text)

    def test_without_a_target_explain_accepts_a_job_that_fits_any(self):
        self.assertIn("my.lua", self.explain("small.yaml", "--set", "options.script=my.lua", status=2))
        self.explain("small.yaml", "--set", "options.script=loaded")
        for job in re.findall(r"(?m)^\S+", self.call("job", "list").stdout):
            if job != "replay":
                with self.subTest(job):
                    self.explain(job)
        self.assertEqual([file.name for file in self.path.iterdir()], ["small.yaml"])

    def test_a_trace_of_lines_without_requests_is_refused(self):
        for start, line in (("time,key\n0,a\n", "\n"), ('{"time": 0, "key": "a"}\n', " \n"),
                            (monitor_log(markers(1)), "\n")):
            text = start + line * 10_500_000
            (self.path / "t.gz").write_bytes(gzip.compress(text.encode(), 1))
            self.assertIn("found no request in the next 10,000,000 lines",
                          self.explain("--trace", "t.gz", status=2))

    def test_unrelated_commands_do_not_stand_in_for_the_locks_of_scripts(self):
        text = self.explain("--trace", self.write("log", monitor_log([*hash_locks(400), *markers(3)])))
        self.assertRegex(text, "400 requests .* 3 distinct keys .* median 5 ms")

    def test_an_ambiguous_log_is_refused(self):
        permits = [(10 * n, "EVALSHA c3 1 permits 1", "get permits", "decrby permits 1")
                   for n in range(40)]
        for calls in ([*permits, *markers(3)], [*hash_locks(2), *markers(40)]):
            text = self.explain("--trace", self.write("log", monitor_log(calls)), status=2)
            self.assertRegex(text, "ambiguous which commands are the locks.* but 40 other")

    def test_the_log_of_a_real_server_has_each_hold_of_a_lock(self):
        for lock, settings in (("redisson", "reentrancy=2"), ("redisson_fair", "reentrancy=2"),
                               ("redisson_write", "read_share=0.5"), ("lua", "renew=true"),
                               ("lua_reentrant", "reentrancy=2")):
            with self.subTest(lock), Servers("redis") as redis:
                grants = self.record(redis, "--lock", f"redis/{lock}", "--set", settings)
                text = self.explain("--trace", "log")
                self.assertRegex(text, f"rows {grants} requests .* 2 distinct keys")
                self.assertNotIn("without a release", text)

    def record(self, redis, *arguments):
        """Writes the MONITOR output of a burst to `log`, and returns the size of the burst."""
        log, cli = self.path / "log", ("redis-cli", "-p", str(redis.port))
        with log.open("w") as file, subprocess.Popen([*cli, "monitor"], stdout=file) as monitor:
            try:
                wait_for(log.read_text, "MONITOR")
                self.assert_passed_or_noisy(self.call(
                    "run", "small.yaml", "--on", redis.url, "--set", "load.burst=40",
                    "--wait", "60s", "--set", "probe=false", *arguments))
                subprocess.run([*cli, "echo", "the end"], capture_output=True, check=True)
                wait_for(lambda: "the end" in log.read_text(), "the end of the log")
            finally:
                monitor.terminate()
        return 40


if __name__ == "__main__":
    main()
