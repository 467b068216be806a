"""The binary log of a run has nothing that a plain client's would not, and it can be replayed."""
import re
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1] / "support"))
from administration import folder_of, output_of, sql
from support import ROOT, Case, Servers, main

FORMATS = ("STATEMENT", "MIXED", "ROW")
# The log stores these with each statement, so a session that changes one shows up there.
DEFAULTS = "sql_mode = 'ANSI_QUOTES', unique_checks = 0, time_zone = '+09:00'"
TIME_LIMITS = "SET STATEMENT|max_statement_time|max_execution_time|lock_wait_timeout"
BRIEF = ("warmup=0s", "floor=0s", "probe=false", "stop.samples=100", "stop.duration=0s",
         "stop.at_most=100s", "command_timeout=20s", "give_up_after=60s")
# Every way in which a built-in lock writes.
JOBS = (
    *(("stock", f"lock=mysql/{lock}", "wait=1ms") for lock in
      ("atomic_update", "no_lock", "optimistic_version", "optimistic_update_time", "for_update")),
    ("stock", "lock=mysql/atomic_update", "wait=1ns"),
    ("stock", "lock=mysql/get_lock", "wait=20s"),
    ("stock", "lock=mysql/shedlock", "wait=20s", "options.time=client"),
    *(("contended", "lock=mysql/for_update", "options.rows=on_demand", "keys=uniform(1000)",
       f"wait={wait}") for wait in ("1ns", "1ms", "20s")),
    *(("contended", f"lock=mysql/{lock}", "wait=1ms", "hold=0s") for lock in
      ("unique_key", "unique_key_reentrant")),
)
ORDERS = ("CREATE TABLE lockmark.{0} (id INT PRIMARY KEY, placed TIMESTAMP NULL); "
          "INSERT INTO lockmark.{0} VALUES (1, '2027-01-01 12:00')")


def settings_in(log):
    """The session variables that a replay sets, apart from those that identify a transaction."""
    return set(re.findall(r"@@session\.(sql_mode|unique_checks|time_zone)=('[^']*'|\d+)", log))


class BinaryLog(Case):
    def check(self, topology, name, decoder, *statements):
        servers = self.enterContext(Servers(f"{topology}?log_bin=bin"))
        fresh = self.enterContext(Servers(topology))
        for statement in (f"SET GLOBAL {DEFAULTS}", *statements):
            sql(servers, name, statement)

        def log_of(action):
            file = sql(servers, name, "FLUSH BINARY LOGS; SHOW BINARY LOGS").splitlines()[-1]
            action()
            sql(servers, name, "FLUSH BINARY LOGS")
            return output_of(decoder, "--no-defaults", "--verbose", "--verbose",
                             folder_of(servers, name) / "data" / file.split()[0])

        plain = settings_in(log_of(lambda: sql(
            servers, name, "SET binlog_format = STATEMENT; " + ORDERS.format("plain"))))
        self.assertEqual(len(plain), 3, plain)
        for binlog_format in FORMATS:
            with self.subTest(binlog_format):
                sql(servers, name, f"SET GLOBAL binlog_format = {binlog_format}")
                orders = f"orders_{binlog_format.lower()}"
                log = log_of(lambda orders=orders: (
                    self.run_jobs(servers.url), sql(servers, name, ORDERS.format(orders))))
                for statement in ("UPDATE `lockmark_\\w+_stock`",
                                  "INSERT INTO `lockmark_\\w+_for_update`"):
                    self.assertTrue(re.search(statement, log), statement)
                self.assertEqual(re.findall(f"(?i).*(?:{TIME_LIMITS}).*", log)[:3], [])
                self.assertLessEqual(settings_in(log), plain)
                self.replay(log, fresh, name)
                rows = f"SELECT id, UNIX_TIMESTAMP(placed) FROM lockmark.{orders}"
                self.assertEqual(sql(fresh, name, rows), sql(servers, name, rows))
                self.assertEqual(sql(fresh, name, "SHOW TABLES FROM lockmark LIKE 'lockmark%'"), "")

    def run_jobs(self, url):
        def run(job):
            settings = [word for each in (*BRIEF, *job[1:]) for word in ("--set", each)]
            return self.call("run", job[0], "--on", url, *settings)

        with ThreadPoolExecutor(3) as pool:
            for done in pool.map(run, JOBS):
                self.assertNotEqual(done.returncode, 2, done.text)

    def replay(self, log, servers, name):
        socket = folder_of(servers, name) / f"data/{name}.sock"
        done = subprocess.run(["mariadb", "--no-defaults", "--user=root", f"--socket={socket}"],
                              input=log, text=True, capture_output=True, check=False, timeout=600)
        self.assertEqual((done.returncode, done.stderr), (0, ""))


class Quick(BinaryLog):
    def test_mariadb(self):
        self.check("mysql", "mariadb", "mariadb-binlog")

    def test_the_upgrade_guide_recovers_a_log_of_an_earlier_release(self):
        servers = self.enterContext(Servers("mysql?log_bin=binlog"))
        data = folder_of(servers, "mariadb") / "data"
        # The UPDATE is slow only during the replay, like one that meets a busy disk.
        output_of("mariadb", "--no-defaults", "--user=root", f"--socket={data}/mariadb.sock",
                  "--comments", "lockmark", "--execute", f"""
            RESET MASTER; SET binlog_format = STATEMENT; CREATE TABLE lockmark_0_stock (sold INT);
            /*M!100300 SET STATEMENT innodb_lock_wait_timeout=0 FOR */ INSERT INTO lockmark_0_stock
                VALUES (0);
            /*M! SET STATEMENT max_statement_time=1.000 FOR */ UPDATE lockmark_0_stock
                SET sold = 1 + SLEEP(IF(@@log_bin, 0, 2));
            {ORDERS.format("orders")}; FLUSH BINARY LOGS""")
        guide = (ROOT / "docs/upgrade.md").read_text()
        count, replay = re.findall(r"(?s)```bash\n(mariadb-binlog .*?)\n```", guide)
        self.assertEqual(output_of("env", "-C", data, "bash", "-c", count), "2")
        for command, restored in (("mariadb-binlog binlog.[0-9]* | mariadb", ""),
                                  (replay, "orders")):
            with Servers("mysql") as fresh:
                socket = folder_of(fresh, "mariadb") / "data/mariadb.sock"
                subprocess.run(f"{command} --user=root --socket={socket}", shell=True, cwd=data,
                               capture_output=True, check=False, timeout=600)
                self.assertEqual(sql(fresh, "mariadb", "SHOW TABLES FROM lockmark LIKE 'orders'"),
                                 restored)


class Extended(BinaryLog):
    def test_mysql(self):
        programs = output_of(ROOT / "deploy/conda-mysql")
        self.check("mysql@9.6", "mysql", f"{programs}/mysqlbinlog",
                   "SET GLOBAL binlog_rows_query_log_events = ON")


if __name__ == "__main__":
    main()
