"""A command saves and cleans up whatever happens to its output, and fails if it cannot save."""
import json
import os
import pty
import resource
import signal
import subprocess
import sys
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1] / "support"))
from support import LOCKMARK, Case, Servers, main, wait_for

RUN = ("run", "small.yaml", "--on", "memory:")
SHORT = ("--duration", "200ms")
TABLE = ("table", "--on", "memory:", "--locks", "memory/lock", "--scenarios", "small.yaml",
         "--repeats", "1")
AUDIT = ("audit", "--on", "local:redis", "--lock", "redis/lua", "--case", "acquire.*")
GATE = ("gate", "small.yaml", "--on", "memory:", "--candidate", "hold=4ms", "--quick", "--block",
        "500ms", "--metrics", "commands_per_acquire")


def redirected(redirection):
    return ("sh", "-c", f'exec "$@" {redirection}', "sh")


class Quick(Case):
    def start_on(self, descriptor, *arguments):
        """Both output streams go to the descriptor, which this process then closes."""
        process = self.enterContext(subprocess.Popen(
            [LOCKMARK, *arguments], cwd=self.path, env=os.environ | {"XDG_RUNTIME_DIR": self.path},
            stdin=subprocess.DEVNULL, stdout=descriptor, stderr=descriptor))
        self.addCleanup(process.kill)
        os.close(descriptor)
        return process

    def wait_for_file(self, pattern):
        wait_for(lambda: any(self.path.glob(pattern)), pattern)
        return next(self.path.glob(pattern))

    def test_an_interrupt_that_also_ends_the_reader_saves_and_cleans_up(self):
        with Servers("redis") as redis:
            def keys():
                return subprocess.check_output(["redis-cli", "-p", str(redis.port), "keys", "*"])

            for connect in (os.pipe, pty.openpty):
                out = connect.__name__
                reader, writer = connect()
                process = self.start_on(writer, "run", "many_keys", "--on", redis.url, "--lock",
                                        "redis/setnx", "--hold", "500ms", "--rate", "20/s", "--set",
                                        "warmup=0s", "--duration", "10m", "--out", out)
                self.wait_for_file(f"{out}/*/run.json")
                wait_for(lambda: len(keys().split()) > 3, "held locks")
                os.close(reader)
                process.send_signal(signal.SIGINT)
                self.assertEqual(process.wait(120), 3, out)
                self.assertEqual(self.runs(out)[0]["run"]["status"], "interrupted")
                self.assertTrue(any(self.path.glob(f"{out}/*/report.html")))
                self.assertEqual(keys().strip(), b"")

    def test_every_command_ends_with_its_own_status_without_a_reader(self):
        run = ("run", "small.yaml", "--on", "local:redis", "--set", "participants=2", *SHORT)
        for command, saved in ((run, "*/run.json"),
                               ((*TABLE, *SHORT), "table_verdict.json"),
                               (GATE, "*/gate_verdict.json"), (AUDIT, "*/audit_verdict.json")):
            reader, writer = os.pipe()
            os.close(reader)
            name = command[0]
            process = self.start_on(writer, *command, "--out", name, "--junit", f"{name}.xml")
            self.assertIn(process.wait(120), (0, 3), name)
            [file] = (self.path / name).glob(saved)
            verdict = json.loads(file.read_text())
            self.assertEqual(verdict.get("conclusion", verdict)["exit_status"], process.returncode)
            self.assertNotIn("not finished", (self.path / f"{name}.xml").read_text())

    def test_a_closed_or_full_stream_does_not_disturb_a_run(self):
        for number, redirection in enumerate(("2>&-", ">&-", "<&- >&- 2>&-", "2>/dev/full")):
            done = self.call("run", "small.yaml", "--on", "local:redis", *SHORT, "--out", number,
                             launcher=redirected(redirection))
            self.assert_passed_or_noisy(done)
            self.assertTrue(self.runs(str(number))[0]["run"]["complete"], redirection)

    def test_an_agent_works_without_its_output(self):
        done = self.call("run", "small.yaml", "--on", "local:redis", *SHORT, "--agents", "1",
                         "--launch", f"'{LOCKMARK}' agent >&- 2>/dev/full")
        self.assert_passed_or_noisy(done)

    def test_a_full_standard_output_is_an_error_after_everything_is_saved(self):
        done = self.call(*RUN, *SHORT, "--junit", "junit.xml", launcher=redirected(">/dev/full"))
        self.assertEqual(done.returncode, 2, done.text)
        self.assertIn("cannot write to standard output: No space left", done.text)
        self.assertNotIn("id=live", next(self.path.glob("runs/*/report.html")).read_text())
        self.assertIn('name="tps"', (self.path / "junit.xml").read_text())

    def test_a_child_process_gets_the_default_signal_actions(self):
        self.call("run", "small.yaml", "--on", "local:redis", *SHORT, "--agents", "1", "--launch",
                  f"grep SigIgn /proc/self/status >ignored; exec '{LOCKMARK}' agent")
        ignored = int((self.path / "ignored").read_text().split()[1], 16)
        for number in (signal.SIGPIPE, signal.SIGXFSZ):
            self.assertFalse(ignored >> (number - 1) & 1, number)

    def test_a_disk_that_fills_during_what_if_is_an_error(self):
        process = self.start(*RUN, "--quiet", "--what-if", "--budget", "30s")
        self.wait_for_file("runs/*/what-if/*")
        resource.prlimit(process.pid, resource.RLIMIT_FSIZE, (100, 100))
        done = self.finish(process)
        self.assertEqual(done.returncode, 2, done.text)
        self.assertIn("cannot be written: File too large", done.stderr)

    def test_each_result_file_that_cannot_be_written_is_an_error(self):
        # A folder in the place of its temporary name keeps a file from being written.
        for number, (command, folder, name) in enumerate((
                (RUN, "2*", "report.html"),
                (TABLE, "table-*", "table_verdict.json"),
                (TABLE, "table-*", "table_runs.json"),
                (TABLE, ".", "table.csv"),
                (AUDIT, "*-audit", "audit_verdict.json"))):
            length = () if command is AUDIT else ("--duration", "10m")
            process = self.start(*command, *length, "--out", number)
            first = "audit_verdict.json" if command is AUDIT else "**/run.json"
            self.wait_for_file(f"{number}/{folder}/{first}")
            process.send_signal(signal.SIGSTOP)
            part = next(self.path.glob(f"{number}/{folder}")) / f"{name}.part"
            part.unlink(missing_ok=True)
            part.mkdir()
            (part / "occupied").touch()
            process.send_signal(signal.SIGINT)
            process.send_signal(signal.SIGCONT)
            done = self.finish(process)
            self.assertEqual(done.returncode, 2, f"{name}: {done.text}")
            self.assertRegex(done.text, "(cannot|could not) be (written|saved)")


if __name__ == "__main__":
    main()
