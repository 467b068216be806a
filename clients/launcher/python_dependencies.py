"""Usage: python_dependencies.py FILE [REQUIREMENTS ROOT...] | python_dependencies.py -m MODULE

Lists the modules that a Python adapter loads, in the format of describe.sh. It resolves them as
this interpreter would, but runs none of them. Published packages are followed through their
declared requirements, and other code through its import statements. Each ROOT is a folder from
which the code of the adapter's project is imported.
"""

from __future__ import annotations

import ast
import importlib
import importlib.util
import itertools
import os
import re
import sys
import sysconfig
from collections.abc import Iterator
from importlib.machinery import PathFinder
from pathlib import Path
from typing import Any

MAX_SCANNED_FILES = 2000
NAME_AND_EXTRAS = re.compile(r"(\w[\w.-]*)\s*(?:\[(.*?)\])?\s*(?:[=<>~!@(;]|$)")
EXTRA_MARKER = re.compile(r"""\bextra\s*==\s*["'](.*?)["']""")
CHANGES_PATH = re.compile(rb"^[^#\n]*\b(sys\.path\s*(\.(ins|app|ext)|\[.*=|\+?=)|addsitedir)",
                          re.MULTILINE)
LOADERS = ("import_module", "__import__", "spec_from_file_location", "run_path", "run_module")
BUILT_IN = ("__main__", *sys.builtin_module_names)
STANDARD_LIBRARY = Path(sysconfig.get_path("stdlib"))


def optional_module(name: str) -> Any:
    try:
        return importlib.import_module(name)
    except ImportError:
        return None


METADATA = optional_module("importlib.metadata")


def packaging_module(name: str) -> Any:
    """A module of the packaging library, or else of pip's private copy. May raise ImportError."""
    # A project can have its own module named packaging, which must not run.
    spec = importlib.util.find_spec("packaging")
    folders = list(spec.submodule_search_locations or []) if spec else []
    is_library = all(PathFinder.find_spec(part, folders) for part in ("markers", "specifiers"))
    public = optional_module(f"packaging.{name}") if is_library else None
    return public or importlib.import_module(f"pip._vendor.packaging.{name}")


def normalized(name: str) -> str:
    return re.sub(r"[-_.]+", "_", name).lower()


def modules_of(package: Any) -> set[str]:
    """The top-level modules of an installed package."""
    names = (package.read_text("top_level.txt") or "").split()
    if not names:
        names = re.findall(r"^(\w+)(?:/.*)?\.py,", package.read_text("RECORD") or "", re.MULTILINE)
    found = {name for name in names if name.isidentifier() and not name.startswith("__")}
    return found - {"test", "tests", "docs", "examples"} or {normalized(package.metadata["Name"])}


def owner_of(module: str, folder: Path) -> Any:
    """The installed package in the folder that provides the module, or None."""
    if METADATA is None:
        return None
    same_name = METADATA.distributions(name=module, path=[str(folder)])
    everything = METADATA.distributions(path=[str(folder)])
    candidates = (p for p in itertools.chain(same_name, everything) if p.metadata["Name"])
    return next((package for package in candidates if module in modules_of(package)), None)


def applies(marker: str) -> bool:
    try:
        return bool(packaging_module("markers").Marker(marker).evaluate())
    except (ImportError, ValueError):
        return True


def python_files(path: Path) -> Iterator[Path]:
    if path.suffix == ".py":
        yield path
    for folder, children, names in os.walk(path):
        children[:] = sorted(name for name in children if name.isidentifier())
        yield from (Path(folder, name) for name in sorted(names) if name.endswith(".py"))


def loaded_by(call: ast.Call) -> str | None:
    """The module that a call loads: "" if its name is computed, and None for other calls."""
    function = getattr(call.func, "attr", getattr(call.func, "id", ""))
    if function not in LOADERS:
        return None
    name = getattr(call.args[0], "value", None) if call.args else None
    return name if isinstance(name, str) and function in LOADERS[:2] else ""


class Search:
    def __init__(self, folder: Path, *, lists_own_files: bool) -> None:
        # The folder stays out of sys.path, where its modules could replace those of this script.
        self.path = [str(folder), *sys.path[1:]]
        # lockmark itself finds the sources beside an adapter file.
        self.own_folder = None if lists_own_files else folder
        self.project_roots: list[Path] = []
        self.modules: set[str] = set()
        self.packages: set[tuple[str, str]] = set()
        self.scanned = 0

    def scan(self, file: Path) -> None:
        try:
            text = file.read_bytes()
            tree = ast.parse(text)
        except (OSError, SyntaxError, ValueError):
            return  # the interpreter cannot import it either
        if CHANGES_PATH.search(text):
            print(f"gap\t{file.name} changes sys.path")
        for node in ast.walk(tree):
            names: list[str] = []
            if isinstance(node, ast.Import):
                names = [alias.name for alias in node.names]
            elif isinstance(node, ast.ImportFrom) and node.module and node.level == 0:
                names = [node.module]
            elif isinstance(node, ast.Call):
                loaded = loaded_by(node)
                if loaded == "":
                    print(f"gap\t{file.name} computes the name of a module that it loads")
                names = [loaded] if loaded else []
            for name in names:
                self.add_module(name.partition(".")[0])

    def scan_all(self, name: str, paths: list[Path]) -> None:
        for file in itertools.chain.from_iterable(map(python_files, paths)):
            self.scanned += 1
            if self.scanned > MAX_SCANNED_FILES:
                print(f"gap\t{name} has too many files to follow their imports")
                return
            self.scan(file)

    def add_module(self, name: str) -> None:
        if name in self.modules or name in BUILT_IN or not name.isidentifier():
            return
        self.modules.add(name)
        # An editable installation may have a finder instead of an entry in the path.
        spec = PathFinder.find_spec(name, self.path) or importlib.util.find_spec(name)
        if spec is None or not (spec.has_location or spec.submodule_search_locations):
            return
        archive = getattr(spec.loader, "archive", None)
        places = [archive] if archive else spec.submodule_search_locations or [str(spec.origin)]
        paths = [Path(place).absolute() for place in places if os.path.exists(place)]
        if not paths or paths[0].parent == STANDARD_LIBRARY or "lib-dynload" in paths[0].parts:
            return
        folder = paths[0].parent
        if folder == self.own_folder and paths[0].suffix in ("", ".py"):
            self.scan_all(name, paths)
            return
        if folder in self.project_roots and paths[0].suffix in ("", ".py"):
            # Agents get the project's code, but not its data files or its installation's metadata.
            files = itertools.chain.from_iterable(map(python_files, paths))
            print("dependency", name, "", *files, sep="\t")
            self.scan_all(name, paths)
            return
        package = owner_of(name, folder)
        version = package.version if package else ""
        print("dependency", name, version, *paths, sep="\t")
        if package:
            self.add_requirements(package, "")
        is_installed = package and (package.read_text("RECORD") or "-packages" in folder.name)
        if name != "lockmark" and (not is_installed or package.read_text("direct_url.json")):
            self.scan_all(name, paths)

    def add_requirements(self, package: Any, extras: str) -> None:
        key = (normalized(package.metadata["Name"]), extras)
        if key in self.packages:
            return
        self.packages.add(key)
        for line in package.requires or []:
            match = NAME_AND_EXTRAS.match(line)
            marker = line.partition(";")[2]
            extra = EXTRA_MARKER.search(marker)
            if not match:
                continue
            if extra:
                # A library tends to use a package such as redis[hiredis] whenever it is installed.
                wanted = [match[1], *extras.replace(",", " ").split()]
                if normalized(extra[1]) not in map(normalized, wanted):
                    continue
            elif marker and not applies(marker):
                continue
            other = self.find(match[1])
            if other:
                for module in sorted(modules_of(other)):
                    self.add_module(module)
                self.add_requirements(other, match[2] or "")

    @staticmethod
    def find(name: str) -> Any:
        return next(iter(METADATA.distributions(name=name)), None) if METADATA else None

    def add_listed(self, requirements: Path) -> None:
        """Adds the versions of packages that nothing imports by name, such as plug-ins."""
        for line in requirements.read_text(encoding="utf-8").splitlines():
            match = NAME_AND_EXTRAS.match(line)
            package = self.find(match[1]) if match else None
            marker = line.partition(" --")[0].partition(";")[2]
            if not match or not package or (marker and not applies(marker)):
                continue
            if modules_of(package) & self.modules:
                self.add_requirements(package, match[2] or "")
            else:
                print("dependency", normalized(match[1]), package.version, sep="\t")


def main(arguments: list[str]) -> None:
    if METADATA is None:
        print("gap\tPython 3.7 cannot list the requirements of installed packages")
    if arguments[0] == "-m":
        Search(Path.cwd(), lists_own_files=True).add_module(arguments[1].partition(".")[0])
        return
    file = Path(arguments[0]).resolve()
    search = Search(file.parent, lists_own_files=False)
    search.project_roots = [Path(os.path.abspath(root)) for root in arguments[2:]]
    search.scan(file)
    for requirements in arguments[1:2]:
        search.add_listed(Path(requirements))


if __name__ == "__main__":
    main(sys.argv[1:])
