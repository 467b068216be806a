"""Tests tcp:// targets on real servers. Usage: any_server_test.py LOCKMARK CLASS"""

import json
import os
import shlex
import shutil
import socket
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1] / "support"))
import host_noise

HERE = Path(__file__).resolve().parent
ROOT = HERE.parent.parent
LOCKMARK = os.path.abspath(sys.argv.pop(1))
PASSWORD = "s3cr3t-word"


def free_ports(count):
    sockets = [socket.create_server(("127.0.0.1", 0)) for _ in range(count)]
    ports = [unused.getsockname()[1] for unused in sockets]
    for unused in sockets:
        unused.close()
    return ports


class WithServer(unittest.TestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.folder = Path(folder.name)

    def start(self, command, ready):
        server = subprocess.Popen(command, cwd=self.folder, stdout=subprocess.PIPE, text=True)
        self.addCleanup(server.communicate)
        self.addCleanup(server.kill)
        self.assertTrue(any(ready in line for line in server.stdout))

    def lockmark(self, *words):
        return subprocess.run([LOCKMARK, *words], cwd=self.folder, capture_output=True, text=True,
                              check=False, timeout=800)

    def audit(self, *cases, options=()):
        """Return the exit status, the report and its cases. It tries again after a stall."""
        words = [word for case in cases for word in ("--case", case)]
        words += [word for option in options for word in ("--set", f"options.{option}")]
        for _ in range(4):
            done = self.lockmark("audit", *self.lock, "--format", "json", *words)
            self.assertIn(done.returncode, (0, 1, 3), done.stderr)
            report = json.loads(done.stdout)
            if not any("stalled" in case["finding"] for case in report["cases"]):
                break
        return done.returncode, report, {case["id"]: case for case in report["cases"]}


class OnRedis(WithServer):
    def setUp(self):
        super().setUp()
        (self.port,) = free_ports(1)
        self.start(["redis-server", "--port", str(self.port), "--bind", "127.0.0.1",
                    "--requirepass", PASSWORD], "Ready to accept")
        (self.folder / "my dir@home").mkdir()
        shutil.copy(HERE / "any_server_lock.py", self.folder / "my dir@home")
        self.target = f"tcp://:{PASSWORD}@127.0.0.1:{self.port}"
        self.lock = ["--on", self.target, "--client", "my dir@home/any_server_lock.py"]

    def redis(self, *words):
        login = ["-p", str(self.port), "--no-auth-warning", "-a", PASSWORD]
        return subprocess.check_output(["redis-cli", *login, *words], text=True)

    def assert_password_is_not_saved(self):
        for path in self.folder.glob("runs/*/*.*"):
            self.assertNotIn(b"s3cr3t", path.read_bytes(), path)


class Runs(OnRedis):
    def run_job(self, *words):
        done = self.lockmark("run", "contended", *self.lock, "--duration", "500ms", "--format",
                             "json", "--set", "warmup=0s", "--set", "floor=0s", *words)
        return done.returncode, json.loads(done.stdout)

    def test_only_the_client_talks_to_the_server(self):
        status, result = self.run_job("--set", "options.variant=no_features")
        self.assertIsNone(host_noise.failure(status, self.folder))
        self.assertEqual((result["run"]["topology"], result["run"]["features"]), ("tcp", "none"))
        lines = self.redis("INFO", "commandstats").split()
        commands = {line.split(":")[0][8:] for line in lines if line.startswith("cmdstat_")}
        self.assertEqual(commands, {"auth", "ping", "set", "get", "eval", "del"})
        self.assertEqual(self.redis("DBSIZE").strip(), "0")
        self.assert_password_is_not_saved()

    def test_a_broken_lock_fails(self):
        self.assertEqual(self.run_job("--set", "options.variant=no_request")[0], 1)

    def test_commands_that_cannot_work_say_what_to_do(self):
        on = ["--on", self.target]
        for words, message in [
            (["run", "contended", *on], "--client FILE"),
            (["run", "contended", *on, "--lock", "redis/lua"], "redis/lua cannot run there"),
            (["audit", *on, "--client", "redis_py"], "exec/redis_py cannot run there"),
            (["table", *on], "--client FILE"),
            (["capacity", "contended", "--slo", "p99<20ms", *on], "--client FILE"),
            (["faults", "all", *on], "--client FILE"),
            (["doctor", self.target], "--client FILE"),
            (["clean", self.target], "keys that start with lockmark-"),
            (["run", "faults/server_killed", *self.lock], "local:"),
            (["run", "contended", *self.lock, "--set", "rtt=1ms", "--set",
              f"options.direct_port={self.port}"], "does not use the addresses"),
            (["run", "contended", "--on", "tcp://127.0.0.1"], "has no port"),
        ]:
            with self.subTest(words):
                done = self.lockmark(*words)
                self.assertEqual(done.returncode, 2)
                self.assertIn(message, done.stderr)
                self.assertNotIn(PASSWORD, done.stderr)

    def test_a_usual_port_still_names_the_backend_of_a_built_in_lock(self):
        self.assertIn("redis/lua", self.lockmark("list", "--on", "tcp://127.0.0.1:6379").stdout)


class Audits(OnRedis):
    def test_a_correct_lock_passes_and_the_report_says_what_was_not_checked(self):
        status, report, cases = self.audit(
            "exclusion.two-processes", "release.lost-reply.1", "release.error-reply.*"
        )
        self.assertEqual(status, 0, report["doubt"])
        self.assertEqual([case["result"] for case in cases.values()], ["PASS", "PASS", "SKIP"])
        self.assertIn("did not check error replies", " ".join(report["notes"]))
        self.assertRegex(json.dumps(cases["release.lost-reply.1"]), r"\d+ unparsed bytes for k\d+")
        self.assert_password_is_not_saved()

    def test_a_bug_at_the_third_request_is_found(self):
        status, _, cases = self.audit("release.pause.3", options=["variant=gets_then_deletes"])
        self.assertEqual(status, 1)
        self.assertIn("delete another client's lock", cases["release.pause.3"]["finding"])

    def test_a_grant_that_does_not_depend_on_the_server_is_named(self):
        for variant in ("no_request", "no_reply"):
            with self.subTest(variant):
                status, _, cases = self.audit(options=[f"variant={variant}"])
                self.assertEqual(status, 1)
                self.assertIn("is an await missing?", cases["exclusion.two-processes"]["finding"])

    def test_heartbeats_do_not_hide_a_bypass(self):
        status, report, _ = self.audit("exclusion.two*", options=[f"direct_port={self.port}"])
        self.assertEqual(status, 3)
        self.assertIn("does not use the addresses", report["doubt"])

    def test_an_exception_ends_the_audit(self):
        done = self.lockmark("audit", *self.lock, "--set", "options.variant=throws")
        self.assertEqual(done.returncode, 2)
        self.assertIn("first line\n", done.stderr)
        self.assertRegex(done.stderr, r'any_server_lock.py", line \d+')

    def test_the_exit_of_any_contending_process_is_a_finding(self):
        for process in ("contender0", "contender1"):
            with self.subTest(process):
                done = self.lockmark("audit", *self.lock, "--case", "exclusion.stress",
                                     "--set", "options.variant=exits", "--set",
                                     "options.last_acquire=2", "--set", f"options.only_in={process}")
                self.assertEqual(done.returncode, 1, done.stdout)
                self.assertIn("ends without any fault", done.stdout)
                self.assertIn("status 7", done.stdout)

    def test_an_exit_in_the_first_acquire_ends_the_audit(self):
        done = self.lockmark("audit", *self.lock, "--set", "options.variant=exits",
                             "--set", "options.last_acquire=1")
        self.assertEqual(done.returncode, 2, done.stdout)
        self.assertIn("status 7", done.stderr)

    def test_secrets_spoil_neither_the_title_nor_the_rerun_command(self):
        (self.folder / "the s3cr3t-word").write_text(PASSWORD)
        self.lock[1] = f"tcp://127.0.0.1:{self.port}?password-file=the s3cr3t-word"
        options = ["variant=no_request", "token=1", "secret=lock", "api_key=lease", "tokens=true"]
        _, report, _ = self.audit("exclusion.two-processes", options=options)
        self.assertEqual((report["name"], report["client"]), ("any_server_lock.py", "plain-lock 1.0"))
        self.assertIn("lease", report["features"])
        self.assertIn("'options.token=***'", report["rerun"])
        self.assertIn("'options.tokens=true'", report["rerun"])
        self.assertEqual(self.lockmark(*shlex.split(report["rerun"])[1:]).returncode, 1)


class SlowAudits(OnRedis):
    def test_a_lock_without_features_is_not_blamed_for_a_dead_holder(self):
        status, report, cases = self.audit(options=["variant=no_features"])
        self.assertEqual(status, 0, report["doubt"] or report["findings"])
        self.assertEqual(cases["holder.killed"]["result"], "SKIP")
        self.assertEqual(cases["acquire.kill.1"]["result"], "LIMIT")
        self.assertIn("may block its key for ever", " ".join(report["notes"]))

    def test_an_adapter_that_exits_without_a_fault_fails(self):
        done = self.lockmark("audit", *self.lock, "--set", "options.variant=exits", "--case", "ex*")
        self.assertEqual(done.returncode, 1, done.stdout)
        self.assertIn("status 7", done.stdout)


class OnConsul(WithServer):
    def setUp(self):
        super().setUp()
        consul = subprocess.check_output([ROOT / "deploy/consul"], text=True).strip()
        http, serf, server = free_ports(3)
        settings = {
            "ports": {"http": http, "serf_lan": serf, "server": server, "serf_wan": -1, "dns": -1,
                      "grpc": -1},
            "session_ttl_min": "1s",
            "limits": {"http_max_conns_per_client": 5000},
            "disable_update_check": True,
        }
        (self.folder / "consul.json").write_text(json.dumps(settings))
        self.start([consul, "agent", "-dev", "-bind=127.0.0.1", "-client=127.0.0.1",
                    "-log-level=info", "-config-file=consul.json"], "Synced node info")
        self.lock = ["--on", f"tcp://127.0.0.1:{http}",
                     "--client", str(ROOT / "clients/examples/consul/consul_lock.go")]

    def test_the_table_tells_the_correct_lock_from_the_broken_one(self):
        table = ["table", *self.lock, "--repeat", "1", "--format", "json"]
        correct = self.lockmark(*table, "--out", "correct")
        host_noise.assert_passed_or_noisy(correct, self.folder)
        broken = self.lockmark(*table, "--out", "broken", "--set", "options.session=shared")
        self.assertEqual(broken.returncode, 1, broken.stderr)

    def test_the_audit_passes_the_correct_lock(self):
        # With several waiters, the library's 5 s pause after a lost race makes results vary.
        status, report, cases = self.audit(
            "exclusion.*", "holder.killed", "holder.paused", "acquire.lost-*", "release.*"
        )
        self.assertEqual(status, 0, report["doubt"] or report["findings"])
        self.assertEqual(cases["acquire.lost-reply.3"]["result"], "PASS")

    def test_the_audit_fails_the_broken_lock(self):
        status, _, cases = self.audit("exclusion.*-process*", options=["session=shared"])
        self.assertEqual(status, 1)
        self.assertEqual(cases["exclusion.one-process"]["result"], "FAIL")
        self.assertEqual(cases["exclusion.two-processes"]["result"], "PASS")


if __name__ == "__main__":
    unittest.main()
