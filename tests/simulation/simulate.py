#!/usr/bin/env python3
"""Plays seeds of a command in the simulator, and prints every wrong number or verdict."""
import argparse
import contextlib
import dataclasses
import itertools
import json
import multiprocessing
import os
import pty
import random
import re
import subprocess
import sys
import tempfile
from collections import Counter
from functools import partial
from pathlib import Path

import command_oracle
import explanation_oracle
import generator
import load_shapes
import noisy_hosts
import peaks
import planted_causes
import steady_state
import writes
from finding_oracle import EITHER, MUST
from record import Record

# These draw their own cases, and have their own oracles.
EXPERIMENTS = {"noisy_run": noisy_hosts.play_run, "noisy_gate": noisy_hosts.play_gate,
               "noisy_capacity": noisy_hosts.play_capacity, "cause": planted_causes.play_cause,
               "slow_generator": noisy_hosts.play_slow_generator,
               "shared_core": noisy_hosts.play_shared_core,
               "busy_neighbor": noisy_hosts.play_busy_neighbor,
               "root_cause": planted_causes.play_root_cause,
               "pool_before_server": planted_causes.play_pool_before_server,
               "peak": peaks.play_peak, "write": writes.play_run,
               "write_capacity": writes.play_capacity, "shape": load_shapes.play_shape,
               "steady": steady_state.play_short_run,
               "explain": explanation_oracle.play_system}


def run_in_terminal(command, **options):
    ours, theirs = pty.openpty()
    output = b""
    with subprocess.Popen(command, stdout=theirs, stderr=theirs, **options) as child:
        os.close(theirs)
        with contextlib.suppress(OSError):  # a closed terminal reports an error, not an end
            while chunk := os.read(ours, 65536):
                output += chunk
    os.close(ours)
    return child.returncode, re.sub(r"\x1b\[[0-9;?]*[A-Za-z]", "", output.decode())


class Played:
    """One command, what it printed and saved, and the record of each of its runs."""

    def __init__(self, program, case, folder):
        folder.mkdir(parents=True)
        (folder / "world.json").write_text(json.dumps(case.world()))
        (folder / "job.yaml").write_text(json.dumps(case.job))
        self.case, self.out = case, folder / "out"
        command = [program, *case.arguments, "--out", "out", "--quiet"]
        if case.seed % 3 == 0:
            command.append("--verbose")
        self.status, self.text = run_in_terminal(
            command, cwd=folder, stdin=subprocess.DEVNULL, env={"TERM": "xterm", "COLUMNS": "100"})
        if self.status < 0:
            raise RuntimeError(f"{case.command} of seed {case.seed} ended with signal {-self.status}: {self.text}")
        self.runs = []
        for file in sorted(self.out.rglob("run.json")) if case.world()["records"] else []:
            run = json.loads(file.read_text())
            if (recorded := folder / f"{run['run']['id']}.json").exists():
                self.runs.append((Record(json.loads(recorded.read_text()), case), run))
        self.conclusion = self.saved(f"{case.command}_verdict.json")
        if case.command == "run" and self.runs:
            self.conclusion = self.runs[0][1]["conclusion"]

    def raw_record(self, run):
        return json.loads((self.out.parent / f"{run['run']['id']}.json").read_text())

    def saved(self, name):
        return next((json.loads(file.read_text()) for file in self.out.rglob(name)), None)


def play_experiment(program, name, keep, seed):
    numbers = itertools.count()
    with tempfile.TemporaryDirectory(prefix="lockmark-simulation-") as scratch:
        def play_case(case):
            folder = Path(keep or scratch) / f"{name}-{seed}" / str(next(numbers))
            played = Played(program, case, folder)
            if keep:
                print(case, played.text, sep="\n")
            return played

        problems, seen = EXPERIMENTS[name](random.Random(f"{name} {seed}"), seed, play_case)
    return problems, Counter(seen)


def play(program, command, keep, seed):
    """Returns the seed's problems, and counts of what the oracle expected."""
    if command in EXPERIMENTS:
        return play_experiment(program, command, keep, seed)
    case = generator.case_of(command, seed)
    with tempfile.TemporaryDirectory(prefix="lockmark-simulation-") as scratch:
        folder = Path(keep or scratch) / f"{command}-{seed}"
        played = Played(program, case, folder)
        problems, expectations = command_oracle.judge(played)
        seen = Counter({name for e in expectations for name in e if e[name] == MUST})
        if keep:
            print(case, played.text, expectations, sep="\n")
        if command == "run" and seen and (relative := generator.relative_of(case)):
            again, _ = command_oracle.judge(Played(program, relative, folder / "relative"))
            problems += [f"{p} (with a harmless fault or other traffic)" for p in again]
        if command == "run" and case.stalls and case.limit and played.status == 1:
            calm = Played(program, dataclasses.replace(case, stalls=[]), folder / "calm")
            problems += command_oracle.check_stalls(played, calm)
    undecided = {f"either: {name}" for e in expectations for name in e if e[name] == EITHER}
    seen.update([*undecided, "some either"] if undecided else [])
    return problems, seen


def play_seeds(program, command, seeds, jobs=1, keep=None):
    """Returns a report for each seed that has a problem, and the summed counts."""
    reports, seen = [], Counter()
    with multiprocessing.Pool(jobs) as pool:
        results = pool.imap(partial(play, Path(program).resolve(), command, keep), seeds)
        for seed, (problems, counts) in zip(seeds, results, strict=True):
            seen += counts
            if problems:
                reports.append("".join(f"{command} {seed}: {p}\n" for p in problems) + "  replay: "
                               f"tests/simulation/simulate.py {program} {command} {seed} --keep kept")
    return reports, seen


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("program", help="the path of simulated_lockmark")
    parser.add_argument("command", choices=[*generator.COMMANDS, *EXPERIMENTS])
    parser.add_argument("seed", type=int)
    parser.add_argument("--count", type=int, default=1, help="number of consecutive seeds")
    parser.add_argument("--jobs", type=int, default=os.cpu_count())
    parser.add_argument("--keep", metavar="FOLDER", help="print each case and keep its files")
    options = parser.parse_args()
    seeds = range(options.seed, options.seed + options.count)
    reports, seen = play_seeds(options.program, options.command, seeds, options.jobs, options.keep)
    print(*reports, f"{len(reports)} of {len(seeds)} seeds were wrong. Expected: {dict(seen)}",
          sep="\n")
    sys.exit(bool(reports))


if __name__ == "__main__":
    main()
