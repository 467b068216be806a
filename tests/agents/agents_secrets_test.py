"""Agents get only the secrets that a run needs, and keep them off the disk."""
import contextlib
import os
import re
import signal
import subprocess
import sys
from pathlib import Path
from urllib.parse import parse_qs, urlsplit

sys.path.append(str(Path(__file__).resolve().parents[1] / "support"))
from support import JOB, ROOT, Case, Servers, main, wait_for, with_query

# The fault tells the test that the load is running.
ENDLESS_JOB = JOB.replace("{duration: 1s}", "{duration: 10m}") + """\
faults:
  - {do: run, command: touch running, at: 10ms}
"""
ADAPTER = """\
import lockmark


class Lock(lockmark.Adapter):
    def connect(self, setup):
        assert setup.options["config"].endswith("client.yaml")
        assert open(setup.options["config"]).read() == "password: in-" + "the-config"

    def acquire(self, call):
        return call.key

    def release(self, handle, call):
        return True


lockmark.run(Lock())
"""
# Both write the path of their settings to the file `loaded`.
ADAPTER_WITH_SETTINGS = """\
import os

import lockmark
import settings


class Lock(lockmark.Adapter):
    def connect(self, setup):
        if "LOADED" in os.environ:
            with open(os.environ["LOADED"], "w") as loaded:
                loaded.write(settings.__file__)

    def acquire(self, call):
        return call.key

    def release(self, handle, call):
        return True


lockmark.run(Lock())
"""
JAVA_ADAPTER = """\
import java.nio.file.*;
import lockmark.*;

public class Lock extends Adapter<String> {
  public void connect(Setup setup) throws Exception {
    String settings = Shop.class.getResource("/application.properties").getPath();
    String loaded = System.getenv("LOADED");
    if (loaded != null) Files.writeString(Path.of(loaded), settings);
  }

  public String acquire(Call call) { return call.name; }

  public Boolean release(String handle, Call call) { return true; }

  public static void main(String[] args) { new Lock().run(); }
}
"""
POM = """\
<project><modelVersion>4.0.0</modelVersion>
<groupId>com.example</groupId><artifactId>shop</artifactId><version>1.0</version>
<properties><maven.compiler.source>17</maven.compiler.source>
<maven.compiler.target>17</maven.compiler.target></properties></project>
"""


def text_of(files):
    texts = []
    for file in files:
        with contextlib.suppress(OSError):
            texts.append(file.read_text(errors="replace"))
    return "\n".join(texts)


class AgentCase(Case):
    @classmethod
    def setUpClass(cls):
        cls.postgres = cls.enterClassContext(Servers("postgres-tls"))
        cls.password = urlsplit(cls.postgres.url).password
        cls.url = cls.postgres.url.replace(f":{cls.password}@", "@")

    def setUp(self):
        super().setUp()
        self.disk = self.path / "disk"  # the results, and everything that the agent writes
        self.disk.mkdir()

    def start_load(self, *options, launcher=()):
        """Returns the coordinator and its agent once the load is running."""
        (self.path / "endless.yaml").write_text(ENDLESS_JOB)
        folders = {"TMPDIR": str(self.disk), "LOCKMARK_CACHE": str(self.disk / "cache")}
        coordinator = self.start("run", "endless.yaml", "--agents", "1", "--invitation", "current",
                                 "--out", self.disk / "runs", "--set", "keys=own", *options,
                                 "--set", "give_up_after=60s",
                                 env=folders | {"LOCKMARK_CACHE": str(self.path / ".cache")})
        address = next(filter(None, (re.search(r"--join (\S+)", s) for s in coordinator.stderr)))[1]
        agent = self.start("agent", "--join", address, "--invitation", "current",
                           "--keep", self.disk / "parts", env=folders, launcher=launcher)
        wait_for(lambda: (self.path / "running").exists() or coordinator.poll() is not None, "load")
        if coordinator.poll() is not None:
            self.fail(self.finish(coordinator).text)
        return coordinator, agent

    @staticmethod
    def files_in_memory(agent):
        found = []
        for link in Path(f"/proc/{agent.pid}/fd").iterdir():
            with contextlib.suppress(OSError):
                if os.readlink(link).startswith("/memfd:") and link.stat().st_size < 10_000:
                    found.append(link)
        return text_of(found)

    def kill_and_check_disk(self, coordinator, agent, *secrets):
        """The disk is read while the agent's folder still exists, and again afterward."""
        def stored():
            return text_of(f for f in self.disk.rglob("*") if f.is_file() and not f.is_symlink())

        before = stored()
        for process in (agent, coordinator):
            process.send_signal(signal.SIGKILL)
            process.wait()
        wait_for(lambda: not list(self.disk.glob("lockmark-agent-*")), "the folder's removal")
        token = (self.path / "current").read_text().split(".")[1]
        for secret in (*secrets, token):
            self.assertFalse(secret in before + stored(), secret)

    def check_sent_project(self, adapter, secret):
        """In its own mount namespace, the agent gets a copy as on another machine."""
        running = self.start_load("--on", self.postgres.url, "--client", adapter,
                                  "--set", "probe=false",
                                  launcher=["env", f"LOADED={self.path / 'loaded'}", "unshare",
                                            "--map-root-user", "--mount"])
        copy = Path((self.path / "loaded").read_text())
        self.assertIn(secret, copy.read_text())
        self.kill_and_check_disk(*running, secret)
        wait_for(lambda: not copy.exists(), "the removal of the copy")


class Quick(AgentCase):
    def write_passfile(self):
        port = self.postgres.port
        host = urlsplit(self.url).hostname
        (self.path / "pgpass").touch(0o600)
        (self.path / "pgpass").write_text(
            f"# unrelated-comment\nelsewhere:*:*:*:unrelated-host\n*:1:*:*:unrelated-port\n"
            f"*:*:sales:*:unrelated-database\n*:*:*:admin:unrelated-user\n"
            f"{host}:{port}:lock\\mark:*:{self.password}\r\n*:*:*:*:unrelated-fallback\n")
        return with_query(self.url, "passfile=pgpass")

    def test_a_password_and_a_client_key(self):
        authority = Path(parse_qs(urlsplit(self.url).query)["ca"][0])
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt",
                        "ec_paramgen_curve:P-256", "-subj", "/CN=lockmark", "-nodes", "-keyout",
                        "key", "-out", "cert", "-CA", authority, "-CAkey",
                        next(authority.parent.glob("ca*key*"))],
                       cwd=self.path, check=True, capture_output=True)
        (self.path / "secret").write_text(self.password)
        running = self.start_load("--on", with_query(self.url, "cert=cert&key=key"),
                                  "--password-command", "cat secret")
        self.kill_and_check_disk(*running, self.password, "PRIVATE KEY")

    def test_only_the_matching_entry_of_a_passfile_is_sent(self):
        coordinator, agent = self.start_load("--on", self.write_passfile())
        self.assertIn(self.password, self.files_in_memory(agent))
        self.assertNotIn("unrelated", self.files_in_memory(agent))
        (self.path / "pgpass").write_text("*:*:*:*:rotated\n")
        wait_for(lambda: "rotated" in self.files_in_memory(agent), "the new password")
        self.kill_and_check_disk(coordinator, agent, self.password, "rotated", "unrelated")

    def test_a_passfile_entry_matches_through_a_relay(self):
        (self.path / "small.yaml").write_text(JOB.replace("{duration: 1s}", "{samples: 20}"))
        done = self.call("run", "small.yaml", "--on", self.write_passfile(),
                         launcher=[ROOT / "tests/agents/isolated_agents", "1"])
        self.assert_passed_or_noisy(done)

    def test_the_configuration_of_an_external_client(self):
        (self.path / "adapter.py").write_text(ADAPTER)
        (self.path / "client.yaml").write_text("password: in-the-config")
        (self.path / "secret").write_text(self.password)
        running = self.start_load("--on", with_query(self.url, "password-file=secret"), "--client",
                                  "adapter.py", "--set", "options.config=client.yaml",
                                  "--set", "probe=false")
        self.kill_and_check_disk(*running, self.password, "in-the-config")

    def test_the_files_of_an_adapter(self):
        (self.path / "settings.py").write_text("PASSWORD = 'in-the-settings'")
        (self.path / "adapter.py").write_text(ADAPTER_WITH_SETTINGS)
        self.check_sent_project("adapter.py", "in-the-settings")


class Extended(AgentCase):
    def test_the_resources_of_a_maven_project(self):
        (resources := self.path / "app" / "src/main/resources").mkdir(parents=True)
        (resources / "application.properties").write_text("password=in-the-properties")
        (self.path / "app" / "src/main/java").mkdir()
        (self.path / "app" / "src/main/java/Shop.java").write_text("public class Shop {}")
        (self.path / "app" / "pom.xml").write_text(POM)
        (self.path / "app" / "Lock.java").write_text(JAVA_ADAPTER)
        self.check_sent_project("app/Lock.java", "in-the-properties")


if __name__ == "__main__":
    main()
