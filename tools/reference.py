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
REGION = re.compile(r"^(<!-- tools/reference: (\S+) -->\n).*?^<!-- end -->", re.M | re.S)

# metrics.md describes these labels once, because nearly every metric has them.
RUN_LABELS = {"backend", "lock", "topology", "scenario"}
# The values of all other labels depend on the run or the build.
ENUM_LABELS = {"bound", "cause", "direction", "kind", "outcome", "part", "percentile", "phase",
               "reason", "side", "state", "verdict"}
UNITS = {"_seconds": "seconds", "_bytes_total": "bytes", "_per_second": "1/s", "_ratio": "ratio"}

Json = dict[str, Any]
Row = tuple[str, ...]


def code(*names: str) -> str:
    return ", ".join(f"`{name}`" for name in dict.fromkeys(names) if name)


def prose(text: str) -> str:
    """Escapes Markdown syntax outside code spans."""
    return re.sub(r"(`[^`]*`)|\*|<(?=[A-Za-z/])", lambda found: found[1] or "\\" + found[0], text)


def wrap(text: str) -> str:
    return textwrap.fill(text, 100, break_long_words=False, break_on_hyphens=False)


def blocks(*parts: str) -> str:
    return "\n\n".join(part for part in parts if part)


def table(head: Sequence[str], rows: Iterable[Row]) -> str:
    def line(cells: Sequence[str]) -> str:
        return "| " + " | ".join(" ".join(c.split()).replace("|", "\\|") for c in cells) + " |"

    body = [line(row) for row in rows]
    return "\n".join([line(head), "|---" * len(head) + "|", *body]) if body else ""


def name_table(title: str, entries: list[Json]) -> str:
    return table([title, "Description"], [(code(e["name"]), prose(e["help"])) for e in entries])


def setting_row(setting: Json) -> Row:
    return (code(setting["name"]), code(setting["default"]), prose(setting["values"]),
            prose(setting["help"]))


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
    entries = re.findall(r"^\.TP\n(.*)((?:\n[^.].*)*)", roff, re.M)
    rows = [(code(from_roff(term)), prose(from_roff(text))) for term, text in entries]
    return [row for row in rows if "--help" not in row[0]]


def commands(man: str) -> str:
    usages, summaries, options = {}, {}, {}
    for synopsis in from_roff(man_section(man, "SYNOPSIS")).split(".PP\n")[1:]:
        command, *words = synopsis.splitlines()
        kept = [word for word in words if not word.startswith("[-")]
        rest = ["[OPTIONS]"] if kept != words else []
        usages[command.split()[1]] = " ".join([command, *kept, *rest])
    for section in man_section(man, "COMMANDS").split(".SS lockmark ")[1:]:
        name, summary = from_roff(section).splitlines()[:2]
        summaries[name] = prose(summary[0].upper() + summary[1:].rstrip(".") + ".")
        options[name] = man_entries(section)
    # A separate table is worth the indirection only for several options of several commands.
    groups = by_owners({name: [row for row in rows if row[0].startswith("`-")]
                        for name, rows in options.items()}).items()
    shared = {names: rows for names, rows in groups if len(names) > 1 and len(rows) > 2}
    head = ["Argument or option", "Description"]
    index = [(f"[`{name}`](#lockmark-{name})", text) for name, text in summaries.items()]
    parts = [table(["Command", "Description"], index), "## Global options",
             table(head, man_entries(man_section(man, "OPTIONS")))]
    for name, rows in options.items():
        common = [row for names, group in shared.items() if name in names for row in group]
        parts += [f"## lockmark {name}", summaries[name], f"    {usages[name]}",
                  table(head, [row for row in rows if row not in common])]
        if common:
            flags = code(*(row[0].strip("`").split()[0].rstrip(",") for row in common))
            parts.append(wrap(f"[Shared options](#shared-options): {flags}."))
    parts.append("## Shared options")
    for names, rows in shared.items():
        parts += [f"For {code(*names)}:", table(head, rows)]
    return blocks(*parts)


def lock_details(locks: list[Json]) -> str:
    rows = [(code(lock["lock"]), prose(lock["summary"]), code(*lock["topologies"]))
            for lock in locks]
    parts = [table(["Lock", "Description", "Topologies"], rows)]
    options = {lock["lock"]: [setting_row(o) for o in lock["options"]] for lock in locks}
    for names, group in by_owners(options).items():
        parts += [wrap(f"Options for {code(*names)}:"),
                  table(["Option", "Default", "Values", "Description"], group)]
    return blocks(*parts)


def opening_comment(yaml: str) -> str:
    comment = re.split(r"^(?!#)", yaml, maxsplit=1, flags=re.M)[0]
    return prose(" ".join(line.lstrip("# ") for line in comment.splitlines()))


def scenarios(declared: Json) -> str:
    parts = []
    for name in dict.fromkeys(row["name"] for row in declared["scenarios"]):
        rows = [row for row in declared["scenarios"] if row["name"] == name]
        locks = code(*(lock for row in rows for lock in row["locks"].split()))
        topologies = code(*(each for row in rows for each in row["topologies"].split()))
        parts += [f"### {name}", wrap(opening_comment(declared["jobs"][f"faults/{name}"])),
                  wrap(f"Locks: {locks}. Topologies: {topologies}.")]
    return blocks(*parts)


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


def schema_type(node: Json) -> str:
    if "$ref" in node:
        name = node["$ref"].split("/")[-1]
        return f"[{name}](#{name})"
    if "anyOf" in node:
        return " or ".join(schema_type(choice) for choice in node["anyOf"])
    if "enum" in node:
        return code(*node["enum"])
    names = [node["type"]] if isinstance(node["type"], str) else node["type"]
    return " or ".join(f"array of {schema_type(node['items'])}" if name == "array" else name
                       for name in names)


def schema_rows(node: Json, prefix: str = "") -> Iterator[Row]:
    for name, field in node.get("items", node).get("properties", {}).items():
        if "description" not in field:
            raise ValueError(f"{prefix}{name} has no description in run.schema.json")
        yield code(prefix + name), schema_type(field), prose(field["description"])
        yield from schema_rows(field, prefix + name + ("[]." if "items" in field else "."))


def schema_fields(schema: Json) -> str:
    head = ["Field", "Type", "Description"]

    def sections(nodes: Json) -> Iterator[str]:
        for name, node in nodes.items():
            yield blocks(f"### {name}", wrap(prose(node["description"])),
                         table(head, schema_rows(node)) or f"Type: {schema_type(node)}.")

    nested = {name: node for name, node in schema["properties"].items() if any(schema_rows(node))}
    scalars = {name: node for name, node in schema["properties"].items() if name not in nested}
    return blocks(table(head, schema_rows({"properties": scalars})), *sections(nested),
                  "## Shared types", *sections(schema["$defs"]))


def regions(programs: Path) -> dict[str, str | None]:
    """Returns the text of each region, or None for a region that this build cannot generate."""
    environment = {name: value for name, value in os.environ.items()
                   if not name.startswith(("LOCKMARK_", "COLUMNS"))}

    def output(program: str, *arguments: str) -> str:
        return subprocess.check_output([programs.resolve() / program, *arguments],
                                       env=environment, encoding="utf-8").strip()

    declared = json.loads(output("reference_dump"))
    schema = json.loads((ROOT / "results/schema/run.schema.json").read_text(encoding="utf-8"))
    backends = defaultdict(list)
    for lock in json.loads(output("lockmark", "list", "--format", "json")):
        backends[lock["lock"].split("/")[0]].append(lock)
    jobs = [(code(name), opening_comment(yaml))
            for name, yaml in declared["jobs"].items() if not name.startswith("faults/")]
    readers = [(code(write), code(read)) for write, read in declared["readers"].items() if read]
    return {
        "commands": commands(output("lockmark", "man")) if declared["agents"] else None,
        "exit-statuses": f"```\n{output('lockmark', 'help', 'exit-status')}\n```",
        "job-keys": table(["Key", "Default", "Values", "Description"],
                          map(setting_row, declared["keys"])),
        "jobs": table(["Job", "Description"], jobs),
        "workloads": name_table("Workload", declared["workloads"]),
        "read-locks": table(["Write lock", "Read lock"], readers),
        "topologies": name_table("Topology", declared["topologies"]),
        "scenarios": scenarios(declared),
        "locks": output("lockmark", "list", "--format", "md"),
        **{f"locks-{name}": lock_details(locks) for name, locks in backends.items()},
        "metrics": table(["Metric", "Type", "Unit", "Additional labels", "Description"],
                         map(metric_row, declared["metrics"])),
        "result-metrics": table(["Metric", "Type", "Unit", "Additional labels", "Description"],
                                map(metric_row, declared["result_metrics"])),
        "results": name_table("Name", declared["results"]),
        "run-json": schema_fields(schema),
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
