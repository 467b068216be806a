"""An explicit setting is never dropped, in any command and however it was made.

Each case gives a command a whole job, in a file, with --set, as options, on one side of a gate or
as a sweep. Settings that the command refuses are removed, until it starts. The saved job must then
have every remaining value. Only a value in a file may be left out, with a note that names it.
"""
import contextlib
import itertools
import re
import signal
import sys
import tempfile
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1] / "support"))
from support import Case, Servers, main, wait_for

# Values are spelled as lockmark saves them. Some are the defaults, which must count as well.
COMMON = {
    "lock": "redis/redisson_write", "workload": "mutex", "options.watchdog": "false",
    "load.loop": "closed", "load.instances": "2", "load.clients": "3", "load.threads": "2",
    "load.backlog": "50", "connections": "pool(2)", "prefix": "app:", "keys": "uniform(7)",
    "hold": "2ms", "holder": "careful", "wait": "700ms", "lease": "20s", "renew": "true",
    "retry": "fixed(2ms)", "max_retries": "30", "session_timeout": "9s", "guard": "register",
    "probe": "false", "warmup": "150ms", "cooldown": "true", "stop.samples": "30",
    "stop.owner_changes": "1", "stop.duration": "600ms", "stop.at_most": "7s",
    "command_timeout": "2s", "give_up_after": "6s", "floor": "20ms", "seed": "7",
}
FAULT = {"faults.1.do": "delay", "faults.1.who": "servers", "faults.1.at": "100ms",
         "faults.1.for": "100ms", "faults.1.by": "1ms"}
# What each kind of job adds to COMMON. None removes a key.
JOBS = {
    "closed": {"load.think": "3ms", "reentrancy": "2", "rtt": "1ms", "rtt_jitter": "100us"},
    "open": {"load.loop": "open", "load.rate": "80/s", "load.clients": "1"},
    "poisson": {"load.loop": "poisson", "load.rate": "80/s", "read_share": "0.5", "guard": None},
    "sessions": {"load.loop": "partly_open", "load.rate": "40/s", "load.cycles": "2",
                 "load.think": "3ms"},
    "burst": {"load.burst": "60", "load.think": "3ms"},
    "stages": {"load.loop": "poisson", "load.stages.1.duration": "1s",
               "load.stages.1.target": "90/s"},
    "trace": {"trace.file": "trace.csv", "trace.columns": "time=time,key=key", "trace.speed": "2",
              "trace.from": "100ms", "trace.to": "3s", "load.loop": "poisson",
              "load.rate": "80/s"},
    "steps": {"keys_per_attempt": "2", "key_order": "random", "work": "other_pool",
              "workload": "transaction"},
    "mix": {"operations.a.weight": "3", "operations.a.hold": "1ms", "operations.b.weight": "1"},
    "write": {"resource.write": "locked", "resource.target": "DATABASE", "resource.stock": "900",
              "resource.isolation": "read_committed", "resource.control": "false"},
    "processes": {**FAULT, "participants": "2", "load.threads": None},
}
OPTIONS = {"hold": "--hold", "keys": "--keys", "wait": "--wait", "lease": "--lease",
           "connections": "--connections", "prefix": "--prefix", "load.rate": "--rate",
           "trace.file": "--trace", "trace.columns": "--columns", "trace.speed": "--speed",
           "stop.duration": "--duration", "seed": "--seed", "lock": "--lock"}
COMMANDS = {
    "run": "",
    "table": "--repeats 1",
    "gate": "--quick --baseline give_up_after=6s",
    "capacity": "--slo p50<500ms --budget 20s --cell 4s",
    "faults": "",
}
# The keys that a command accepts in none of these jobs. It must use each other key in some job.
NEVER_USED = {
    "capacity": "load.rate load.burst load.cycles load.think load.stages work read_share faults "
                "resource.stock stop.samples stop.owner_changes stop.duration stop.at_most floor",
}


def group_of(key):
    return re.sub(r"^(options|operations|faults|load\.stages)\..*", r"\1", key)


def saved_settings(file):
    found, group = {}, ""
    for indent, key, value in re.findall(r"(?m)^( *)(\S+): ?(.*)", file.read_text()):
        if not indent:
            group = "" if value else f"{key}."
        if value:
            found[group + key] = value.strip('"')
    return found


def refused_keys(error, settings):
    """The keys that the error's lines begin with, or else those that it mentions."""
    error = re.sub(r"lockmark: not using .*", "", error)
    subjects = re.findall(r"(?m)^(?:lockmark:| ) (?:job\.yaml:\d+: |--\w+ )?([-\w.]+)[:=]", error)
    subjects = re.findall(r"cannot be combined with (--\w+)", error) or subjects
    named = {key for key in settings if key in subjects or OPTIONS.get(key) in subjects}
    return named or {key for key in settings
                     if re.search(rf"(?<![\w.]){re.escape(group_of(key))}\b", error)}


def arguments_for(way, settings):
    """Returns what the job file has, and the arguments."""
    if way == "file":
        return settings, []
    base = {"stop.duration": "500ms"}
    if way == "option":
        given = [key for key in settings if key in OPTIONS]
        return ({**base, **{key: value for key, value in settings.items() if key not in given}},
                [word for key in given for word in (OPTIONS[key], settings[key])])
    if way.startswith("sweep "):
        key = way.split()[1]
        swept = ["--sweep", f"{key}={settings[key]}"] if key in settings else []
        return {**base, **{k: value for k, value in settings.items() if k != key}}, swept
    return base, [word for key, value in settings.items() for word in (way, f"{key}={value}")]


class SettingsCase(Case):
    @classmethod
    def setUpClass(cls):
        cls.redis = cls.enterClassContext(Servers("redis"))
        cls.database = cls.enterClassContext(Servers("postgres"))

    def setUp(self):
        super().setUp()
        rows = (f"{n / 100},item-{n % 4}\n" for n in range(400))
        (self.path / "trace.csv").write_text("time,key\n" + "".join(rows))
        listed = self.call("run", "--help").stdout.partition("Job keys:")[2]
        self.defaults = dict(re.findall(r"(?m)^  ([\w.]+?)(?:\.\*)?(?: = (.*))?$", listed))

    def first_jobs(self, command, in_file, arguments):
        """Returns the process, and the saved jobs up to the one that decides, if it started."""
        out = Path(tempfile.mkdtemp(dir=self.path))
        fault = FAULT if command == "faults" else {}
        (out / "job.yaml").write_text(
            "".join(f"{key}: '{value}'\n" for key, value in {**fault, **in_file}.items()))
        process = self.start(command, out / "job.yaml", *COMMANDS[command].split(), "--on",
                             self.redis.url, *arguments, "--out", out / "runs")

        def jobs():
            found = []
            for run in sorted(out.glob("runs/**/run.json")):
                with contextlib.suppress(FileNotFoundError):  # a gate's private folder
                    found.append(saved_settings(run.with_name("job.yaml")))
            if command == "table":  # it may have further locks
                return [job for job in found if job["lock"] == COMMON["lock"]]
            if command == "capacity":  # the runs before the search only calibrate it
                return found if any(job["load.loop"] != "closed" for job in found) else []
            return found if len(found) >= (2 if command == "gate" else 1) else []

        wait_for(lambda: process.poll() is not None or jobs(), "a saved job")
        process.send_signal(signal.SIGINT)
        done = self.finish(process)
        done.stderr = done.stderr.replace(f"{out}/", "")
        return done, jobs()

    def used_keys(self, command, way, kind):
        settings = {key: value.replace("DATABASE", self.database.url)
                    for key, value in {**COMMON, **JOBS[kind]}.items() if value}
        while True:
            in_file, arguments = arguments_for(way, settings)
            done, jobs = self.first_jobs(command, in_file, arguments)
            if jobs:
                break
            refused = refused_keys(done.stderr, settings)
            self.assertTrue(done.returncode == 2 and refused, done.stderr)
            if "trace.file" in refused:
                refused |= {key for key in settings if key.startswith("trace.")}
            settings = {key: value for key, value in settings.items() if key not in refused}
        job = next(job for job in jobs if command != "capacity" or job["load.loop"] != "closed")
        if command == "gate":  # only one side may have the settings
            job = max(jobs, key=lambda job: sum(item in job.items() for item in settings.items()))
        # Later runs use the following seeds.
        job = {**self.defaults, **job, "seed": min((job["seed"] for job in jobs), key=int)}
        noted = " ".join(re.findall(r"not using (.*?), because", done.stderr)).replace(",", " ")
        dropped = {key: (value, job.get(key)) for key, value in settings.items()
                   if job.get(key) != re.sub(r"(//\w+):\w+@", r"\1:***@", value)}
        if command == "gate" and way != "--set":
            dropped.pop("seed", None)  # the seed of each pair follows from it
        if "--duration" in arguments:  # it stands for all stop conditions
            dropped = {key: values for key, values in dropped.items()
                       if key == "stop.duration" or not key.startswith("stop.")}
        silent = {key: values for key, values in dropped.items() if key not in noted.split()}
        self.assertEqual(silent, {}, done.stderr)
        return {group_of(key) for key in settings if key not in dropped}

    def check(self, cases):
        """Returns the keys that each command and way has used."""
        with ThreadPoolExecutor(3) as pool:
            results = {case: pool.submit(self.used_keys, *case) for case in cases}
        used = {}
        for (command, way, kind), result in results.items():
            with self.subTest(f"{command}, {way}, {kind}"):
                used.setdefault((command, way), set()).update(result.result())
        return used


class Quick(SettingsCase):
    def test_run_uses_every_key(self):
        used = self.check(itertools.product(["run"], ["--set"], JOBS))
        self.assertIn("hold", self.defaults)
        self.assertEqual(used["run", "--set"], set(self.defaults))

    def test_the_other_commands(self):
        self.check([("table", "file", "closed"), ("table", "option", "trace"),
                    ("table", "sweep load.rate", "poisson"), ("gate", "file", "burst"),
                    ("gate", "--candidate", "open"), ("capacity", "--set", "closed"),
                    ("faults", "--set", "stages")])


class Extended(SettingsCase):
    def test_every_command_key_and_way(self):
        used = self.check([*itertools.product(COMMANDS, ["file", "--set", "option"], JOBS),
                           *itertools.product(["gate"], ["--candidate"], JOBS)])
        for command in COMMANDS:
            self.assertEqual(set(self.defaults) - used[command, "--set"],
                             set(NEVER_USED.get(command, "").split()), command)

    def test_a_sweep_over_every_key(self):
        kinds = {key: kind for kind, job in JOBS.items() for key in job if job[key]}
        keys = {**dict.fromkeys(COMMON, "closed"), **kinds}
        del keys["lock"], keys["trace.columns"]  # --locks sweeps one, and the other has commas
        self.check([("table", f"sweep {key}", kind) for key, kind in keys.items()])


if __name__ == "__main__":
    main()
