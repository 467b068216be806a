"""A result reads the same in every output, and no output ranks what it did not measure."""
import csv
import json
import re
import sys
from pathlib import Path
from xml.etree import ElementTree

sys.path.append(str(Path(__file__).resolve().parents[1] / "support"))
from support import Case, Servers, main

ORDERS = """\
load: {instances: 4, clients: 8}
keys: zipf(500, 0.99)
hold: 5ms
wait: 200ms
lease: 10s
stop: {duration: 3s}
"""
OPTIMISTIC = "mysql/optimistic_version"


def markdown_tables(text):
    """Each table as a list of rows, which map the column names to the cells."""
    tables = []
    for block in re.findall(r"(?m)(?:^\|.*\n)+", text):
        head, _, *rows = ([cell.strip() for cell in line.split("|")[1:-1]]
                          for line in block.splitlines())
        tables.append([dict(zip(head, row, strict=True)) for row in rows])
    return tables


def nanoseconds(text):
    number, unit = re.search(r"([\d.]+) (ns|us|ms|s)\b", text).groups()
    return float(number) * {"ns": 1, "us": 1e3, "ms": 1e6, "s": 1e9}[unit]


class Quick(Case):
    @classmethod
    def setUpClass(cls):
        cls.redis = cls.enterClassContext(Servers("redis"))
        cls.mysql = cls.enterClassContext(Servers("mysql"))

    def table(self, *arguments):
        """Returns the short form as one line, and the rows of table.json by their locks."""
        done = self.call("table", "--on", self.redis.url, "--on", self.mysql.url, *arguments,
                         "--repeats", "1", "--brief", "--out", "out")
        self.assertIn(done.returncode, (0, 3), done.stderr)
        rows = json.loads(self.saved("table.json"))
        return " ".join(done.stdout.split()), {row["lock"]: row for row in rows}

    def saved(self, name):
        return (self.path / "out" / name).read_text()

    def test_a_table_for_a_review(self):
        (self.path / "orders.yaml").write_text(ORDERS)
        brief, rows = self.table("--scenarios", "orders.yaml", "--locks",
                                 f"redis/lua,redis/redisson,{OPTIMISTIC}")
        review = self.saved("table.md")
        (table,) = markdown_tables(review)
        self.assertLessEqual(len(table[0]), 10)
        self.assertNotIn("://", str(table))
        for fact in ("32 clients", "zipf(500, 0.99)", "redis://127.0.0.1", "mysql://127.0.0.1"):
            self.assertIn(fact, review)
        self.assertRegex(review, r"all 3 locks held|of 3 locks are known to have held")
        self.assertNotRegex(review, r"and \d+ more|No safety guarantee")
        self.assertEqual(rows[OPTIMISTIC]["safety_class"], "transaction")
        self.assertIn("held, safe within its transaction", review)

        self.assertRegex(rows["redis/lua"]["latency_p99_ns"], r"^> \d+$")
        self.assertRegex(brief, r"> \d+ ms \([\d.]+ ms\)")
        page = self.saved("report.html")
        for text in (review, page.replace("&gt;", ">")):
            self.assertRegex(text.replace("\\", "").replace("&gt;", ">"),
                             r"> \d+ ms \(grants: [\d.]+ ms\)")
        for row in rows.values():
            if row["valid"] and isinstance(row["latency_p99_ns"], str):
                self.assertRegex(page, f"class=bound><title>{row['lock']}")
        self.assertLess(page.index("32 clients"), page.index("<table"))

    def test_a_long_sweep_is_split_for_a_review(self):
        values = ",".join(f"{n}us" for n in range(100, 1200, 100))
        self.table("--scenarios", "small.yaml", "--locks", "redis/lua", "--sweep", f"hold={values}",
                   "--duration", "200ms")
        tables = markdown_tables(self.saved("table.md"))
        self.assertEqual(max(len(table[0]) for table in tables), 10)
        self.assertTrue(any("1100us" in column for table in tables for column in table[0]))

    def test_a_job_that_writes_has_one_latency_in_every_output(self):
        brief, rows = self.table("--scenarios", "stock", "--locks", f"redis/lua,{OPTIMISTIC}")
        (table,) = markdown_tables(self.saved("table.md"))
        columns = list(csv.DictReader(self.saved("table.csv").splitlines()))
        junit = ElementTree.fromstring(self.call("report", "out", "--format", "junit").stdout)
        for lock, row in rows.items():
            p50 = row["operation_ns"]["p50"]
            self.assertEqual((row["latency_span"], row["latency_p50_ns"]), ("operation", p50))
            self.assertIn(str(p50), [c["latency_p50_ns"] for c in columns if c["lock"] == lock])
            self.assertIn(str(p50), [p.get("value") for p in junit.iter("property")
                                     if p.get("name") == "latency_p50_ns"])
            (cell,) = (line["p50"] for line in table
                       if line["lock"].replace("\\", "").startswith(lock))
            alone = self.call("report", "--brief", f"out/{row['run']}").stdout
            page = self.call("report", "--format", "html", f"out/{row['run']}").stdout
            for shown in (cell, re.search(r"latency +p50 .*", alone)[0],
                          re.search(r"p50 latency</dt><dd>.*", page)[0]):
                self.assertAlmostEqual(nanoseconds(shown), p50, delta=p50 / 100, msg=shown)
            timeline = (self.path / "out" / row["run"] / "timeline.jsonl").read_text()
            self.assertIn("operation_p50_ns", timeline)
        self.assertEqual(rows[OPTIMISTIC]["safety_class"], "transaction")
        self.assertIn("whole operation", brief)

    def test_clients_that_got_nothing_are_counted_and_not_ranked(self):
        brief, rows = self.table(
            "--scenarios", "stock", "--locks", "mysql/for_update,redis/redisson", "--clients", "99",
            "--set", "load.instances=1", "--set", "load.think=0s", "--connections", "pool(10)",
            "--wait", "30s", "--hold", "10ms", "--duration", "6s")
        unserved = rows["redis/redisson"]["unserved_clients"]
        self.assertGreater(unserved, 50)
        self.assertEqual(rows["mysql/for_update"]["unserved_clients"], 0)
        for text in (brief, self.saved("table.md"), self.saved("report.html")):
            self.assertIn(f"({unserved} unserved)", text)
            self.assertNotRegex(text, "Lowest p99 latency[^.]*redis/redisson")

    def test_a_fixed_rate_compares_success_and_latency(self):
        brief, rows = self.table(
            "--scenarios", "stock", "--locks", f"mysql/for_update,{OPTIMISTIC}", "--set",
            "max_retries=0", "--set", "load.loop=poisson", "--sweep", "rate=100/s,167/s",
            "--duration", "3s")
        review = self.saved("table.md")
        self.assertNotRegex(brief + review, "Highest TPS|optimistic.?_version may be faster")
        if rows[OPTIMISTIC]["valid"]:
            self.assertRegex(brief, rf"Attempts fail at rate=\S+: {OPTIMISTIC} has a success rate")

    def test_the_grants_of_a_job_that_writes_cover_the_whole_operation(self):
        done = self.call("run", "stock", "--on", self.mysql.url, "--lock", OPTIMISTIC, "--set",
                         "max_retries=0", "--duration", "2s", "--brief", "--out", "out")
        (file,) = self.path.glob("out/*/run.json")
        p50 = json.loads(file.read_text())["writes"]["operation"]["of_grants"]["p50_ns"]
        shown = re.search(r"grants only +p50 .*", done.stdout)[0]
        self.assertAlmostEqual(nanoseconds(shown), p50, delta=p50 / 100)

    def test_the_timeline_has_no_latency_once_the_stock_is_sold_out(self):
        self.call("run", "stock", "--on", self.mysql.url, "--lock", "mysql/for_update", "--set",
                  "resource.stock=5", "--duration", "3s", "--out", "out")
        (file,) = self.path.glob("out/*/timeline.jsonl")
        lines = [json.loads(line) for line in file.read_text().splitlines()]
        last = [line for line in lines if line["granted"] > 0][-1]
        self.assertEqual((last["committed"], last["operation_p50_ns"]), (0, None))

    def test_the_short_form_of_faults_names_a_reimplementation(self):
        done = self.call("faults", "holder_killed", "--locks", "redis/redisson", "--repeats", "1",
                         "--brief", "--out", "out")
        self.assertNotIn("| ---", done.stdout)
        self.assertIn("own retries after a fault: redis/redisson", " ".join(done.stdout.split()))

    def test_a_run_says_that_its_lock_is_a_reimplementation(self):
        sentence = "reimplementation of Redisson, without its own retries after a fault"
        for lock, options in (("redisson", ["--brief"]), ("redisson", []), ("lua", ["--brief"])):
            done = self.call("run", "small.yaml", "--on", self.redis.url, "--lock", lock, *options)
            self.assertEqual(sentence in " ".join(done.stdout.split()), lock == "redisson")
            self.assertEqual("Details:" in done.stdout, bool(options))
            self.assertEqual(bool(re.search(r"(?m)^verdict ", done.stdout)), not options)
        refused = self.call("run", "small.yaml", "--on", "memory:", "--brief", "--verbose")
        self.assertEqual(refused.returncode, 2)


if __name__ == "__main__":
    main()
