#!/usr/bin/env python3
"""Regenerates the marked regions of docs/reference/*.md from lockmark's declarations.

Build the CMake targets lockmark and reference_dump first. A region lies between the lines
"<!-- tools/reference: NAME -->" and "<!-- end -->". All other text is left unchanged.
"""
import argparse
import difflib
import json
import os
import re
import subprocess
import sys
import textwrap
from collections import defaultdict
from collections.abc import Iterable, Iterator, Sequence
from pathlib import Path
from typing import Any

ROOT = Path(__file__).resolve().parent.parent
REGION = re.compile(r"^(<!-- tools/reference: (\S+) -->\n).*?^<!-- end -->",
                    re.MULTILINE | re.DOTALL)

# metrics.md describes these labels once, because nearly every metric has them.
RUN_LABELS = {"backend", "lock", "topology", "scenario"}
# The values of all other labels depend on the run or the build.
ENUM_LABELS = {"bound", "cause", "direction", "kind", "outcome", "part", "percentile", "phase",
               "reason", "side", "state", "verdict"}
UNITS = {"_seconds": "seconds", "_bytes_total": "bytes", "_per_second": "1/s", "_ratio": "ratio"}
# The options of third-party libraries and of test locks are left to `lockmark list --verbose`.
OPTIONS_ONLY_NAMED = re.compile(r"faulty/|exec/(?!lock$)")

Json = dict[str, Any]
Row = tuple[str, ...]


def code(*names: str) -> str:
    return ", ".join(f"`{name}`" for name in dict.fromkeys(names) if name)


def prose(text: str) -> str:
    """Escapes Markdown syntax outside code spans."""
    return re.sub(r"(`[^`]*`)|\*|<(?=[A-Za-z/])", lambda found: found[1] or "\\" + found[0], text)


def wrap(text: str, indent: str = "") -> str:
    return textwrap.fill(text, 100, subsequent_indent=indent, break_long_words=False,
                         break_on_hyphens=False)


def definitions(rows: Iterable[Row]) -> str:
    return "\n".join(wrap(f"* {term}: {' '.join(text.split())}", "  ") for term, text in rows)


def blocks(*parts: str) -> str:
    return "\n\n".join(part for part in parts if part)


def table(head: Sequence[str], rows: Iterable[Row]) -> str:
    def line(cells: Sequence[str]) -> str:
        return "| " + " | ".join(" ".join(c.split()).replace("|", "\\|") for c in cells) + " |"

    body = [line(row) for row in rows]
    return "\n".join([line(head), "|---" * len(head) + "|", *body]) if body else ""


def name_table(title: str, entries: list[Json]) -> str:
    return table([title, "Description"], [(code(e["name"]), prose(e["help"])) for e in entries])


def job_key_row(key: Json) -> Row:
    """Shortens the values to their range or format, which job-keys.md explains once."""
    values = re.sub(r"^a (whole number|duration) from |^a (name|value)$", "", key["values"])
    if "lognormal(" in values:
        values = "a [distribution](#time-distributions)"
    return code(key["name"]), code(key["default"]), prose(values), prose(key["help"])


def by_owners(rows_of: dict[str, list[Row]]) -> dict[Row, list[Row]]:
    """Groups identical rows by the commands or locks that have them."""
    owners = defaultdict(list)
    for owner, rows in rows_of.items():
        for row in rows:
            owners[row].append(owner)
    groups = defaultdict(list)
    for row, names in owners.items():
        groups[tuple(names)].append(row)
    return dict(groups)


def from_roff(text: str) -> str:
    characters = {"-": "-", "e": "\\", "&": "", "(aq": "'", "(ga": "`", "(dq": '"', "(ti": "~",
                  "(ha": "^", "fB": "", "fI": "", "fR": ""}
    return re.sub(r"\\(\(..|f.|.)", lambda found: characters[found[1]], text)


def man_section(man: str, title: str) -> str:
    return man.split(f"\n.SH {title}\n")[1].split("\n.SH ")[0]


def man_entries(roff: str) -> list[Row]:
    entries = re.findall(r"^\.TP\n(.*)((?:\n[^.].*)*)", roff, re.MULTILINE)
    rows = [(code(from_roff(term)), prose(from_roff(text))) for term, text in entries]
    return [row for row in rows if "--help" not in row[0]]


def usages(man: str) -> dict[str, str]:
    lines = {}
    for synopsis in from_roff(man_section(man, "SYNOPSIS")).split(".PP\n")[1:]:
        command, *words = synopsis.splitlines()
        kept = [word for word in words if not word.startswith("[-")]
        rest = ["[OPTIONS]"] if kept != words else []
        lines[command.split()[1]] = " ".join([command, *kept, *rest])
    return lines


def command_regions(man: str) -> dict[str, str]:
    """Describes each option once: under its command, or among the shared options."""
    summaries, options = {}, {}
    for section in man_section(man, "COMMANDS").split(".SS lockmark ")[1:]:
        name, summary = from_roff(section).splitlines()[:2]
        summaries[name] = prose(summary[0].upper() + summary[1:].rstrip(".") + ".")
        options[name] = [(term, text.partition("; the built-in jobs are")[0])
                         for term, text in man_entries(section)]
    groups = by_owners({name: [row for row in rows if row[0].startswith("`-")]
                        for name, rows in options.items()})
    shared = {names: rows for names, rows in groups.items() if len(names) > 1}
    shared_rows = {row for rows in shared.values() for row in rows}

    own = [wrap(", ".join(f"[`{name}`](#lockmark-{name})" for name in summaries)),
           "## Global options", definitions(man_entries(man_section(man, "OPTIONS")))]
    for name, usage in usages(man).items():
        own += [f"## lockmark {name}", summaries[name], f"    {usage}",
                definitions(row for row in options[name] if row not in shared_rows)]
    common = [blocks(wrap(f"For {code(*names)}:"), definitions(shared[names]))
              for names in sorted(shared, key=len, reverse=True)]
    return {"commands": blocks(*own), "shared-options": blocks(*common)}


def lock_row(lock: Json, common_features: list[str]) -> Row:
    description = lock["algorithm" if lock["lock"].startswith("exec/") else "summary"]
    features = ", ".join(name for name in lock["features"] if name not in common_features)
    row = (code(lock["lock"]), prose(description.removeprefix("a reimplementation of ")),
           lock["safety_class"], features)
    return (*row, f"{lock['commands']} ({lock['round_trips']})") if "commands" in lock else row


def lock_table(locks: list[Json]) -> str:
    common = [name for name in locks[0]["features"]
              if all(name in lock["features"] for lock in locks)]
    rows = [lock_row(lock, common) for lock in locks]
    head = ["Lock", "Description", "Safety", "Features", "Commands (round trips)"]
    return blocks(table(head[:max(map(len, rows))], rows),
                  f"All also have: {', '.join(common)}." if common else "")


def lock_topologies(locks: list[Json]) -> str:
    groups = by_owners({lock["lock"]: [tuple(lock["topologies"])] for lock in locks})
    if len(groups) == 1:
        return f"Topologies: {code(*locks[0]['topologies'])}."
    rows = [("All others" if len(names) > len(locks) / 2 else code(*names), code(*groups[names][0]))
            for names in sorted(groups, key=len)]
    return blocks("Topologies:", definitions(rows))


def lock_options(locks: list[Json]) -> str:
    def row(option: Json) -> Row:
        default = f"; default {code(option['default'])}" if option["default"] else ""
        return f"{code(option['name'])} ({prose(option['values'])}{default})", prose(option["help"])

    groups = by_owners({lock["lock"]: [row(o) for o in lock["options"]] for lock in locks})
    return definitions((f"{term} for {code(*names)}", text)
                       for names, rows in groups.items() for term, text in rows)


def lock_option_names(locks: list[Json]) -> str:
    groups = by_owners({lock["lock"]: [tuple(o["name"] for o in lock["options"])]
                        for lock in locks if lock["options"]})
    return definitions((code(*names), code(*rows[0])) for names, rows in groups.items())


def lock_details(locks: list[Json]) -> str:
    named = [lock for lock in locks if OPTIONS_ONLY_NAMED.match(lock["lock"])]
    described = [lock for lock in locks if lock not in named]
    parts = [lock_table(locks), lock_topologies(locks)]
    if options := lock_options(described):
        parts += ["Options:", options]
    if names := lock_option_names(named):
        parts += ["`lockmark list --verbose LOCK` describes these options:", names]
    return blocks(*parts)


def override_table(overrides: list[Json]) -> str:
    def sessions(locks: str) -> str:
        if re.fullmatch(r"\w+/\* resource.target", locks):
            return "All"
        return code(*locks.split()) or "Housekeeping"

    groups = defaultdict(list)
    for each in overrides:
        groups[each["value"], sessions(each["locks"]), prose(each["reason"])].append(each["name"])
    return table(["Setting", "Value", "Sessions", "Reason"],
                 [(code(*names), *rest) for rest, names in groups.items()])


def job_summary(yaml: str) -> str:
    """The first sentence of the job's opening comment."""
    comment = re.split(r"^(?!#)", yaml, maxsplit=1, flags=re.MULTILINE)[0]
    text = " ".join(line.lstrip("# ") for line in comment.splitlines())
    return prose(re.split(r"(?<=[.?]) ", text)[0])


def scenarios(declared: Json) -> str:
    """Groups the scenarios that run on the same locks and topologies."""
    def union(name: str, field: str) -> str:
        return code(*sorted(word for row in declared["scenarios"] if row["name"] == name
                            for word in row[field].split()))

    names = dict.fromkeys(row["name"] for row in declared["scenarios"])
    groups = by_owners({name: [(union(name, "locks"), union(name, "topologies"))]
                        for name in names})
    return table(["Scenarios", "Locks", "Topologies"],
                 [(code(*group), *rows[0]) for group, rows in groups.items()])


def metric_row(metric: Json) -> Row:
    """The dashboard and metrics tests parse this layout."""
    values = defaultdict(list)
    for label, value in metric["labels"]:
        if label not in RUN_LABELS:
            values[label].append(value)
    labels = [f"`{label}`: {code(*seen)}" if label in ENUM_LABELS else code(label)
              for label, seen in values.items()]
    unit = next((unit for end, unit in UNITS.items() if metric["name"].endswith(end)), "")
    return code(metric["name"]), metric["type"], unit, "; ".join(labels), prose(metric["help"])


def regions(programs: Path) -> dict[str, str | None]:
    """Returns the text of each region, or None for a region that this build cannot generate."""
    environment = {name: value for name, value in os.environ.items()
                   if not name.startswith(("LOCKMARK_", "COLUMNS"))}

    def output(program: str, *arguments: str) -> str:
        return subprocess.check_output([programs.resolve() / program, *arguments],
                                       env=environment, encoding="utf-8").strip()

    declared = json.loads(output("reference_dump"))
    backends = defaultdict(list)
    for lock in json.loads(output("lockmark", "list", "--format", "json")):
        backends[lock["lock"].split("/")[0]].append(lock)
    jobs = [(f"[`{name}`](../../workloads/jobs/{name}.yaml)", job_summary(yaml))
            for name, yaml in declared["jobs"].items() if not name.startswith("faults/")]
    readers = [(code(write), code(read)) for write, read in declared["readers"].items() if read]
    commands = command_regions(output("lockmark", "man"))
    return {
        **{name: text if declared["agents"] else None for name, text in commands.items()},
        "exit-statuses": f"```\n{output('lockmark', 'help', 'exit-status')}\n```",
        "job-keys": table(["Key", "Default", "Values", "Description"],
                          map(job_key_row, declared["keys"])),
        "jobs": table(["Job", "Question"], jobs),
        "workloads": name_table("Workload", declared["workloads"]),
        "read-locks": table(["Write lock", "Read lock"], readers),
        "topologies": name_table("Topology", declared["topologies"]),
        "scenarios": scenarios(declared),
        **{f"locks-{name}": lock_details(locks) for name, locks in backends.items()},
        **{f"overrides-{name}": override_table(all_of_backend)
           for name, all_of_backend in declared["overrides"].items()},
        "metrics": table(["Metric", "Type", "Unit", "Additional labels", "Description"],
                         map(metric_row, declared["metrics"])),
        "result-metrics": table(["Metric", "Type", "Unit", "Additional labels", "Description"],
                                map(metric_row, declared["result_metrics"])),
    }


def stale_pages(folder: Path, texts: dict[str, str | None]) -> Iterator[tuple[Path, str, str]]:
    """Yields the path, current text and regenerated text of each page that differs."""
    pages = {path: path.read_text(encoding="utf-8") for path in sorted(folder.glob("*.md"))}
    marked = {found[2] for page in pages.values() for found in REGION.finditer(page)}
    if unmatched := sorted(marked ^ texts.keys()):
        raise ValueError(f"missing or unknown regions in {folder}: {', '.join(unmatched)}")

    def fill(found: re.Match[str]) -> str:
        text = texts[found[2]]
        return found[0] if text is None else f"{found[1]}\n{text}\n\n<!-- end -->"

    for path, old in pages.items():
        if (new := REGION.sub(fill, old)) != old:
            yield path, old, new


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--check", action="store_true",
                        help="change nothing; print a diff and exit with 1 if a page is stale")
    parser.add_argument("--bin", type=Path, default=ROOT / "build/release/bin", metavar="DIR",
                        help="folder with the built programs (default: build/release/bin)")
    parser.add_argument("--pages", type=Path, default=ROOT / "docs/reference", metavar="DIR",
                        help="folder with the pages (default: docs/reference)")
    options = parser.parse_args()
    for name in ("lockmark", "reference_dump"):
        if not (options.bin / name).exists():
            parser.error(f"{options.bin / name} does not exist; build the CMake target {name}")
    try:
        stale = list(stale_pages(options.pages, regions(options.bin)))
    except (OSError, ValueError, subprocess.CalledProcessError) as error:
        print(f"tools/reference: {error}", file=sys.stderr)
        return 2
    for path, old, new in stale:
        if options.check:
            sys.stdout.writelines(difflib.unified_diff(
                old.splitlines(True), new.splitlines(True), str(path), "regenerated", n=0))
        else:
            path.write_text(new, encoding="utf-8")
            print(f"updated {path}")
    if stale and options.check:
        print(f"The reference is out of date. Run: tools/reference --bin {options.bin}",
              file=sys.stderr)
        return 1
    return 0


if __name__ == "__main__":
    sys.exit(main())
