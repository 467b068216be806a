"""Poolers that hide a second primary, and proxies that send reads to a replica."""
import sys
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1] / "support"))
from administration import share_password, sql
from mysql_proxy import Proxy
from postgres_proxies import pgbouncer, pgpool
from sql_support import SPLIT, SqlCase
from support import Balancer, Servers, main, wait_for

# The usual query rules of ProxySQL, and the fixed ones of MaxScale.
PROXYSQL_READS = r"SELECT(?!.*FOR UPDATE)"
MAXSCALE_READS = r"(SELECT|SHOW VARIABLES|SHOW FULL TABLES)(?!.*(FOR UPDATE|_LOCK\())"
ABANDONED = "lockmark_20260101000000ab12_unique_key"


class Quick(SqlCase):
    def assert_cleans(self, url, count_on_primary):
        """The server has the abandoned table, and count_on_primary() counts the tables."""
        done = self.call("clean", url, "--yes")
        self.assertEqual(done.returncode, 0, done.text)
        self.assertIn(ABANDONED, done.text)
        self.assertEqual(count_on_primary(), "0")

    def test_pgbouncer_with_two_primaries(self):
        with (Servers("postgres") as one, Servers("postgres") as other,
              Balancer(one.port, host="127.0.0.2") as first,
              Balancer(other.port, host="127.0.0.3", port=first.port)):
            share_password(one, other)
            for mode, size in (("transaction", 20), ("transaction", 2), ("statement", 20),
                               ("session", 20)):
                with (self.subTest(mode=mode, size=size),
                      pgbouncer(one.url, "127.0.0.2,127.0.0.3", first.port, mode, size) as url):
                    self.assert_refused(url, "postgres/lease_row", SPLIT)
            for mode, size in (("transaction", 1), ("statement", 2)):
                with (self.subTest(mode=mode, size=size),
                      pgbouncer(one.url, "127.0.0.1", one.port, mode, size) as url):
                    self.assert_holds(url, "postgres/lease_row")

    def test_a_multiplexing_mysql_proxy_with_two_primaries(self):
        with Servers("mysql") as one, Servers("mysql") as other:
            share_password(one, other)
            with Proxy(one.url, [one.port, one.port, other.port]) as proxy:
                self.assert_refused(proxy.url, "mysql/unique_key", SPLIT)
            with Proxy(one.url, [one.port], pool_size=3) as proxy:
                self.assert_holds(proxy.url, "mysql/unique_key")

    def test_a_mysql_proxy_that_reads_from_a_replica(self):
        with Servers("mysql-replicated") as servers:
            primary, *replicas = servers.ports.values()
            with Proxy(servers.url, [primary], replicas, MAXSCALE_READS) as proxy:
                self.assert_holds(proxy.url, "mysql/get_lock")
                self.assert_healthy(proxy.url, "mysql/for_update")
            with Proxy(servers.url, [primary], replicas, PROXYSQL_READS) as proxy:
                for lock in ("mysql/for_update", "mysql/unique_key"):
                    self.assert_holds(proxy.url, lock)
                self.assert_refused(proxy.url, "mysql/get_lock", "a proxy sends SELECT GET_LOCK")

                # Only the primary has this table, as if the replicas lagged.
                sql(servers, "mariadb-1",
                    f"SET sql_log_bin = 0; CREATE TABLE lockmark.{ABANDONED} (name INT)")
                self.assert_cleans(proxy.url, lambda: sql(
                    servers, "mariadb-1", "SELECT COUNT(*) FROM information_schema.TABLES "
                    "WHERE TABLE_SCHEMA = 'lockmark'"))

                running = self.start("run", "small.yaml", "--on", proxy.url, "--lock",
                                     "mysql/unique_key", "--duration", "5m", "--rate", "1/m")
                wait_for(lambda: "in progress" in self.call("clean", proxy.url).text, "the marker")
                self.assertIsNone(running.poll())
            with Proxy(servers.url, replicas[:1], [primary], PROXYSQL_READS) as proxy:
                self.assert_refused(proxy.url, "mysql/unique_key", "no writable server")

    def test_pgpool_with_a_standby(self):
        with Servers("postgres-replicated") as servers:
            with pgpool(servers) as url:
                for lock in ("postgres/advisory", "postgres/lease_row"):
                    text, _ = self.assert_holds(url, lock)
                    self.assertNotRegex(text, "several servers|transaction pooler")
            # With a list, Pgpool-II takes all other functions for reads.
            with pgpool(servers, 0, "write_function_list = 'nextval,setval'") as url:
                for lock in ("postgres/for_update", "postgres/lease_row"):
                    self.assert_holds(url, lock)
                self.assert_healthy(url, "postgres/unique_key")
                # The limit on the wait must be set on the primary.
                done, runs = self.run_lock(url, "postgres/for_update", "--set", "keys=one",
                                           "--hold", "100ms", "--wait", "10ms")
                self.assertEqual(len(runs), 1, done.text)
                self.assertLess(runs[0]["counts"]["granted"], runs[0]["counts"]["attempts"])
                for lock in ("postgres/advisory", "postgres/advisory_xact"):
                    self.assert_refused(url, lock, "to a standby")
                sql(servers, "postgres-1", f"SET ROLE lockmark; CREATE TABLE {ABANDONED} ()")
                self.assert_cleans(url, lambda: sql(
                    servers, "postgres-1",
                    "SELECT count(*) FROM pg_tables WHERE tablename LIKE 'lockmark%'"))


if __name__ == "__main__":
    main()
