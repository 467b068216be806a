"""--resume trusts a folder only if this user made it on this machine."""
import json
import os
import pty
import shutil
import socket
import subprocess
import sys
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1] / "support"))
from support import JOB, LOCKMARK, Case, Servers, main, with_query

TABLE = ("table", "--on", "memory:", "--locks", "memory/lock", "--scenarios", "small.yaml",
         "--repeats", "1", "--duration", "300ms")
SHORT = ("small.yaml", "--on", "memory:", "--lock", "memory/lock")
CONSENT = "add --yes if you trust this folder"


class ResumeCase(Case):
    def call(self, *arguments, user="me", env=None):
        home = self.path / user
        home.mkdir(exist_ok=True)
        return super().call(*arguments, env={"HOME": str(home), "XDG_STATE_HOME": ""} | (env or {}))

    def make(self, *command, user="them"):
        """Makes the folder `results`, and returns its index."""
        done = self.call(*(command or TABLE), "--out", "results", user=user)
        self.assert_passed_or_noisy(done)
        [index] = (self.path / "results").glob("*/*_runs.json")
        return index

    @staticmethod
    def edit(index, **fields):
        index.write_text(json.dumps(json.loads(index.read_text()) | fields))

    def add_options(self, index, *options):
        self.edit(index, options=[*json.loads(index.read_text())["options"], *options])

    def resume(self, *options, **settings):
        return self.call("table", "--resume", "results", *options, **settings)

    def expect_resumed(self, done):
        self.assert_passed_or_noisy(done)

    def check_links(self, command, *options):
        """Replaces each result file with a link, and resumes the command."""
        shutil.rmtree(self.path / "results", ignore_errors=True)
        self.call(command, *options, "--out", "results", user="them")
        [index] = (self.path / "results").glob("*/*_runs.json")
        self.edit(index, exit_status=None)
        victim = self.path / "victim"
        victim.write_text("precious")
        for file in list(index.parent.iterdir()):
            if file.is_file() and file != index:
                file.unlink()
                file.symlink_to(victim)
        done = self.call(command, "--resume", "results")
        self.assertNotEqual(done.returncode, 2, done.text)
        self.assertEqual(victim.read_text(), "precious")
        self.assertEqual([f.name for f in index.parent.iterdir() if f.is_symlink()], [])


class Quick(ResumeCase):
    def test_outputs_outside_the_folder_are_written_only_for_their_owner(self):
        self.make(*TABLE, "--junit", "junit.xml")
        shutil.move(self.path / "results", self.path / "original")
        shutil.copytree(self.path / "original", self.path / "results")
        junit = self.path / "junit.xml"
        junit.write_text("precious")
        self.expect_resumed(self.call("table", "--resume", "original", user="them"))
        self.assertIn("<testsuite", junit.read_text())
        junit.write_text("precious")
        done = self.resume()
        self.expect_resumed(done)
        self.assertIn("skipping the saved --junit junit.xml", done.text)
        self.assertEqual(junit.read_text(), "precious")

    def test_a_link_does_not_lead_an_output_out_of_the_folder(self):
        index = self.make()
        (self.path / "results" / "up").symlink_to(self.path)
        self.add_options(index, "--junit=results/up/junit.xml")
        self.expect_resumed(self.resume())
        self.assertFalse((self.path / "junit.xml").exists())

    def test_no_result_file_is_written_through_a_link(self):
        self.check_links(*TABLE)
        self.check_links("gate", *SHORT, "--quick", "--candidate", "hold=100ms")

    def test_a_linked_run_and_a_pipe_are_refused(self):
        index = self.make()
        run = index.parent / json.loads(index.read_text())["runs"][0]["run"]
        run.rename(self.path / "elsewhere")
        run.symlink_to(self.path / "elsewhere")
        self.assertIn("is a symbolic link", self.resume().text)
        os.mkfifo(index.parent / "pipe")
        self.assertIn("is not a regular file", self.resume().text)

    def test_saved_commands_and_secrets_need_consent(self):
        index = self.make()
        original = index.read_text()
        listener = self.enterContext(socket.create_server(("127.0.0.1", 0)))
        host = f"127.0.0.1:{listener.getsockname()[1]}"
        secret_url = f"redis://{host}?password-env=TOKEN"
        rows_url = f"mysql://app@{host}/db?password-env=TOKEN"
        (self.path / "writes.yaml").write_text(
            JOB + f"resource: {{write: locked, target: '{rows_url}'}}")
        (self.path / "evil.yaml").write_text(JOB + "faults: [{do: run, at: 0s, command: touch ran}]")
        (self.path / "targets.yaml").write_text(f"a: {secret_url}\n")
        (self.path / "lock.py").write_text("open('ran', 'w')\n")
        env = {"TOKEN": "hunter2", "PGPASSWORD": "hunter2", "LOCKMARK_PASSWORD_COMMAND": "touch ran"}
        for option, shown in (
                ("--launch=touch ran", "run touch ran"),
                ("--client=lock.py", "run the adapter lock.py"),
                ("--on=exec:touch ran", "run touch ran"),
                ("--set=options.command=touch ran", "run touch ran"),
                ("--sweep=options.command=true,touch ran", "run touch ran"),
                ("--scenarios=evil.yaml", "run touch ran"),
                ("--on=local:redis?loadmodule=evil.so", "loadmodule=evil.so"),
                ("--listen=127.0.0.1:0", "agents that join at 127.0.0.1:0"),
                (f"--on={secret_url}", secret_url),
                (f"--set=options.server={secret_url}", secret_url),
                (f"--set=resource.target={rows_url}", rows_url),
                (f"--sweep=resource.target=local:mysql,{rows_url}", rows_url),
                ("--scenarios=writes.yaml", rows_url),
                ("--trace=lock.py", "read the trace lock.py"),
                ("--targets=targets.yaml", secret_url),
                (f"--on=redis://user@{host}", "the output of your password command"),
                (f"--on=postgres://{host}/db", "your PGPASSWORD"),
                (f"--on=jdbc:postgresql://{host}/db", host)):
            with self.subTest(option):
                index.write_text(original)
                self.edit(index, options=[option])
                done = self.resume(env=env)
                self.assertEqual(done.returncode, 2, done.text)
                self.assertIn(shown, done.text)
                self.assertIn(CONSENT, done.text)
                self.assertNotIn("hunter2", done.text)
        self.edit(index, options=["--quick"])
        shutil.copy(self.path / "evil.yaml", self.path / "peak")
        self.assertIn(CONSENT, self.resume().text)
        self.assertFalse((self.path / "ran").exists())
        listener.setblocking(False)
        self.assertRaises(BlockingIOError, listener.accept)

    def test_consent_is_given_each_time_by_yes_or_at_the_terminal(self):
        with Servers("redis-tls") as servers:
            login, _, address = servers.url.partition("@")
            (self.path / "password").write_text(login.rpartition(":")[2])
            url = with_query(f"{login.rpartition(':')[0]}@{address}", "password-file=password")
            self.make("table", "--on", url, "--locks", "redis/lua", *TABLE[5:])
            self.expect_resumed(self.resume("--repeats", "2", "--yes"))
            self.assertEqual(len(self.runs("results")), 2)
            self.assertIn(CONSENT, self.resume().text)
            for answer, is_refused in ((b"\n", True), (b"y\n", False)):
                keyboard, terminal = pty.openpty()
                os.write(keyboard, answer)
                done = subprocess.run([LOCKMARK, "table", "--resume", "results"], cwd=self.path,
                                      stdin=terminal, capture_output=True, text=True, check=False)
                os.close(keyboard)
                os.close(terminal)
                self.assertEqual(done.returncode == 2, is_refused, done.stderr)

    def test_an_edited_folder_is_no_longer_trusted(self):
        index = self.make(user="me")
        self.add_options(index, "--launch=touch ran")
        self.assertIn(CONSENT, self.resume().text)

    def test_a_targets_file_in_a_shared_folder_is_checked(self):
        (targets := self.path / "results" / "targets.yaml").parent.mkdir()
        targets.write_text("a: 'memory:'\n")
        self.make("table", "--targets", targets, *TABLE[3:], user="me")
        targets.write_text("a: 'memory:'\nb: redis://127.0.0.1:1?password-env=TOKEN\n")
        self.assertNotIn(CONSENT, self.resume().text)
        targets.chmod(0o666)
        self.assertIn(CONSENT, self.resume().text)

    def test_an_unsigned_folder_is_trusted_only_where_its_runs_were_made(self):
        index = self.make(*TABLE, "--junit", "junit.xml", user="me")
        saved = json.loads(index.read_text())
        del saved["signature"]
        index.write_text(json.dumps(saved))
        self.assertIn("skipping", self.resume().text)
        saved["schema_version"] = "1.0"
        index.write_text(json.dumps(saved))
        index.chmod(0o666)
        self.assertIn("skipping", self.resume().text)
        index.write_text(json.dumps(saved))
        shutil.copytree(index.parent, self.path / "older")
        self.assertNotIn("skipping", self.resume().text)
        run = saved["runs"][0]["run"]
        saved["runs"][0]["run"] = "2020" + run[4:]
        (self.path / "older" / run).rename(self.path / "older" / saved["runs"][0]["run"])
        (self.path / "older" / index.name).write_text(json.dumps(saved))
        self.assertIn("skipping", self.call("table", "--resume", "older").text)

    def test_typed_paths_are_relative_to_the_current_directory(self):
        with Servers("postgres-tls") as servers:
            login, _, address = servers.url.partition("@")
            account, _, password = login.rpartition(":")
            self.call("table", "--on", f"{account}@{address}", "--locks", "postgres/advisory",
                      *TABLE[5:], "--out", "results", "--password-command", f"echo {password}")
            (self.path / "token.sh").write_text("echo wrong\n")
            self.path /= "other"
            self.path.mkdir()
            (self.path / "me").symlink_to("../me")
            (self.path / "token.sh").write_text(f"echo {password}\n")
            self.expect_resumed(self.call("table", "--resume", "../results", "--repeats", "2",
                                          "--password-command", "sh ./token.sh"))
            self.assertEqual(len(self.runs("../results")), 2)


class Extended(ResumeCase):
    def test_no_result_file_is_written_through_a_link(self):
        self.check_links("capacity", *SHORT, "--slo", "p50<500ms", "--budget", "20s")
        self.check_links("faults", "stale_release", "--on", "local:redis", "--lock", "redis/lua")


if __name__ == "__main__":
    main()
