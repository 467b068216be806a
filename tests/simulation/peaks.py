"""The default table's peak, against a sweep over every power of two on a warm server.

A model server may start cold, slow down under many clients, be far away, or be the user's own.
"""
import json

from generator import NEVER, Case, draw_lock

SWEEP = [4, 8, 16, 32, 64, 128, 256, 512, 1024, 2048]
TOLERANCE = 0.1


def draw_system(draw, seed):
    lock = {**draw_lock(draw), "order": draw.choice(["fifo", "poll"]), "quota": 0,
            "rtt": 10 ** draw.uniform(-3.4, -1.3), "service": draw.uniform(0.0001, 0.0005),
            "coherency": draw.choice([0, 10 ** draw.uniform(-3.3, -1.7)])}
    if seed % 5 == 4:
        # Only a trial with more than 64 clients can show this defect.
        lock["defect"] = {"kind": "two_holders", "scope": "client", "victims": list(range(64, 256)),
                          "rate": 1, "start": 0, "end": NEVER}
        return lock, "mysql/model", "local:mysql"
    return lock, *[("mysql/model", "local:mysql"), ("mysql/model", "mysql://me@model.invalid/db"),
                   ("zookeeper/model", "local:zookeeper")][seed % 3]


def play_peak(draw, seed, play):
    lock, name, target = draw_system(draw, seed)

    def table(server, *options):
        arguments = ["table", "--on", target, "--locks", name, *options]
        return play(Case("table", seed, arguments, {}, {name: server}, records=False))

    cold = draw.uniform(0.3, 2.5) / lock["service"] if "zookeeper" in name else 0
    played = table({**lock, "cold_requests": cold}, *(["--hold", "50ms"] if lock["defect"] else []))
    runs = [json.loads(file.read_text()) for file in played.out.rglob("run.json")]
    if any(run["verdict"]["violations"] for run in runs):
        return [] if played.status == 1 else ["verdict: a violation in a trial is lost"], ["violation"]
    if lock["defect"]:
        return [], []
    most = 1024 if target.startswith("local:") else 64
    if any(run["run"]["instances"] * run["run"]["clients_per_instance"] > most for run in runs):
        return [f"harm: more than {most} connections"], []

    swept = table(lock, "--scenarios", "peak", "--sweep", "clients=" + ",".join(map(str, SWEEP)),
                  "--repeats", "1", "--duration", "3", "--set", "warmup=300ms").saved("table.json")
    truth = {row["clients"]: row["tps"] for row in swept if (row["success_rate"] or 0) >= 0.99}
    peak = next(row for row in played.saved("table.json") if row["scenario"] == "peak")
    is_bound = "tps" in peak["bound_metrics"]
    owed = max(tps for clients, tps in truth.items() if clients <= most or not is_bound)
    problems = []
    if abs(peak["tps"] / owed - 1) > TOLERANCE or peak["intervals"]["tps"][0] < (1 - 2 * TOLERANCE) * owed:
        problems.append(f"peak: {peak['tps']:.0f} with {peak['clients']} clients, but the sweep has {truth}")
    if is_bound and max(tps for clients, tps in truth.items() if 4 * clients <= most) >= 0.99 * owed:
        problems.append(f"mark: the curve is level, but {peak['reasons']}")
    if {trial["run"] for trial in peak["peak_search"]}.intersection(peak["runs"]):
        problems.append("bias: a trial counts as a measurement")
    return problems, ["bound" if is_bound else "plain"]
