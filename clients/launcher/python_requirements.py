"""Usage: python_requirements.py REQUIREMENTS ENTRY

Decides whether a requirements file has to be installed, and writes into the cache entry:

requirements.txt  the requirements, with nested files included and editable ones made ordinary,
                  because pip cannot install those into a target folder
constraints.txt   the constraints, likewise
local             the paths of local libraries, relative to the folder of REQUIREMENTS
missing           the requirements that the interpreter's own packages do not satisfy
inputs            the metadata files of the packages that satisfy the others
"""

from __future__ import annotations

import importlib
import os
import re
import sys
from pathlib import Path
from urllib.parse import unquote

OPTION = re.compile(r"(-[rcef]|--(?:requirement|constraint|editable|find-links))[\s=]*(.+)")
REQUIREMENT = re.compile(r"(\w[\w.-]*)\s*(?:\[.*\])?\s*(?:==\s*([\w.+!]+)(?=\s|$)|[=<>~!(]|$)")
ARCHIVES = (".whl", ".zip", ".tar.gz", ".tgz")


def local_path(requirement: str) -> str | None:
    text = re.sub(r"\$\{(\w+)\}", lambda m: os.environ.get(m[1], m[0]), requirement)
    text = re.sub(r"^[\w.-]+\s*(\[.*\])?\s*@\s*", "", text)
    text = re.split(r"[\[;#]|\s--", text)[0].strip().strip("\"'")
    if text.startswith("file:"):
        return unquote(re.sub(r"^file:(//(localhost)?)?", "", text))
    is_path = text.startswith(".") or "/" in text or text.endswith(ARCHIVES)
    return text if is_path and "://" not in text else None


class Plan:
    def __init__(self, first: Path) -> None:
        self.folder = first.parent
        self.seen: set[tuple[Path, str]] = set()
        names = ("requirements.txt", "constraints.txt", "local", "missing", "inputs")
        self.files: dict[str, list[str]] = {name: [] for name in names}
        self.read(first, "requirements.txt")

    def read(self, file: Path, into: str) -> None:
        if (file.resolve(), into) in self.seen:
            return
        self.seen.add((file.resolve(), into))
        data = file.read_bytes()
        text = data.decode("utf-16" if data[:2] in (b"\xff\xfe", b"\xfe\xff") else "utf-8-sig")
        for line in re.sub(r"\\\r?\n", "", text).splitlines():
            content = re.sub(r"(^|\s)#.*", "", line).strip()
            if content:
                self.add_line(content, file.parent, into)

    def add_line(self, line: str, folder: Path, into: str) -> None:
        match = OPTION.fullmatch(line)
        option, value = (match[1].lstrip("-")[0], match[2]) if match else ("", line)
        nested = folder / os.path.expandvars(value.strip("\"'"))
        if option in ("r", "c") and "://" not in value:
            self.read(nested, into if option == "r" else "constraints.txt")
        elif option == "f" and nested.exists():
            path = os.path.relpath(nested, self.folder)
            self.files[into].append(f'--find-links "{path}"')
            self.files["local"].append(path)
        elif option == "e" or not line.startswith("-"):
            is_bare_folder = option == "e" and re.fullmatch(r"[\w-]+(\[.*\])?", value)
            self.add_requirement(f"./{value}" if is_bare_folder else value, into)
        else:
            self.files[into].append(line)
            if option == "r":
                self.files["missing"].append(line)

    def add_requirement(self, line: str, into: str) -> None:
        self.files[into].append(line)
        path = local_path(line)
        if path is not None:
            self.files["local"].append(path)
        elif not self.is_satisfied(line.partition(" --")[0], is_needed=into == "requirements.txt"):
            self.files["missing"].append(line)

    def installed_version(self, name: str) -> str | None:
        try:
            if sys.version_info[:2] == (3, 7):
                return str(importlib.import_module("pkg_resources").get_distribution(name).version)
            found = importlib.import_module("importlib.metadata").distribution(name)
        except Exception:  # the two modules have different errors for a missing package
            return None
        folder = getattr(found, "_path", name)
        self.files["inputs"] += [f"{folder}/METADATA", f"{folder}/PKG-INFO"]
        return str(found.version)

    def is_satisfied(self, line: str, *, is_needed: bool) -> bool:
        """An installed package never satisfies a URL, because it may be from another one."""
        match = REQUIREMENT.match(line.partition(";")[0].strip())
        if not match:
            return False
        version = self.installed_version(match[1])
        try:
            parsed = importlib.import_module("pip._vendor.packaging.requirements").Requirement(line)
            if parsed.marker and not parsed.marker.evaluate():
                return True
            if version is not None:
                return bool(parsed.specifier.contains(version, prereleases=True))
        except (ImportError, ValueError):  # without pip, only exact versions are compared
            if ";" in line:
                return True
        return not is_needed if version is None else match[2] in (None, version)


if __name__ == "__main__":
    try:
        plan = Plan(Path(sys.argv[1]))
    except (OSError, UnicodeError) as error:
        sys.exit(f"lockmark: {error}")
    for file_name, lines in plan.files.items():
        Path(sys.argv[2], file_name).write_text("".join(f"{n}\n" for n in lines), encoding="utf-8")
