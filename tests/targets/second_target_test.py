"""resource.target gets the same protections as the lock's target."""
import os
import signal
import sys
from pathlib import Path
from urllib.parse import urlsplit

sys.path.append(str(Path(__file__).resolve().parents[1] / "support"))
from administration import free_port, output_of, share_password, sql
from support import Balancer, Case, Servers, main, wait_for, with_hosts

PASSWORD = "second-secret"
BRIEF = ("--set", "stop.duration=0s", "--set", "stop.samples=20", "--set", "stop.at_most=60s")


def as_admin(servers, statement):
    [name] = servers.ports
    return sql(servers, name, statement)


def tables(servers):
    return as_admin(servers, "SELECT table_name FROM information_schema.tables "
                             "WHERE table_name LIKE 'lockmark%'").split()


def writing_to(url):
    return "--set", "resource.write=locked", "--set", f"resource.target={url}"


class Quick(Case):
    @classmethod
    def setUpClass(cls):
        cls.redis, cls.mysql, cls.postgres = (
            cls.enterClassContext(Servers(name)) for name in ("redis", "mysql", "postgres"))

    def account(self, servers, limits=""):
        """Creates the user `app` with these limits, and returns its URL."""
        if servers is self.mysql:
            as_admin(servers, f"CREATE OR REPLACE USER app@'127.0.0.1' IDENTIFIED BY '{PASSWORD}' "
                              f"{limits}; GRANT ALL ON lockmark.* TO app@'127.0.0.1'; "
                              "FLUSH USER_RESOURCES")
        else:
            as_admin(servers, f"DROP ROLE IF EXISTS app; CREATE ROLE app LOGIN "
                              f"PASSWORD '{PASSWORD}' {limits} IN ROLE lockmark")
        return f"{urlsplit(servers.url).scheme}://app:{PASSWORD}@127.0.0.1:{servers.port}/lockmark"

    def run_briefly(self, url, *options, on=None):
        return self.call("run", "small.yaml", "--on", on or self.redis.url, *writing_to(url),
                         *options)

    def start_load(self, url, out, *options, on=None, duration="100s"):
        process = self.start("run", "small.yaml", "--on", on or self.redis.url, *writing_to(url),
                             "--duration", duration, "--out", out, *options)
        wait_for(lambda: self.runs(out) or process.poll() is not None, "the load")
        return process

    def assert_stopped(self, done, servers, reason):
        self.assertEqual(done.returncode, 2, done.text)
        self.assertRegex(done.text, f"resource.target: .*{reason}")
        self.assertNotIn(PASSWORD, done.text)
        self.assertEqual(tables(servers), [])

    def test_loading_rows_stops_at_half_of_a_quota(self):
        def inserts():
            return int(as_admin(self.mysql, "SHOW GLOBAL STATUS LIKE 'Com_insert'").split()[1])

        url = self.account(self.mysql, "WITH MAX_UPDATES_PER_HOUR 300")
        light = ("--rate", "5/s", "--duration", "400ms")
        before = inserts()
        done = self.run_briefly(url, *light, "--keys", "uniform(500000)")
        self.assert_stopped(done, self.mysql, "may have used .*MAX_UPDATES_PER_HOUR 300")
        self.assertLessEqual(inserts() - before, 155)

        done = self.run_briefly(url, *light, "--keys", "uniform(11000)", "--out", "fits")
        [run] = self.runs("fits")
        self.assertIsNotNone(run["writes"]["stored_updates"], done.text)
        self.assertNotIn("may have used", done.text)
        self.assertEqual(tables(self.mysql), [])

    def test_the_load_stops_at_half_of_a_quota(self):
        url = self.account(self.mysql, "WITH MAX_QUERIES_PER_HOUR 6000")
        process = self.start_load(url, "out", "--rate", "5/s")
        as_admin(self.mysql, "DO 1;" * 3000)  # the server's counter includes all clients
        self.assert_stopped(self.finish(process), self.mysql, "may have used")

    def test_run_and_doctor_refuse_a_job_that_exceeds_a_limit(self):
        for servers, limit, reason in (
                (self.mysql, "WITH MAX_UPDATES_PER_HOUR 40", "MAX_UPDATES_PER_HOUR"),
                (self.mysql, "WITH MAX_USER_CONNECTIONS 6", "max_user_connections"),
                (self.postgres, "CONNECTION LIMIT 6", "CONNECTION LIMIT")):
            with self.subTest(limit):
                url = self.account(servers, limit)
                self.assert_stopped(self.run_briefly(url), servers, reason)
                doctor = ("doctor", self.redis.url, "--job", "small.yaml", *writing_to(url))
                done = self.call(*doctor)
                self.assertEqual(done.returncode, 1, done.text)
                self.assertRegex(done.text, f"failed resource .*{reason}")
                self.assertEqual(tables(servers), [])
                self.account(servers)
                done = self.call(*doctor)
                self.assertEqual(done.returncode, 0, done.text)
                self.assertNotIn(PASSWORD, done.text)

    def test_two_logins_on_one_server_share_its_connections(self):
        url = self.account(self.mysql)
        self.addCleanup(as_admin, self.mysql, "SET GLOBAL max_connections=" +
                        as_admin(self.mysql, "SELECT @@max_connections"))
        as_admin(self.mysql, "SET GLOBAL max_connections=40")
        options = ("--clients", "20", "--set", "wait=20s", *BRIEF)
        done = self.run_briefly(url, "--lock", "mysql/get_lock", *options, on=self.mysql.url)
        self.assert_stopped(done, self.mysql, "needs 40 connections")
        self.assert_passed_or_noisy(self.run_briefly(url, *options))

    def test_the_locks_user_does_not_count_toward_the_limit_of_another(self):
        url = self.account(self.mysql, "WITH MAX_USER_CONNECTIONS 30")
        self.assert_passed_or_noisy(self.run_briefly(
            url, "--lock", "mysql/get_lock", "--clients", "20", "--set", "wait=20s", *BRIEF,
            on=self.mysql.url))

    def test_the_open_files_of_both_targets_are_added_up(self):
        for arguments, status in ((("run", "small.yaml", "--on", self.redis.url), 2),
                                  (("doctor", self.redis.url, "--job", "small.yaml"), 1)):
            done = self.call(*arguments, "--clients", "40", *writing_to(self.mysql.url),
                             launcher=("prlimit", "--nofile=130"))
            self.assertEqual(done.returncode, status, done.text)
            self.assertIn("the lock and the rows need 80 connections", done.text)
        self.assertEqual(tables(self.mysql), [])

    def test_a_run_ends_if_the_proxy_of_the_rows_exits(self):
        process = self.start_load(self.mysql.url, "out", "--set", "rtt=1ms")
        # The lock's proxy is the older one.
        os.kill(int(output_of("pgrep", "--newest", "--parent", str(process.pid))), signal.SIGKILL)
        done = self.finish(process)
        as_admin(self.mysql, "DROP TABLE lockmark." + tables(self.mysql)[0])
        self.assert_stopped(done, self.mysql, "lockmark's proxy process .* exited")
        self.assertIn("lockmark clean", done.text)

    def test_errors_name_the_server_and_not_the_proxy_that_adds_the_rtt(self):
        def error_of(url, on=None):
            done = self.run_briefly(url, "--set", "rtt=1ms", on=on)
            self.assertEqual(done.returncode, 2, done.text)
            return done.text

        closed = f"127.0.0.1:{free_port()}"
        self.assertRegex(error_of(self.mysql.url, on=f"redis://{closed}"), closed + ".*refused")
        for servers, limit in ((self.mysql, "WITH MAX_USER_CONNECTIONS 6"),
                               (self.postgres, "CONNECTION LIMIT 6")):
            url = self.account(servers, limit)
            for wrong in (url, url.replace(PASSWORD, "wrong")):
                self.assertRegex(error_of(wrong), f"resource.target: .*127.0.0.1:{servers.port}")
            self.assertRegex(error_of(with_hosts(url, closed)),
                             f"(?i)resource.target: .*{closed}.*(refused|can't connect)")

    def test_an_error_of_the_rows_says_so(self):
        process = self.start_load(self.postgres.url, "out")
        as_admin(self.postgres, "DROP TABLE " + tables(self.postgres)[0])
        self.assertRegex(self.finish(process).text, "resource: .*update the stock")

    def test_an_interrupt_removes_the_rows(self):
        for servers in (self.mysql, self.postgres):
            with self.subTest(servers.url[:5]):
                process = self.start_load(servers.url, str(servers.port))
                self.assertEqual(len(tables(servers)), 1)
                process.send_signal(signal.SIGINT)
                self.finish(process)
                self.assertEqual(tables(servers), [])

    def test_a_run_whose_terminal_is_closed_saves_its_result_and_removes_the_rows(self):
        terminal, its_end = os.openpty()
        # The shell opens the terminal as a session leader, which makes it the controlling one.
        process = self.start(
            "run", "small.yaml", "--on", self.redis.url, *writing_to(self.mysql.url),
            "--duration", "1h", "--out", "out", env={"TERM": "xterm"},
            launcher=("setsid", "sh", "-c", f'exec "$@" <>{os.ttyname(its_end)} >&0 2>&0', "sh"))
        wait_for(lambda: b"/s" in os.read(terminal, 65536), "the progress line")
        os.close(its_end)
        os.close(terminal)
        self.finish(process)
        self.assertEqual(self.runs("out")[0]["run"]["status"], "interrupted")
        self.assertEqual(tables(self.mysql), [])

    def test_sighup_removes_the_rows_unless_the_run_ignores_it(self):
        def start(out, *launcher):
            process = self.start("run", "small.yaml", "--on", self.redis.url, "--set", "rtt=1ms",
                                 "--set", "participants=2", *writing_to(self.mysql.url),
                                 "--duration", "3s", "--out", out, launcher=("setsid", *launcher))
            self.assertTrue(any("measuring" in line for line in process.stderr))
            for _ in range(3):
                os.killpg(process.pid, signal.SIGHUP)
            self.finish(process)
            self.assertEqual(tables(self.mysql), [])
            return self.runs(out)[0]["run"]["status"]

        self.assertEqual(start("closed"), "interrupted")
        self.assertEqual(start("detached", "nohup"), "complete")

    def test_a_run_gives_up_on_a_lost_database_and_says_how_to_clean_it(self):
        for servers in (self.mysql, self.postgres):
            with self.subTest(servers.url[:5]), Balancer(servers.port) as balancer:
                process = self.start_load(with_hosts(servers.url, balancer.address),
                                          str(servers.port), "--set", "give_up_after=500ms",
                                          on="memory:")
                balancer.ports = [free_port()]
                balancer.reset()
                done = self.finish(process)
                [table] = tables(servers)
                as_admin(servers, f"DROP TABLE lockmark.{table}" if servers is self.mysql
                         else f"DROP TABLE {table}")
                self.assert_stopped(done, servers, f"no server at .*{balancer.address}.* replied")
                self.assertRegex(done.text, f"lockmark clean .*{balancer.address}")

    def test_a_run_gives_up_on_a_frozen_database(self):
        for backend in ("mysql", "postgres"):
            with (self.subTest(backend), Servers(backend) as servers,
                  Balancer(servers.port) as balancer):
                process = self.start_load(with_hosts(servers.url, balancer.address), backend,
                                          "--set", "give_up_after=500ms", "--set", "wait=1h",
                                          "--set", "lease=1h", duration="8s")
                balancer.flows.clear()
                self.assertTrue(any("draining" in line for line in process.stderr))
                balancer.flows.set()
                self.finish(process)
                self.assertRegex(self.runs(backend)[0]["run"]["why"],
                                 "resource.target: no server at")

    def test_clean_removes_the_rows_of_a_killed_run_even_if_the_other_target_is_down(self):
        def clean(url, rows):
            return self.start("clean", url, "--set", f"resource.target={rows.url}", "--yes")

        for servers in (self.mysql, self.postgres):
            process = self.start_load(servers.url, str(servers.port), on="memory:")
            self.assertIn("Kept", self.finish(clean(self.redis.url, servers)).text)
            process.kill()
            process.wait()
        reachable = clean(self.redis.url, self.mysql)
        down = clean(f"redis://127.0.0.1:{free_port()}", self.postgres)
        for process, status in ((reachable, 0), (down, 2)):
            done = self.finish(process)
            self.assertEqual(done.returncode, status, done.text)
            self.assertIn("Removed", done.text)
        self.assertEqual(tables(self.mysql) + tables(self.postgres), [])

    def test_a_split_is_refused_before_the_load_and_reported_during_it(self):
        with (Servers("postgres") as one, Balancer(one.port, self.postgres.port) as balancer):
            share_password(self.postgres, one)
            url = with_hosts(one.url, balancer.address)
            self.assert_stopped(self.run_briefly(url), one, balancer.address)

            balancer.ports = [one.port]
            done = self.run_briefly(url, *BRIEF, "--out", "whole", on="memory:")
            self.assert_passed_or_noisy(done)
            self.assertEqual(self.runs("whole")[0]["cluster"], {"unproven": None, "events": []})

            process = self.start_load(url, "split", duration="3s")
            balancer.ports = [self.postgres.port]
            done = self.finish(process)
            [run] = self.runs("split")
            self.assertIn("split_target", [event["kind"] for event in run["cluster"]["events"]])
            self.assertIn("resource.target stopped being one cluster", str(run["cluster"]))
            self.assertFalse(run["verdict"]["valid"])
            self.assertIn("resource.target: clean-up is incomplete", done.text)


if __name__ == "__main__":
    main()
