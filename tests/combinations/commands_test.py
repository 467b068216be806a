"""Runs every command once, with a real Redis server if it needs one.

Usage: commands_test.py BINARY CLASS
"""
import json
import re
import sys
import tempfile
import unittest

from workspace import Workspace, redis_server


class CommandCase(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.url = f"redis://127.0.0.1:{cls.enterClassContext(redis_server())}"

    def setUp(self):
        self.space = Workspace(self.enterContext(tempfile.TemporaryDirectory()))

    def text(self, command, statuses=(0,)):
        return self.space.output(*command.split(), statuses=statuses)

    def result(self, command, statuses=None):
        return json.loads(self.text(f"{command} --format json --out out", statuses))

    def saved_runs(self):
        return [json.loads(file.read_text()) for file in self.space.path.glob("out/**/run.json")]


class Commands(CommandCase):
    def test_every_command_is_in_the_name_of_a_test(self):
        commands = re.findall(r"(?m)^  ([a-z]+)  ", self.text("--help"))
        self.assertIn("gate", commands)
        names = [*vars(Commands), *vars(AgentCommands)]
        tested = {word for name in names for word in name.split("_")}
        self.assertEqual(set(commands) - tested, set())

    def test_run_and_report(self):
        run = self.result(f"run small.yaml --on {self.url}")
        self.assertGreater(run["samples"], 0)
        self.assertEqual(run["verdict"]["violations"], 0)
        [folder] = self.space.path.glob("out/*/run.json")
        self.assertEqual(json.loads(self.text(f"report {folder.parent} --format json")), run)

    def test_table(self):
        rows = self.result(f"table --on {self.url} --scenarios small.yaml --repeats 1 "
                           "--locks redis/lua,redis/redisson")
        self.assertCountEqual([row["lock"] for row in rows], ["redis/lua", "redis/redisson"])

    def test_capacity(self):
        # Four keys that are held for 5 ms allow at most 800 grants per second.
        study = self.result(f"capacity small.yaml --on {self.url} --slo p90<500ms --want 5000/s "
                            "--budget 20s --probe 4s --cell 4s")
        self.assertEqual(study["answer"]["verdict"], "NO")

    def test_gate(self):
        gate = self.result(f"gate small.yaml --on {self.url} --quick --candidate lock=faulty/"
                           "redis/lua --candidate options.two_holders=1", statuses=(1,))
        self.assertGreater(gate["violations"], 0)

    def test_faults(self):
        self.result(f"faults holder_killed --on {self.url} --locks redis/lua "
                    "--set stop.duration=5s")
        [run] = self.saved_runs()
        self.assertTrue(run["faults"])
        self.assertEqual(run["verdict"]["violations"], 0)

    def test_claims(self):
        [claim] = self.result("claims 3a")
        self.assertEqual(claim["claim"], "3a")
        self.assertTrue(all(experiment["runs"] for experiment in claim["experiments"]))

    def test_init_and_audit(self):
        self.text("init python client")
        audit = self.result(f"audit --on {self.url} --client client/my_lock.py --case exclusion.*")
        self.assertIn("PASS", [case["result"] for case in audit["cases"]])

    def test_try(self):
        self.assertIn("SET NX PX", self.text("try --out out", statuses=None))
        self.assertTrue((self.space.path / "out/report.html").exists())

    def test_doctor_and_clean(self):
        self.assertIn("redis/lua", self.text(f"doctor {self.url}"))
        self.assertIn("nothing", self.text(f"clean {self.url}").lower())

    def test_up_status_and_down(self):
        self.addCleanup(self.space.call, "down")
        [url] = set(re.findall(r"redis://[\d.:]+", self.text("up redis")))
        self.assertIn(url, self.text("status"))
        self.text("down")
        self.assertNotIn(url, self.space.call("status").stdout)

    def test_list_job_fetch_help_man_and_completion(self):
        for command, word in (("list", "etcd/mutex"), ("job show contended", "hold"),
                              ("fetch", "redisson"), ("help gate", "--candidate"),
                              ("man", ".TH"), ("completion bash", "capacity")):
            self.assertIn(word, self.text(command), command)


class AgentCommands(CommandCase):
    def test_invitation_agent_and_merge(self):
        self.text("invitation --out secret")
        coordinator = self.space.start(
            "run", "small.yaml", "--on", self.url, "--duration", "10m", "--agents", "1",
            "--listen", "127.0.0.1:0", "--identity", "secret/identity")
        self.addCleanup(coordinator.communicate)
        self.addCleanup(coordinator.kill)
        address = next(found[1] for line in coordinator.stderr
                       if (found := re.search(r"--join (\S+)", line)))
        agent = self.space.start("agent", "--join", address, "--invitation", "secret/invitation",
                                 "--keep", "parts")
        self.addCleanup(agent.kill)
        measuring = (line for line in coordinator.stderr if "measuring" in line)
        self.assertTrue(next(measuring) and next(measuring))
        coordinator.kill()
        self.assertIn("lost the connection", self.space.finish(agent).stderr)
        [part] = (self.space.path / "parts").iterdir()
        self.text(f"merge {part} --out out", statuses=(3,))
        [run] = self.saved_runs()
        self.assertGreater(run["samples"], 0)


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1] + sys.argv[2:])
