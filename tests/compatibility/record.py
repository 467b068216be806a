#!/usr/bin/env python3
"""Records a release for compatibility_test.py: record.py NAME BINARY SOURCE_TREE

Writes releases/NAME. The stored files are the release's own output, with the description of the
host replaced. Use an idle machine, because the stored runs must be valid.
"""
import json
import re
import shutil
import sys
import tempfile
from pathlib import Path

import interface

TARGETS = {
    "redis": "redis://user:p%40ss@HOST1/2",
    "redis-sentinel": "redis+sentinel://HOST1,HOST2/main",
    "redis-cluster": "redis+cluster://HOST1,HOST2",
    "redis-clusters": "redis+clusters://HOST1,HOST2",
    "redis-independent": "redis+independent://HOST1,HOST2,HOST3",
    "zookeeper": "zookeeper://user:pass@HOST1/app",
    "zookeeper-3": "zookeeper://HOST1,HOST2,HOST3",
    "etcd": "etcd://user:pass@HOST1",
    "mysql": "mysql://user:pass@HOST1/db",
    "mysql-replicated": "mysql://user@HOST1,HOST2/db",
    "mysql-galera": "mysql+galera://user@HOST1,HOST2/db",
    "postgres": "postgres://user:pass@HOST1/db",
    "postgres-replicated": "postgresql://user@HOST1,HOST2/db",
    "memory": "memory:",
    "exec": "exec:cat",
}
QUERIES = ("password-env=PASSWORD password-file=password tls=yes tls=no tls=yes&verify=no "
           "tls=yes&server-name=a nat=a:1>HOST1 writers=one writers=all sslmode=require "
           "sentinel-user=a&sentinel-password-env=PASSWORD sentinel-password-file=password").split()
LIMITS = ("p50>1s p90>1s p95>=1s p99>1s p99.9>1s p99.99>1s max>1s tps<5 tps<=5/s success_rate<99% "
          "handoff_p50>1s handoff_p99>1s commands>9 round_trips>9 violations>0").split()

# More results to store, if the release has the command. `results` holds one folder for each.
RESULTS = {
    "table": "--on local:redis --locks redis/lua --locks redis/setnx --repeats 1",
    "capacity": "hot_lock --on local:redis --slo p90<100ms --set hold=2ms --budget 20s --cell 4s",
    "faults": "holder_killed --locks redis/lua --topologies redis --set stop.duration=5s",
    "claims": "3a",
    "audit": "--on local:redis --lock redis/setnx --case acquire.*",
}


def candidate_arguments(lockmark):
    """Yields URL forms, limits and lock options to try. Those that the release accepts are kept."""
    for url in TARGETS.values():
        yield f"--on {url}"
        if url.startswith("redis"):
            yield f"--on {url.replace('redis', 'rediss')}"
        if "HOST" in url:
            yield from (f"--on {re.sub(':[^:/]*@', '@', url)}?{query}" for query in QUERIES)
    yield from (f"--on memory: --fail {limit}" for limit in LIMITS)
    for lock in json.loads(lockmark.output("list", "--format", "json")):
        url = next(TARGETS[name] for name in lock["topologies"] + ["exec"] if name in TARGETS)
        for option in lock["options"]:
            for value in sorted({option["default"], *re.findall(r"[\w.]+", option["values"])}):
                yield f"--on {url} --set lock={lock['lock']} --set options.{option['name']}={value}"


def shipped_jobs(lockmark, source):
    listed = lockmark.call("job", "list").stdout
    jobs = {name: lockmark.output("job", "show", name) for name in re.findall(r"(?m)^\S+", listed)}
    for file in (source / "workloads/jobs").rglob("*.yaml"):
        jobs[str(file.relative_to(source / "workloads/jobs").with_suffix(""))] = file.read_text()
    return {name: re.sub(r"(?m)^ *#.*\n| +#.*", "", text) for name, text in jobs.items()}


def write_results(lockmark):
    for command, arguments in RESULTS.items():
        if f"\n  {command} " in lockmark.output("--help"):
            done = lockmark.call(command, *arguments.split(), "--out", f"results/{command}")
            assert done.returncode != 2, done.stderr


def anonymized(text, host, directory):
    """The host's name is replaced only as a whole value, because it may be part of a word."""
    text = re.sub(f'(?<=[">]){re.escape(host["name"])}(?=["<])', "example", text)
    text = text.replace(host["kernel"], "example").replace(host["cpu_model"], "example")
    return text.replace(str(directory), "/example")


def store_files(lockmark, release):
    host = json.loads(lockmark.read("run/*/run.json"))["provenance"]["host"]
    for pattern in ("run/*/*", "table/[0-9]*/*", "table/table_runs.json", "gate/*/gate.json",
                    "gate/*/*/run.json", "faults/*/run.json", "history.jsonl",
                    "results/**/*.json", "results/**/*.csv", "results/**/accept.txt"):
        for file in lockmark.directory.glob(pattern):
            text = file.read_text(encoding="utf-8")
            must_be_valid = file.name == "run.json" and not pattern.startswith("results")
            assert not must_be_valid or json.loads(text)["verdict"]["valid"], file
            text = anonymized(text, host, lockmark.directory)
            stored = release / file.relative_to(lockmark.directory)
            stored.parent.mkdir(parents=True, exist_ok=True)
            stored.write_text(text, encoding="utf-8")


def record(name, binary, source):
    release = Path(__file__).parent / "releases" / name
    shutil.rmtree(release, ignore_errors=True)
    with tempfile.TemporaryDirectory() as directory:
        lockmark = interface.Lockmark(binary, directory)
        found = interface.outputs(lockmark)
        write_results(lockmark)
        store_files(lockmark, release)
        found["names"] = interface.names(lockmark)
        found["metrics"] = interface.documented_metrics(source)
        found["jobs"] = shipped_jobs(lockmark, Path(source))
        found["arguments"] = [a for a in candidate_arguments(lockmark)
                              if lockmark.refusal(a) is None]
    text = json.dumps(found, default=sorted, indent=1, sort_keys=True)
    (release / "interface.json").write_text(text + "\n")


if __name__ == "__main__":
    if len(sys.argv) != 4:
        sys.exit(__doc__)
    record(*sys.argv[1:])
