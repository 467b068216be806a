"""The search for the peak, and the marks of a row, on real servers: peak_test.py BINARY"""
import json
import sys
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1] / "support"))
from support import Case, Servers, main

SHORT = ["--repeats", "1", *(word for setting in ("warmup=0s", "floor=0s", "stop.samples=5", "stop.duration=300ms",
                                                  "wait=20s") for word in ("--set", setting))]


class Peak(Case):
    def table(self, *arguments):
        done = self.call("table", *arguments, *SHORT, "--out", "out")
        self.assert_passed_or_noisy(done)
        return done, json.loads((self.path / "out/table.json").read_text())

    def test_the_server_of_a_user_gets_no_more_than_64_connections(self):
        with Servers("redis") as servers:
            _, rows = self.table("--on", servers.url, "--locks", "redis/lua", "--hold", "20ms",
                                 "--connections", "per_client")
            runs = self.runs("out")
            resumed = self.call("table", "--resume", "out", "--format", "json")
        self.assertEqual(max(r["run"]["instances"] * r["run"]["clients_per_instance"] for r in runs), 64)
        self.assertEqual(self.runs("out"), runs, resumed.text)
        self.assertGreater(len(rows[0]["peak_search"]), 1)
        self.assertNotIn(rows[0]["run"], [trial["run"] for trial in rows[0]["peak_search"]])
        for again in (resumed, self.call("report", "out", "--format", "json")):
            self.assertEqual(json.loads(again.stdout), rows)

    def test_a_server_without_room_for_64_connections_still_has_a_peak(self):
        _, rows = self.table("--on", "local:postgres?max_connections=40", "--locks", "postgres/advisory")
        self.assertIn(rows[0]["clients"], (4, 8, 16, 32))

    def test_a_row_lock_syncs_only_if_it_inserts_its_rows(self):
        _, rows = self.table("--on", "local:mysql", "--locks", "mysql/for_update",
                             "--sweep", "options.rows=existing,on_demand")
        self.assertEqual([row["syncs_to_disk"] for row in rows], [False, True])
        self.assertNotIn("update D", (self.path / "out/table.md").read_text())

    def test_rows_say_whether_they_pipeline_and_sync(self):
        expected = {"redis/lua": (True, True), "postgres/advisory": (False, False),
                    "postgres/unique_key": (False, True)}
        done, rows = self.table("--on", "local:redis?appendonly=yes&appendfsync=always",
                                "--on", "local:postgres", "--locks", *expected, "--clients", "8")
        self.assertFalse([row for row in rows if "peak_search" in row])
        self.assertEqual({row["lock"]: (row["pipelined"], row["syncs_to_disk"])
                          for row in rows if row["scenario"] == "peak"}, expected, done.text)
        self.assertIn("redis/lua PD", (self.path / "out/report.html").read_text())


if __name__ == "__main__":
    main()
