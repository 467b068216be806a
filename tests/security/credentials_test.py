"""Passwords and certificates that rotate, the password command, and encrypted keys."""
import json
import os
import subprocess
import sys
from pathlib import Path
from urllib.parse import parse_qs, urlsplit

sys.path.append(str(Path(__file__).resolve().parents[1] / "support"))
from support import JOB, ROOT, Balancer, Case, Servers, main, wait_for, with_hosts, with_query

TOPOLOGIES = ("redis-tls", "etcd-tls", "mysql-tls", "postgres-tls")
# The fault tells the test that the load is running, and lasts until the test has done its part.
ROTATION_JOB = JOB.replace("uniform(2)", "own").replace("{duration: 1s}", "{duration: 4s}") + """\
faults:
  - {do: run, command: sh meet.sh, at: 200ms}
"""
MEET = "touch running; while [ ! -e rotated ]; do sleep 0.02; done\n"


def run_tool(*words, **options):
    subprocess.run([*map(str, words)], check=True, capture_output=True, **options)


def write_atomically(path, text):
    path.with_suffix(".new").write_text(text)
    path.with_suffix(".new").replace(path)


class Account:
    """The user of a local TLS topology."""

    def __init__(self, servers):
        self.servers = servers
        parts = urlsplit(servers.url)
        self.scheme, self.password = parts.scheme, parts.password
        self.ca = Path(parse_qs(parts.query)["ca"][0])
        self.url = servers.url.replace(f":{self.password}@", "@")

    def redis(self, *words, options=()):
        run_tool("redis-cli", "-e", "-p", self.servers.port, "--tls", "--cacert", self.ca, *options,
                 "--user", "lockmark", "--pass", self.password, *words)

    def change_password(self, new):
        port = self.servers.port
        if self.scheme == "rediss":
            self.redis("ACL", "SETUSER", "lockmark", "resetpass", ">" + new)
        elif self.scheme == "mysql":
            run_tool("mariadb", "--no-defaults", "-h127.0.0.1", f"-P{port}", f"--ssl-ca={self.ca}",
                     "-ulockmark", f"-p{self.password}", "-e", f"SET PASSWORD = PASSWORD('{new}')")
        else:
            run_tool("psql", f"postgres://lockmark:{self.password}@127.0.0.1:{port}/lockmark",
                     "-c", f"ALTER ROLE lockmark PASSWORD '{new}'")
        self.password = new


class EtcdAccount:
    """Only root may change a password, and nobody can log in as the root of etcd-tls."""

    def __init__(self, servers):
        self.servers, self.password = servers, "initial-password"
        self.url = f"etcd://root@127.0.0.1:{servers.port}"
        self.etcdctl("user", "add", "root:" + self.password)
        self.etcdctl("auth", "enable")

    def etcdctl(self, *words, **options):
        run_tool("etcdctl", f"--endpoints=127.0.0.1:{self.servers.port}", "--command-timeout=60s",
                 *words, **options)

    def change_password(self, new):
        self.etcdctl("--user=root:" + self.password, "user", "passwd", "root", "--interactive=false",
                     input=new.encode() + b"\n")
        self.password = new


class Quick(Case):
    @classmethod
    def setUpClass(cls):
        cls.accounts = {name: Account(cls.enterClassContext(Servers(name))) for name in TOPOLOGIES}

    def start_rotation(self, account, query, *options, **how):
        """Returns the process and the balancer that it connects through, once the load runs."""
        (self.path / "rotation.yaml").write_text(ROTATION_JOB)
        (self.path / "meet.sh").write_text(MEET)
        for name in ("running", "rotated"):
            (self.path / name).unlink(missing_ok=True)
        write_atomically(self.path / "secret", account.password)
        front = self.enterContext(Balancer(account.servers.port))
        url = with_hosts(account.url, front.address)
        process = self.start("run", "rotation.yaml", "--on", with_query(url, query) if query else url,
                             "--out", f"runs/{front.port}", *options, **how)
        wait_for(lambda: (self.path / "running").exists() or process.poll() is not None, "the load")
        return process, front

    def end_rotation(self, process, front):
        front.reset()
        (self.path / "rotated").touch()
        return self.finish(process)

    def rotate_password(self, account, query, *options, **how):
        process, front = self.start_rotation(account, query, *options, **how)
        old, new = account.password, "pw" + os.urandom(8).hex()
        write_atomically(self.path / "secret", new)
        account.change_password(new)
        done = self.end_rotation(process, front)
        self.check_secrets(done, old, new)
        return done

    def check_secrets(self, done, *secrets):
        saved = b"".join(f.read_bytes() for f in self.path.glob("runs/**/*") if f.is_file())
        for secret in secrets:
            self.assertNotIn(secret, done.text + saved.decode(errors="replace"))

    def check_survived(self, done):
        # The reset can strand a lock until after the load, which leaves the run undecided.
        if "before the end of the run and did not resume" in done.text:
            self.assertEqual(done.returncode, 3, done.text)
        else:
            self.assert_passed_or_noisy(done)
        self.assertNotRegex(done.text, "INCOMPLETE|lockmark clean")

    def test_a_password_file_is_read_at_each_login(self):
        etcd = EtcdAccount(self.enterContext(Servers("etcd")))
        for name, account in {**self.accounts, "etcd-tls": etcd}.items():
            with self.subTest(name):
                self.check_survived(self.rotate_password(account, "password-file=secret"))

    def test_a_fixed_password_does_not_survive_a_rotation(self):
        account = self.accounts["redis-tls"]
        done = self.rotate_password(account, "password-env=PW", env={"PW": account.password})
        self.assertEqual(done.returncode, 2, done.text)
        self.assertIn("refused the login", done.text)

    def test_a_revoked_password_is_the_first_cause_in_the_summary(self):
        account = self.accounts["mysql-tls"]
        process, front = self.start_rotation(
            account, "password-file=secret", "--set", "participants=2", "--duration", "10m",
            "--set", "give_up_after=3s")
        account.change_password("pw" + os.urandom(8).hex())
        done = self.end_rotation(process, front)
        self.assertEqual(done.returncode, 2, done.text)
        self.assertIn("refused the login", done.text.partition("clean-up is incomplete")[0])

    def rotate_with_slow_command(self, account, **how):
        """The command prints the new password only after several logins have run out of time."""
        busy = self.path / "busy"
        process, front = self.start_rotation(
            account, "", "--wait", "300ms",
            "--password-command", "while [ -e busy ]; do sleep 0.02; done; cat secret", **how)
        busy.touch()
        new = "pw" + os.urandom(8).hex()
        account.change_password(new)
        logins = front.accepted + 12
        front.reset()
        wait_for(lambda: front.accepted >= logins or process.poll() is not None, "refused logins")
        write_atomically(self.path / "secret", new)
        busy.unlink()
        (self.path / "rotated").touch()
        done = self.finish(process)
        self.check_secrets(done, new, "cat secret")
        self.check_survived(done)

    def test_a_command_may_be_slower_than_an_attempt(self):
        for name, account in self.accounts.items():
            if name != "etcd-tls":  # its user cannot change the password
                with self.subTest(name):
                    self.rotate_with_slow_command(account)

    def test_agents_follow_the_password_command(self):
        self.rotate_with_slow_command(self.accounts["mysql-tls"],
                                      launcher=[ROOT / "tests/agents/isolated_agents", "1"])

    def test_a_client_certificate_is_read_at_each_login(self):
        account = Account(self.enterContext(Servers("redis-tls")))
        self.make_certificate("client")
        admin = ("--cert", self.path / "client.pem", "--key", self.path / "client.key")
        account.redis("CONFIG", "SET", "tls-ca-cert-file", self.path / "client.pem",
                      "tls-auth-clients", "yes")
        process, front = self.start_rotation(
            account, "password-file=secret&cert=client.pem&key=client.key")
        self.make_certificate("next")
        account.redis("CONFIG", "SET", "tls-ca-cert-file", self.path / "next.pem", options=admin)
        for suffix in ("pem", "key"):
            (self.path / f"next.{suffix}").replace(self.path / f"client.{suffix}")
        self.check_survived(self.end_rotation(process, front))

    def make_certificate(self, name, *options):
        run_tool("openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256",
                 "-subj", "/CN=lockmark", "-keyout", f"{name}.key", "-out", f"{name}.pem",
                 *(options or ["-nodes"]), cwd=self.path)

    def test_an_encrypted_key(self):
        for name, account in self.accounts.items():
            [authority] = account.ca.parent.glob("ca*key*")
            self.make_certificate("client", "-passout", "pass:open sesame", "-CA", account.ca,
                                  "-CAkey", authority)
            url = with_query(account.url, "password-env=PW&cert=client.pem&key=client.key")
            for query, phrase, problem in (("", "", "it is encrypted; give its passphrase"),
                                           ("&key-password-env=KEY", "no", "passphrase is wrong"),
                                           ("&key-password-env=KEY", "open sesame", "")):
                with self.subTest(name, phrase=phrase):
                    done = self.call("clean", url + query, env={"PW": account.password, "KEY": phrase})
                    self.assertEqual(done.returncode, 2 if problem else 0, done.text)
                    self.assertIn(problem, done.text)

    def test_a_wrong_password_from_a_command_is_not_retried_for_ever(self):
        for name, account in self.accounts.items():
            with self.subTest(name):
                done = self.call("run", "small.yaml", "--on", account.url,
                                 "--password-command", "date +token%N")
                self.assertEqual(done.returncode, 2, done.text)
                self.assertRegex(done.text, "refused the login|authentication failed")
                self.assertNotRegex(done.text, r"token\d")

    def test_a_failing_command_shows_none_of_its_output(self):
        command = "echo s3cret; echo s3cret >&2; exit 4"
        for name, account in self.accounts.items():
            with self.subTest(name):
                done = self.call("doctor", account.url, env={"LOCKMARK_PASSWORD_COMMAND": command})
                self.assertEqual(done.returncode, 2)
                self.assertIn("the password command, which", done.text)
                self.assertNotIn("s3cret", done.text)

    def test_only_the_user_can_give_a_command(self):
        account = self.accounts["redis-tls"]
        (self.path / "secret").write_text(account.password)
        table = self.call("table", "--scenarios", "small.yaml", "--on", account.url, "--locks",
                          "redis/lua", "--repeats", "1",
                          "--password-command=cat secret", "--out", "table")
        self.assert_passed_or_noisy(table)
        [index] = self.path.glob("table/*/table_runs.json")
        self.assertNotIn("cat secret", index.read_text())
        saved = json.loads(index.read_text())
        saved["options"].append("--password-command=touch${IFS}ran")
        index.write_text(json.dumps(saved))
        (self.path / "bad.yaml").write_text(JOB + "password-command: touch ran\n")
        for words in (("table", "--resume", "table"),
                      ("doctor", with_query(account.url, "password-command=touch%20ran")),
                      ("run", "bad.yaml", "--on", account.url)):
            with self.subTest(words[0]):
                self.assertEqual(self.call(*words).returncode, 2)
                self.assertFalse((self.path / "ran").exists())


class Extended(Case):
    def test_a_revoked_sentinel_password_is_named_as_the_cause(self):
        servers = self.enterContext(Servers("redis-sentinel"))
        sentinels = [port for name, port in servers.ports.items() if "sentinel" in name]

        def set_password(password):
            for port in sentinels:
                run_tool("redis-cli", "-e", "-p", port, "ACL", "SETUSER", "watcher", "on",
                         "resetpass", ">" + password, "+@all", "allchannels")

        set_password("first")
        (self.path / "secret").write_text("first")
        url = with_query(servers.url, "sentinel-user=watcher&sentinel-password-file=secret")
        process = self.start("run", "small.yaml", "--on", url, "--duration", "10m")
        next(line for line in process.stderr if "measuring" in line)
        set_password("second")
        for port in set(servers.ports.values()) - set(sentinels):
            run_tool("redis-cli", "-e", "-p", port, "CLIENT", "KILL", "TYPE", "normal")
        done = self.finish(process)
        self.assertEqual(done.returncode, 2, done.text)
        self.assertIn("a Sentinel refused the login",
                      done.text.partition("clean-up is incomplete")[0])


if __name__ == "__main__":
    main()
