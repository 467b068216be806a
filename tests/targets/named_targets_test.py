"""A target that the user names is tested, or the command says why it is not."""
import json
import subprocess
import sys
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1] / "support"))
from support import ROOT, Case, Servers, main

TABLE = ("table", "--scenarios", "small.yaml", "--locks", "redis/lua", "--repeat", "1")
FAULTS = ("faults", "holder_killed", "--locks", "redis/lua")


class Targets(Case):
    def call_on(self, command, *targets):
        """Returns the process and the topologies in its result."""
        done = self.call(*command, "--format", "json", *(f"--on={t}" for t in targets))
        self.assert_passed_or_noisy(done)
        return done, {row["topology"] for row in json.loads(done.stdout)}


class Quick(Targets):
    def test_unused_targets_are_named_and_similar_ones_stay_apart(self):
        redis = self.enterContext(Servers("redis"))
        for command, other in ((TABLE, "?tls=no"), (FAULTS, "/1")):
            with self.subTest(command[0]):
                done, tested = self.call_on([*command, "--topologies", "[re]*"], redis.url,
                                            redis.url + other, "local:etcd", "local:mysql")
                self.assertEqual(len(tested), 2, tested)
                self.assertIn("etcd is not tested, because it fits none", done.text)
                self.assertIn("mysql is not tested, because --topologies", done.text)

    def test_a_misspelled_target_is_an_error(self):
        for command in (TABLE, FAULTS):
            done = self.call(*command, "--on", "local:redis", "--on", "local:reddis")
            self.assertEqual(done.returncode, 2, done.text)
            self.assertIn("unknown local topology 'reddis'", done.text)

    def test_valkey_gets_the_scenarios_of_redis(self):
        # An unknown version needs no download, and only a target that has runs is started.
        done = self.call(*FAULTS, "--on", "local:valkey@0.1")
        self.assertIn("unknown server version 'valkey@0.1'", done.text)

    def test_commands_with_one_target_refuse_two(self):
        for command in ("run small.yaml", "gate small.yaml", "audit", "doctor", "clean", "claims"):
            done = self.call(*command.split(), "--on", "local:redis", "--on", "memory:")
            self.assertEqual(done.returncode, 2, done.text)
            self.assertIn("--on", done.text)

    def test_a_gate_names_a_target_that_both_sides_replace(self):
        gate = self.start("gate", "small.yaml", "--quick", "--on", "local:redis",
                          "--baseline", "on=memory:", "--candidate", "on=memory:")
        self.assertTrue(any("local:redis is not tested" in line for line in gate.stderr))


class Extended(Targets):
    def test_faults_run_on_valkey(self):
        subprocess.run([ROOT / "deploy/servers", "valkey@9.1"], check=True)
        _, tested = self.call_on(FAULTS, "local:redis", "local:valkey@9.1")
        self.assertEqual(tested, {"redis", "valkey@9.1"})


if __name__ == "__main__":
    main()
