"""Clusters with several writers: multi-primary Group Replication, and Galera."""
import sys
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1] / "support"))
from administration import local, sql
from replication_group import members, url_of
from sql_support import SPLIT, SqlCase
from support import Balancer, Servers, main, wait_for

CONFLICTS = ("SELECT SUM(SUM_ERROR_RAISED) FROM performance_schema.events_errors_summary_global_by_"
             "error WHERE ERROR_NUMBER IN (1180, 3101)")


class Quick(SqlCase):
    def assert_accepted_during(self, change, url):
        with ThreadPoolExecutor() as background:
            changing = background.submit(change)
            while not changing.done():
                self.assert_healthy(url, "mysql/get_lock")
            changing.result()

    def test_one_group_and_then_two_with_the_same_name(self):
        with members(2) as (one, other), Balancer(one.port, other.port) as balancer:
            both = local(one.port, other.port)
            one.bootstrap()
            other.sql("SET GLOBAL super_read_only = ON")
            self.assert_accepted_during(lambda: other.join(one), url_of(both))

            for lock in ("unique_key", "unique_key_reentrant", "shedlock", "optimistic_version"):
                with self.subTest(lock):
                    text, run = self.assert_holds(url_of(balancer.address), f"mysql/{lock}",
                                                  "--keys", "one", "--clients", "8")
                    self.assertNotRegex(text, "error (3101|1180)")
                    self.assertEqual(run["counts"]["doubt_lost"], 0)
            self.assertGreater(sum(int(member.sql(CONFLICTS)) for member in (one, other)), 0)

            _, [run] = self.run_lock(url_of(both, "restricted"), "mysql/unique_key")
            self.assertIn("replication_group_members", run["cluster"]["unproven"])

            self.assert_accepted_during(other.leave, url_of(both))
            other.bootstrap()
            for hosts in (both, balancer.address):
                self.assert_refused(url_of(hosts), "mysql/get_lock", SPLIT)
                self.assert_refused(url_of(hosts, "restricted"), "mysql/unique_key", SPLIT)
            for member in (one, other):
                self.assertEqual(member.sql("SHOW TABLES FROM lockmark"), "")


class Extended(SqlCase):
    def test_two_galera_clusters_with_the_same_uuid(self):
        with Servers("mysql-galera") as servers:
            def status(node, name):
                return sql(servers, node, f"SHOW STATUS LIKE 'wsrep_{name}'").split()[-1]

            self.assert_holds(servers.url, "mysql/unique_key")
            first, _, last = servers.ports
            sql(servers, last, "SET GLOBAL wsrep_provider_options = 'gmcast.isolate=1'")
            wait_for(lambda: status(last, "ready") == "OFF", "the isolated node")
            sql(servers, last, "SET GLOBAL wsrep_provider_options = 'pc.bootstrap=YES'")
            wait_for(lambda: status(last, "ready") == "ON" and status(first, "cluster_size") == "2",
                     "two clusters")
            self.assertEqual(status(first, "cluster_state_uuid"),
                             status(last, "cluster_state_uuid"))
            for lock in ("mysql/get_lock", "mysql/unique_key"):
                self.assert_refused(servers.url, lock, SPLIT)


if __name__ == "__main__":
    main()
