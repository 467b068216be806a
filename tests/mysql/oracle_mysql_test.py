"""The places where MySQL itself differs from MariaDB."""
import json
import sys
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1] / "support"))
from administration import output_of, sql
from support import ROOT, Case, Servers, main

MYSQL = "mysql@9.6"
# It uses the command-line client, so that the test needs no Python driver.
LEAKY_CLIENT = '''
import os
from subprocess import PIPE, Popen

import lockmark


class Leaky(lockmark.Adapter):
    def connect(self, setup):
        command = [os.environ["MYSQL_CLIENT"], "--no-defaults", "-BNn", "--ssl-mode=DISABLED",
                   "--get-server-public-key", f"-h{setup.host}", f"-P{setup.port}",
                   f"-u{setup.user}"]
        self.links = [Popen(command, stdin=PIPE, stdout=PIPE, text=True,
                            env={"MYSQL_PWD": setup.password}) for _ in range(setup.clients)]
        for client in range(setup.clients):
            self.select(client, "1")

    def select(self, client, expression):
        print(f"SELECT {expression};", file=self.links[client].stdin, flush=True)
        return self.links[client].stdout.readline().strip() == "1"

    def acquire(self, call):
        self.select(call.client, "GET_LOCK(UUID(), 0)")
        return self.select(call.client, f"GET_LOCK('{call.name}', {call.wait})") or None

    def release(self, handle, call):
        return self.select(call.client, f"RELEASE_LOCK('{call.name}')")


lockmark.run(Leaky())
'''


class OnMySql(Case):
    @classmethod
    def setUpClass(cls):
        cls.programs = output_of(ROOT / "deploy/conda-mysql")


class Quick(OnMySql):
    def test_a_first_login_without_tls_encrypts_the_password(self):
        # The server has no cached hash yet, and refuses a password that is sent as it is.
        for query in ("", "?sslmode=prefer"):
            with self.subTest(query), Servers(MYSQL) as mysql:
                done = self.call("run", "small.yaml", "--on", mysql.url + query)
                self.assert_passed_or_noisy(done)

    def test_deadlocks_and_semi_synchronous_replication_are_recorded(self):
        mysql = self.enterContext(Servers(MYSQL))
        sql(mysql, "mysql", "INSTALL PLUGIN rpl_semi_sync_source SONAME 'semisync_source.so'; "
                            "SET GLOBAL rpl_semi_sync_source_enabled = ON")
        lock = ("--on", mysql.url, "--lock", "mysql/unique_key")
        done, [run] = self.run_unstalled("contended", *lock, "--set", "retry=spin", "--hold", "1ms",
                                         "--duration", "3s")
        self.assertEqual(run["provenance"]["server"]["server.rpl_semi_sync_source_enabled"], "ON")
        self.assertIn("deadlocks: the server reported", json.dumps(run), done.text)
        self.assertEqual(run["server"]["item_unit"], "unpurged transactions")
        self.assertNotIn("GRANT PROCESS", self.call("doctor", *lock).text)
        sql(mysql, "mysql", "REVOKE PROCESS ON *.* FROM lockmark@'127.0.0.1'")
        self.assertIn("GRANT PROCESS", self.call("doctor", *lock).text)

    def test_an_audit_finds_leaked_user_locks_and_an_inactive_setting(self):
        (self.path / "leaky.py").write_text(LEAKY_CLIENT)
        done = self.call("audit", "--on", f"local:{MYSQL}?sync_binlog=0", "--client", "leaky.py",
                         "--case", "leak.*", "--fail-fast",
                         env={"MYSQL_CLIENT": f"{self.programs}/mysql"})
        self.assertEqual(done.returncode, 1, done.text)
        self.assertIn("user locks", done.text)
        self.assertIn("sync_binlog=0 has no effect while log_bin is OFF", done.text)


class Extended(OnMySql):
    def test_shedlock_makes_the_first_login(self):
        done, runs = self.run_unstalled("small.yaml", "--on", f"local:{MYSQL}",
                                        "--client", "shedlock")
        self.assert_passed_or_noisy(done)
        self.assertGreater(runs[0]["success_rate"], 0)


if __name__ == "__main__":
    main()
