"""Exit with status 0 if every package in a requirements file is installed.

Only names and exact versions are compared. Options, paths and conditional lines are ignored.
"""

from __future__ import annotations

import importlib
import re
import sys
from pathlib import Path

REQUIREMENT = re.compile(r"(\w[\w.-]*)\s*(?:\[.*\])?\s*(?:==\s*([\w.+!]+)(?=\s|$)|[=<>~!@]|$)")


def installed_version(name: str) -> str | None:
    try:
        if sys.version_info[:2] == (3, 7):
            return str(importlib.import_module("pkg_resources").get_distribution(name).version)
        return str(importlib.import_module("importlib.metadata").version(name))
    except Exception:  # the two modules have different errors for a missing package
        return None


def is_satisfied(line: str) -> bool:
    match = REQUIREMENT.match(line.partition("#")[0].strip())
    if not match or ";" in line:
        return True
    version = installed_version(match[1])
    return version is not None and match[2] in (None, version)


if __name__ == "__main__":
    sys.exit(0 if all(map(is_satisfied, Path(sys.argv[1]).read_text().splitlines())) else 1)
