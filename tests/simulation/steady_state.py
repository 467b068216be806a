"""A run that is shorter than its timeout must have the success rate of the steady state."""
import math

from generator import LOCK, TARGET, Case, draw_lock
from number_oracle import outside, steady_success_rate

WAIT = 3
# The key serves about 100 attempts a second, and each of these loads asks for more.
LOADS = [{"instances": 2, "clients": 100},
         {"instances": 2, "clients": 400, "loop": "poisson", "rate": "150/s"},
         {"instances": 2, "clients": 400, "loop": "partly_open", "rate": "75/s", "cycles": 2}]


def play_short_run(draw, seed, play):
    lock = {**draw_lock(draw), "rtt": 0.0004, "order": draw.choice(["lifo", "random"])}

    def run_for(length):
        job = {"load": LOADS[seed % len(LOADS)], "keys": "one", "hold": "10ms", "wait": f"{WAIT}s",
               "warmup": f"{2 * WAIT}s", "seed": seed + 1, "stop": {"duration": f"{length}s"},
               "participants": draw.choice([0, 2])}
        return play(Case("run", seed, ["run", "job.yaml", *TARGET, "--lock", LOCK], job,
                         {LOCK: lock})).runs[0]

    truth = steady_success_rate(run_for(30)[0], WAIT)
    run = run_for(2)[1]
    margin = 3 * math.sqrt(truth * (1 - truth) / run["counts"]["attempts"])
    return list(outside("success rate", run["success_rate"], truth - margin, truth + margin)), []
