"""Usage: python_requirements.py PROJECT ENTRY

Decides whether the requirements of the project in a folder have to be installed. They come from
its requirements.txt, or else from its pyproject.toml. Writes into the cache entry:

requirements.txt  the requirements, with nested files included and editable ones made ordinary,
                  because pip cannot install those into a target folder
constraints.txt   the constraints, likewise
local             the paths of local libraries, relative to PROJECT
missing           the requirements that the interpreter's own packages do not satisfy
inputs            the metadata files of the packages that satisfy the others, and other manifests
roots             the folders besides PROJECT and its src from which the project's code is imported
"""

from __future__ import annotations

import contextlib
import importlib
import os
import re
import sys
from pathlib import Path
from urllib.parse import unquote

from python_dependencies import packaging_module
from python_project import Project, normalized, provide_pip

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


def metadata_folders(site: Path, name: str) -> list[Path]:
    """The .dist-info or .egg-info folders of a package that is installed in site."""
    stem = re.compile(rf"{re.escape(normalized(name))}(-\d.*)?")
    named = (path for path in site.glob("*.*-info") if stem.fullmatch(normalized(path.stem)))
    return [*sorted(named), *site.glob("EGG-INFO")]


class Plan:
    def __init__(self, folder: Path) -> None:
        self.folder = folder
        self.seen: set[tuple[Path, str]] = set()
        names = ("requirements.txt", "constraints.txt", "local", "missing", "inputs", "roots")
        self.files: dict[str, list[str]] = {name: [] for name in names}
        project = Project(folder)
        self.files["roots"] += map(str, project.import_roots())
        self.files["inputs"] += map(str, project.manifests)
        if (folder / "requirements.txt").is_file():
            self.read(folder / "requirements.txt", "requirements.txt")
        else:
            self.add_declared(project)

    def add_declared(self, project: Project) -> None:
        for line in project.requirements():
            name, is_url, _ = line.partition("@")
            # The project's own tool has installed a URL, and may have needed credentials for it.
            if not is_url or not self.installed_version(re.split(r"[\s\[]", name)[0]):
                self.add_requirement(line, "requirements.txt")
        if self.files["requirements.txt"]:
            for line in project.locked_versions():
                self.add_requirement(line, "constraints.txt")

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
        # found.files is no help: system packages often have no list of their files.
        with contextlib.suppress(NotImplementedError):  # the package is not in a folder
            for folder in metadata_folders(Path(str(found.locate_file(""))), name):
                self.files["inputs"] += [f"{folder}/METADATA", f"{folder}/PKG-INFO"]
        return str(found.version)

    def is_satisfied(self, line: str, *, is_needed: bool) -> bool:
        """An installed package never satisfies a URL, because it may be from another one."""
        match = REQUIREMENT.match(line.partition(";")[0].strip())
        if not match:
            return False
        version = self.installed_version(match[1])
        try:
            parsed = packaging_module("requirements").Requirement(line)
            if parsed.marker and not parsed.marker.evaluate():
                return True
            if version is not None:
                return bool(parsed.specifier.contains(version, prereleases=True))
        except (ImportError, ValueError):  # without a parser, only exact versions are compared
            if ";" in line:
                return True
        return not is_needed if version is None else match[2] in (None, version)


if __name__ == "__main__":
    provide_pip()
    try:
        plan = Plan(Path(sys.argv[1]))
    except (OSError, ValueError) as error:
        sys.exit(f"lockmark: {error}")
    for file_name, lines in plan.files.items():
        Path(sys.argv[2], file_name).write_text("".join(f"{n}\n" for n in lines), encoding="utf-8")
