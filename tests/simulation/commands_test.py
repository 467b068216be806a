"""Fixed seeds of every simulated command: commands_test.py SIMULATED_LOCKMARK [CLASS...]

CMakeLists.txt makes a test of each class, and they should take about equally long.
"""
import sys
import unittest

from simulate import play_seeds

FINDINGS = {"violation", "stuck", "unserved", "errors", "many errors", "lost locks"}
# Cases that only one seed in several hundred draws, such as a refusal that ends with a lease.
RARE_SEEDS = [785, 3185, 4168, 4185, 4585, 10281, 10295, 10336, 11595, 11827, 12088, 12593, 12941,
              13115, 13901, 14062, 14087, 14289, 14406, 14457, 14913, 15206, 15347, 15476, 15587,
              16725, 18113, 30877, 31048, 31109, 31383, 31619, 43272, 43453, 44122, 46587, 47759, 51356]


class Commands(unittest.TestCase):
    def play(self, command, seeds):
        reports, seen = play_seeds(sys.argv[1], command, seeds)
        self.assertFalse(reports, "\n" + "\n".join(reports))
        return seen


class Runs(Commands):
    def test_run(self):
        seeds = range(350)
        seen = self.play("run", seeds)
        self.assertLessEqual(FINDINGS, seen.keys(), "some seed must demand each finding")
        for name in FINDINGS:
            self.assertLessEqual(seen[f"either: {name}"], len(seeds) / 10, name)

    def test_rare_runs(self):
        self.play("run", RARE_SEEDS)


class Studies(Commands):
    def test_table(self):
        self.play("table", range(10))

    def test_the_peak_of_a_table_is_that_of_a_warm_server(self):
        self.assertEqual(self.play("peak", [*range(10), 15]).keys(), {"plain", "bound", "violation"})

    def test_writes(self):
        seen = self.play("write", range(80))
        self.assertLessEqual({"lost_updates", "oversold", "sold_out", "rejected", "in_doubt"}, seen.keys())
        self.assertLessEqual({"early_release", "stale_read", "two_holders"}, seen.keys())

    def test_capacity_with_writes_several_keys_and_mixes(self):
        self.assertEqual(self.play("write_capacity", [*range(7), 39]).keys(), {"YES", "NO"})

    def test_ramps_of_clients_and_limited_retries(self):
        self.play("shape", range(16))

    def test_a_short_run_has_the_steady_success_rate(self):
        self.play("steady", range(6))

    def test_faults(self):
        self.play("faults", range(20))

    def test_gate(self):
        self.play("gate", [*range(8), 13, 21, 181])

    def test_capacity(self):
        self.play("capacity", range(8))


class Causes(Commands):
    def test_healthy_systems_get_a_plain_pass_on_a_mildly_noisy_host(self):
        seen = self.play("noisy_run", [*range(80), 189, 379, 60337])
        self.assertGreaterEqual(seen["plain"], 0.95 * seen["mild"], seen)

    def test_no_run_that_the_load_generator_limited_passes_as_exact(self):
        seen = self.play("slow_generator", range(40))
        self.assertGreaterEqual(seen["light exact"], 16, seen)
        self.assertGreaterEqual(seen["heavy bound"], 10, seen)
        self.play("shared_core", range(12))

    def test_a_starved_machine_is_blamed_only_if_the_run_needed_its_cores(self):
        self.play("busy_neighbor", range(12))

    def test_clear_questions_get_an_answer_on_a_mildly_noisy_host(self):
        seen = self.play("noisy_gate", range(4)) + self.play("noisy_capacity", range(6))
        self.assertEqual(seen["answered"], seen["asked"], seen)

    def test_a_planted_cause_is_named_and_its_advice_helps(self):
        self.play("cause", range(80))

    def test_a_pool_is_not_blamed_for_a_queue_at_the_server(self):
        self.play("pool_before_server", range(8))

    def test_a_dead_process_a_stop_or_a_bad_node_comes_before_its_effects(self):
        self.play("root_cause", range(56))

    def test_rare_explanations(self):
        """A full key beside a full pool, a stall beside a busy key, and clients that queue."""
        self.play("explain", [10551, 12668, 13688, 13796, 14037, 16245, 16544, 16730, 16800, 17017, 17838,
                              18441, 18840, 18996, 19088, 19512])


class Explanations(Commands):
    def test_explanations_survive_their_experiment_and_name_most_limits(self):
        seen = self.play("explain", range(150))
        self.assertGreaterEqual(seen["named"], 0.7 * seen["limited"], seen)
        self.assertGreaterEqual(seen["named with what-if"], 0.9 * seen["limited"], seen)


if __name__ == "__main__":
    unittest.main(argv=[sys.argv[0], *sys.argv[2:]])
