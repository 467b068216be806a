"""Checks JUnit names and Bencher files against the rules of GitLab and Bencher.

Run with `python3 tests/gate/ci_exports_test.py build/release/bin/lockmark Quick`.
"""
import json
import socket
import sys
import tempfile
import xml.etree.ElementTree as ET
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))
from support import Case, main

GATE = ["gate", "uncontended", "--on", "local:redis", "--lock", "redis/set_nx_px",
        "--metrics", "commands_per_acquire", "--block", "500ms"]


def gitlab_keys(xml):
    """GitLab identifies a case by the hash of these three names."""
    return [f"{suite.get('name')}_{case.get('classname')}_{case.get('name')}"
            for suite in ET.fromstring(xml) for case in suite.iter("testcase")]


def is_bmf(document, version):
    """Whether Bencher's adapter json_v0 or json_v1 accepts the whole document."""
    def is_name(text, limit=64):
        return 0 < len(text.encode()) <= limit

    def are_measures(measures):
        return isinstance(measures, dict) and all(
            is_name(measure) and isinstance(metrics, dict) and len(metrics) <= 8
            and (version == 1 or "value" in metrics)
            and all(is_name(name) and type(value) in (int, float)
                    for name, value in metrics.items())
            for measure, metrics in measures.items())

    def is_entry(entry):
        parameters = entry.get("parameters", {})
        return are_measures(entry.get("measures")) and len(parameters) <= 8 and all(
            is_name(key) and (is_name(value) if isinstance(value, str)
                              else isinstance(value, (int, float)))
            for key, value in parameters.items())

    def is_benchmark(content):
        if version == 0:
            return are_measures(content)
        return isinstance(content, list) and all(map(is_entry, content))

    return all(is_name(name, 1024) and is_benchmark(each) for name, each in document.items())


class Quick(Case):
    def keys(self, *arguments, **options):
        """Runs a command, and returns the keys of its JUnit file, which must all differ."""
        file = self.path / "junit.xml"
        file.unlink(missing_ok=True)
        self.done = self.call(*arguments, "--junit", file, **options)
        self.assertTrue(file.exists(), self.done.text)
        self.xml = file.read_text()
        keys = gitlab_keys(self.xml)
        self.assertEqual(sorted(keys), sorted(set(keys)))
        return keys

    def gate_key(self, words, **options):
        """The key of a gate that stops at an unknown metric, before it connects to anything."""
        [key] = self.keys("gate", *words.split(), "--metrics", "unknown", **options)
        self.assertEqual(self.done.returncode, 2)
        return key

    def closed_port(self):
        reserved = self.enterContext(socket.socket())
        reserved.bind(("127.0.0.1", 0))
        return reserved.getsockname()[1]

    def test_the_bencher_check_rejects_broken_files(self):
        measures = {"latency": {"value": 1}}
        self.assertTrue(is_bmf({"a": measures}, 0) and is_bmf({"a": [{"measures": measures}]}, 1))
        for broken, version in (({"latency": {"value": None}}, 0), ({"latency": {"p99": 1}}, 0),
                                ({"measures": measures}, 1), ([{}], 1),
                                ([{"measures": measures, "parameters": {"lock": "x" * 65}}], 1)):
            self.assertFalse(is_bmf({"a": broken}, version), broken)

    def test_two_gates_keep_their_results_apart(self):
        seen = []
        for version, more in ((0, ["--candidate", "options.release=compare_then_del"]),
                              (1, ["--candidate", "hold=1ms", "--bmf-version", "1"])):
            out = f"v{version}"
            keys = self.keys(*GATE, *more, "--out", out, "--bencher-json", "b.json")
            seen += keys
            if version == 0:  # GitLab shows the content of a failure, but not its attributes.
                self.assertIn("commands_per_acquire", ET.fromstring(self.xml).findall(
                    ".//failure")[-1].text)
            document = json.loads((self.path / "b.json").read_text())
            self.assertEqual(list(document), ["uncontended/commands_per_acquire"])
            self.assertEqual([is_bmf(document, 0), is_bmf(document, 1)], [not version, version])
            [saved] = (self.path / out).glob("gate-*/bencher.json")
            self.assertEqual(json.loads(saved.read_text()), document)
            self.assertEqual(self.keys("report", out), keys)
            self.assertEqual(self.keys("gate", "--resume", out), keys)
            # An error before the first run has the name of the session's case.
            self.assertEqual(self.keys(*GATE, *more, "--otava", "needs-history.csv"), keys[-1:])
        self.assertEqual(len(set(seen)), 4)
        self.assertIn("--bmf-version", self.call(*GATE, "--bmf-version", "2").text)

    def test_each_gate_has_its_own_name(self):
        base = "contended --candidate hold=1ms"
        long = " ".join(f"--set options.a{n}=1" for n in range(20))
        gates = [base, "herd --candidate hold=1ms", "contended --candidate hold=2ms",
                 "contended --baseline hold=1ms", *(f"{base} {more}" for more in (
                     "--lock redis/lua", "--set lock=redis/redisson", "--on local:redis",
                     "--on local:etcd", "--on redis://127.0.0.1:1/1", "--on redis://127.0.0.1:1/2",
                     "--client a/lock.py", "--client b/lock.py", "--clients 4", "--rate 1000000/s",
                     "--rate 2000000/s", "--keys uniform(1000000)", "--keys uniform(2000000)",
                     "--stage 1s:100", "--stage 1s:200", "--history a.jsonl", "--history b.jsonl",
                     "--junit-label a", "--junit-label b",
                     f"{long} --wait 1s", f"{long} --wait 2s"))]
        keys = [self.gate_key(gate) for gate in gates]
        self.assertEqual(sorted(keys), sorted(set(keys)))
        self.assertLessEqual(len(ET.fromstring(self.xml)[0].get("name")), 255)

    def test_sides_with_secrets_are_told_apart(self):
        for name in ("a.py", "b.py"):
            (self.path / name).touch()
        url = f"redis://user:hunter2@127.0.0.1:{self.closed_port()}"
        keys = set()
        for side in ("lock=exec/lock options.command='python3 a.py hunter2'",
                     "lock=exec/lock options.command='python3 b.py hunter2'",
                     f"on={url} lock=redis/lua", f"on={url} lock=redis/redisson"):
            # The baseline has no target, so the gate stops before it starts anything.
            keys.update(self.keys("gate", "contended", "--candidate", side))
            self.assertNotIn("hunter2", self.xml)
        self.assertEqual(len(keys), 4, keys)

    def test_names_are_the_same_in_the_next_pipeline(self):
        keys = set()
        for n, sha in enumerate(("0a1b2c3", "9f8e7d6c" * 5)):
            self.path = Path(tempfile.mkdtemp(dir=self.path))
            words = [f"--on=redis://:secret{n}@127.0.0.1:{self.closed_port()}", f"--commit={sha}",
                     f"--seed={n}", f"--prefix=p{n}", f"--out=out{n}", ("--quick", "--full")[n],
                     f"--candidate=client=/tmp/x{n}/lock.py", f"--history={self.path}/h.jsonl",
                     f"--against=runs/gate-2026010{n}-12000{n}", f"--trace={sha}/job-987654{n}.csv"]
            keys.add(self.gate_key("contended " + " ".join(words[::-1] if n else words)))
            self.assertNotIn(f"secret{n}", self.xml)
        self.assertEqual(len(keys), 1, keys)
        labeled = [self.gate_key(f"contended --junit-label a --hold {n}ms") for n in (1, 2)]
        self.assertEqual(*labeled)

    def test_runs_and_their_reports(self):
        run = ["run", "small.yaml", "--on", "memory:", "--duration", "200ms", "--out"]
        first = self.keys(*run, "a", "--format", "junit")
        self.assertEqual(gitlab_keys(self.done.stdout), first)
        self.assertEqual(self.keys("report", "a"), first)
        self.assertEqual(self.keys(*run, "a"), first)
        self.assertNotEqual(self.keys(*run, "b", "--hold", "1ms"), first)
        self.assertEqual(len(self.keys("report", "a", "b")), 3)

    def test_rows_of_a_table(self):
        table = ["table", "--scenarios", "small.yaml", "--duration", "200ms", "--repeats", "1",
                 "--on", "memory:", "--locks", "memory/lock", "--sweep", "hold=1ms,2ms"]
        keys = self.keys(*table, "--out", "t")
        self.assertEqual([key.rpartition(" at ")[2] for key in keys], ["hold=1ms", "hold=2ms"])
        self.assertEqual(self.keys("report", "t"), keys)

    def test_errors_before_the_first_run(self):
        keys = []
        for command in ("run contended", "table", "capacity contended", "faults holder_killed",
                        "audit"):
            for lock in ("redis/unknown", "redis/other"):
                keys += self.keys(*command.split(), "--on", "memory:", "--lock", lock)
                self.assertTrue(ET.fromstring(self.xml).find(".//error").text)
        self.assertEqual(sorted(keys), sorted(set(keys)))


if __name__ == "__main__":
    main()
