"""Reads a project's pyproject.toml and lock file, for python_requirements.py."""

from __future__ import annotations

import collections
import contextlib
import glob
import importlib
import importlib.util
import os
import re
import sys
import sysconfig
from collections.abc import Iterator
from pathlib import Path
from typing import Any

# The settings by which build backends name the folder that contains the packages.
ROOT_SETTINGS = (
    "tool.setuptools.package-dir.",
    "tool.setuptools.packages.find.where",
    "tool.poetry.packages.from",
    "tool.pdm.build.package-dir",
    "tool.maturin.python-source",
    "tool.uv.build-backend.module-root",
)
HATCH_PACKAGES = ("tool.hatch.build.packages", "tool.hatch.build.targets.wheel.packages")
INDEX_SETTINGS = (
    "tool.uv.index",
    "tool.uv.index-url",
    "tool.uv.extra-index-url",
    "tool.poetry.source",
    "tool.pdm.source",
)


def provide_pip() -> None:
    """Make the parsers inside pip importable in an environment without pip."""
    if importlib.util.find_spec("pip") is None:
        bundled = f"{sysconfig.get_path('stdlib')}/ensurepip/_bundled"
        for folder in (bundled, "/usr/share/python-wheels"):
            sys.path += glob.glob(f"{glob.escape(folder)}/pip-*.whl")


def read_toml(file: Path) -> dict[str, Any]:
    if not file.is_file():
        return {}
    for name in ("tomllib", "tomli", "pip._vendor.tomli"):
        with contextlib.suppress(ImportError):
            try:
                return dict(importlib.import_module(name).loads(file.read_text(encoding="utf-8")))
            except ValueError as error:
                raise ValueError(f"{file}: {error}") from None
    print(f"lockmark: ignoring {file}, because this Python has no TOML parser", file=sys.stderr)
    return {}


def values_at(value: Any, keys: list[str]) -> Iterator[Any]:
    """The values at a path of keys, with lists flattened. The key * matches every key."""
    if isinstance(value, list):
        for item in value:
            yield from values_at(item, keys)
    elif not keys:
        yield value
    elif isinstance(value, dict):
        for key in value if keys[0] == "*" else {keys[0]} & set(value):
            yield from values_at(value[key], keys[1:])


def normalized(requirement: str) -> str:
    return re.sub(r"[-_.]+", "-", re.split(r"[^\w.-]", requirement.strip())[0]).lower()


class Manifest:
    def __init__(self, folder: Path) -> None:
        self.folder = Path(os.path.abspath(folder))
        self.file = self.folder / "pyproject.toml"
        self.settings = read_toml(self.file)
        self.name = normalized("".join(self.texts("project.name", "tool.poetry.name")[:1]))

    def values(self, *paths: str) -> list[Any]:
        return [value for path in paths for value in values_at(self.settings, path.split("."))]

    def texts(self, *paths: str) -> list[str]:
        return [value for value in self.values(*paths) if isinstance(value, str)]

    def import_roots(self) -> list[Path]:
        names = [*self.texts(*ROOT_SETTINGS), *map(os.path.dirname, self.texts(*HATCH_PACKAGES))]
        return [Path(os.path.abspath(self.folder / name)) for name in (*names, "src", ".")]

    def workspace(self) -> Manifest:
        """The root of the uv workspace that has this project as a member, or else this project."""
        for folder in (self.folder, *self.folder.parents):
            with contextlib.suppress(OSError, ValueError):  # the file may not be the user's
                root = Manifest(folder)
                if self.folder in root.members():
                    return root
            if (folder / ".git").exists():
                break
        return self

    def members(self) -> list[Path]:
        patterns = self.texts("tool.uv.workspace.members")
        found = (glob.glob(f"{glob.escape(str(self.folder))}/{pattern}") for pattern in patterns)
        return sorted(Path(os.path.abspath(path)) for paths in found for path in paths)


class Project:
    """A project, and the libraries that it takes from folders of the same checkout."""

    def __init__(self, folder: Path) -> None:
        self.parts = [Manifest(folder)]
        self.workspace = self.parts[0].workspace()
        members = [self.workspace, *map(Manifest, self.workspace.members())]
        for part in self.parts:
            needed = set(map(normalized, part.texts("project.dependencies")))
            paths = part.texts("tool.uv.sources.*.path", "tool.poetry.dependencies.*.path")
            libraries = [Manifest(part.folder / path) for path in paths]
            for library in (*libraries, *(member for member in members if member.name in needed)):
                if library.name and all(library.folder != known.folder for known in self.parts):
                    self.parts.append(library)
        self.locks = [self.workspace.folder / name for name in ("uv.lock", "poetry.lock")]
        self.manifests = [*(part.file for part in (self.workspace, *self.parts)), *self.locks]

    def import_roots(self) -> list[Path]:
        usual = (self.parts[0].folder, self.parts[0].folder / "src")
        roots = (root for part in self.parts for root in part.import_roots())
        return [root for root in dict.fromkeys(roots) if root not in usual and root.is_dir()]

    def requirements(self) -> list[str]:
        """Only those that pip would take from the same place as the project's own tool.

        A public package with the name of a private one must never be installed in its place.
        """
        manifests = (self.workspace, *self.parts)
        has_index = any(manifest.values(*INDEX_SETTINGS) for manifest in manifests)
        if has_index or (self.workspace.folder / "uv.toml").exists():
            return []
        elsewhere = {part.name for part in self.parts}
        for manifest in manifests:
            for table in manifest.values("tool.uv.sources"):
                elsewhere.update(map(normalized, table))
            for table in manifest.values("tool.poetry.dependencies"):
                elsewhere.update(normalized(n) for n in table if not isinstance(table[n], str))
        lines = [line for part in self.parts for line in part.texts("project.dependencies")]
        published = (line for line in lines if not re.search(r"@\s*(?!\s|https?:|git\+)", line))
        return [line for line in published if normalized(line) not in elsewhere]

    def locked_versions(self) -> list[str]:
        """Constraints for the published packages that have one version on all platforms."""
        versions = collections.defaultdict(list)
        for lock in self.locks:
            for package in read_toml(lock).get("package", []):
                if "version" in package and "registry" in package.get("source", {"registry": ""}):
                    versions[package["name"]].append(package["version"])
        return [f"{name}=={found[0]}" for name, found in versions.items() if len(set(found)) == 1]
