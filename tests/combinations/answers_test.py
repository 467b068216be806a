"""The good answers that users wait for: a gate's PASS, capacity's YES, and a survived failover."""
import json
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))
from support import Case, main


def blames_host(study):
    """If other tests take the CPU in the middle of a search, its steps contradict each other."""
    cause = study.get("answer", {}).get("cause")
    return cause == "load_generator" or (cause == "unsteady" and study["limited_by_harness"])


class Studies(Case):
    def answer_of(self, command):
        """A study that blames its host has no answer, so it is repeated."""
        for attempt in range(3):
            done = self.call(*command.split(), "--on", "local:redis", "--format", "json",
                             "--set", "wait=30s", "--set", "command_timeout=30s",
                             "--out", f"study-{attempt}")
            if done.returncode != 3 or not blames_host(json.loads(done.stdout)):
                break
        self.assertEqual(done.returncode, 0, done.text)
        return json.loads(done.stdout)

    def test_a_gate_passes_a_harmless_change(self):
        # The long round trip makes scheduling noise a small part of the acquire time.
        gate = self.answer_of(
            "gate uncontended --lock redis/set_nx_px --candidate lease=20s --set rtt=100ms "
            "--metrics acquire_p50,success_rate --set load.instances=2 --set warmup=0s "
            "--set floor=0s --set stop.duration=500ms --set stop.samples=24 --set stop.at_most=20s")
        self.assertEqual(gate["verdict"], "PASS")

    def test_capacity_confirms_a_low_rate(self):
        study = self.answer_of(
            "capacity many_keys --keys unique --want 20/s --slo p50<900ms --cell 4s --budget 1m "
            "--require yes")
        self.assertEqual(study["answer"]["verdict"], "YES")


class Failovers(Case):
    def survives(self, topology, lock, fault):
        """Returns run.json. The run lasts until grants have continued well beyond the fault."""
        (self.path / "job.yaml").write_text(f"""
            load: {{instances: 2, clients: 1, think: 30ms}}
            keys: one
            hold: 50ms
            lease: 5s
            session_timeout: 30s
            holder: careful
            warmup: 0s
            floor: 0s
            give_up_after: 90s
            faults: [{{{fault}, at: 1s}}]
            stop: {{duration: 5s, owner_changes: 200, at_most: 200s}}
        """)
        done, [run] = self.run_unstalled("job.yaml", "--on", f"local:{topology}", "--lock", lock)
        self.assertTrue(run["run"]["complete"], done.text)
        self.assertNotEqual(run["verdict"]["progress"]["state"], "stuck", done.text)
        [injected] = run["faults"]
        self.assertIsNotNone(injected["recovery_ns"], done.text)
        return run

    def test_redis(self):
        # Replication is asynchronous, so a violation would be a true result.
        run = self.survives("redis-sentinel", "redis/lua", "do: kill, who: master")
        self.assertGreater(run["longest_gap"]["length_ns"], 1e9)

    def test_zookeeper(self):
        run = self.survives("zookeeper-3", "zookeeper/sequential", "do: kill, who: leader")
        self.assertEqual(run["verdict"]["violations"], 0)

    def test_etcd(self):
        run = self.survives("etcd-3", "etcd/mutex", "do: kill, who: leader")
        self.assertEqual(run["verdict"]["violations"], 0)

    def test_mysql(self):
        self.survives("mysql-replicated", "mysql/for_update", "do: fail_over, who: master")

    def test_postgres(self):
        self.survives("postgres-replicated", "postgres/for_update", "do: fail_over, who: master")


if __name__ == "__main__":
    main()
