"""Installs one release of a lock library, together with its adapter, into a cache folder."""

import json
import os
import shutil
import subprocess
import sys
from collections.abc import Mapping
from dataclasses import dataclass, field
from pathlib import Path
from typing import Protocol

HERE = Path(__file__).resolve().parent
ROOT = HERE.parents[2]
ADAPTERS = HERE / "adapters"
CLIENTS = ROOT / "clients"


class InstallError(Exception):
    pass


@dataclass(frozen=True)
class Cache:
    folder: Path  # absolute

    @property
    def shipped(self) -> Path:
        return self.folder / "shipped"

    @property
    def environment(self) -> dict[str, str]:
        return {"LOCKMARK_CACHE": str(self.folder), "LOCKMARK_INTEROP": str(self.shipped)}

    def execute(self, *command: str | Path) -> None:
        try:
            done = subprocess.run(
                command, env=os.environ | self.environment, stdin=subprocess.DEVNULL, text=True,
                stdout=subprocess.PIPE, stderr=subprocess.STDOUT, check=False,
            )
        except OSError as error:
            raise InstallError(f"cannot run {command[0]}: {error.strerror}") from error
        if done.returncode != 0:
            raise InstallError(f"{Path(command[0]).name} failed:\n{done.stdout.strip()}")

    def install_once(self, folder: Path, *command: str | Path) -> None:
        """Run a command that fills the folder, unless the same command has already succeeded."""
        marker, text = folder / "installed", json.dumps(command, default=str)
        if marker.exists() and marker.read_text() == text:
            return
        shutil.rmtree(folder, ignore_errors=True)
        folder.parent.mkdir(parents=True, exist_ok=True)
        self.execute(*command)
        marker.write_text(text)

    def build(self, folder: Path, adapter: Path, manifest: str, text: str) -> Path:
        """Build a copy of the adapter beside a manifest with this text, and return the copy."""
        folder.mkdir(parents=True, exist_ok=True)
        for name, content in ((adapter.name, adapter.read_text()), (manifest, text)):
            if not (folder / name).exists() or (folder / name).read_text() != content:
                (folder / name).write_text(content)
        self.execute(CLIENTS / "launch", "--prepare", folder / adapter.name)
        return folder / adapter.name


@dataclass(frozen=True)
class Client:
    """The value of --client and the environment variables that select an installed release."""

    name: str | Path
    environment: Mapping[str, str] = field(default_factory=dict)


class Library(Protocol):
    def install(self, version: str, cache: Cache) -> Client:
        """Install the release unless it is cached."""


def conda_python(version: str, cache: Cache) -> Path:
    folder = cache.folder / f"python{version}"
    cache.install_once(
        folder, "micromamba", "create", "--yes", "--prefix", folder,
        "--override-channels", "--channel", "conda-forge", f"python={version}", "pip",
    )
    return folder / "bin/python"


@dataclass(frozen=True)
class PyPI:
    package: str
    adapter: str
    also: tuple[str, ...] = ()
    python: str | None = None  # None: the interpreter that runs this script

    def install(self, version: str, cache: Cache) -> Client:
        python = conda_python(self.python, cache) if self.python else Path(sys.executable)
        folder = cache.folder / "pypi" / f"{self.package}@{version}"
        packages = (f"{self.package}=={version}", *self.also)
        cache.install_once(folder, python, "-m", "pip", "install", "--target", folder, *packages)
        environment = {"LOCKMARK_PYTHON": str(python), "PYTHONPATH": str(folder)}
        return Client(ADAPTERS / self.adapter, environment)


@dataclass(frozen=True)
class Npm:
    package: str
    adapter: str
    also: tuple[str, ...] = ()  # NAME@VERSION

    def install(self, version: str, cache: Cache) -> Client:
        folder = cache.folder / "npm" / f"{self.package}@{version}"
        cache.install_once(
            folder, "npm", "install", "--prefix", folder, "--ignore-scripts", "--no-audit",
            "--no-fund", f"{self.package}@{version}", *self.also,
        )
        return Client(ADAPTERS / self.adapter, {"NODE_PATH": str(folder / "node_modules")})


@dataclass(frozen=True)
class GoModule:
    module: str
    adapter: str
    also: tuple[str, ...] = ()  # MODULE@vVERSION

    def install(self, version: str, cache: Cache) -> Client:
        folder = cache.folder / "go" / f"{Path(self.adapter).name}@{version}"
        manifest = f"module adapter\n\ngo 1.21\n\nrequire {self.module} v{version}\n"
        manifest += "".join(f"require {other.replace('@', ' ')}\n" for other in self.also)
        return Client(cache.build(folder, ADAPTERS / self.adapter / "main.go", "go.mod", manifest))


@dataclass(frozen=True)
class Maven:
    artifact: str  # GROUP:ARTIFACT
    adapter: str
    also: tuple[str, ...] = ()  # GROUP:ARTIFACT:VERSION

    def install(self, version: str, cache: Cache) -> Client:
        def coordinates(text: str) -> str:
            parts = zip(("groupId", "artifactId", "version"), text.split(":"), strict=True)
            return "".join(f"<{tag}>{value}</{tag}>" for tag, value in parts)

        artifacts = (f"{self.artifact}:{version}", *self.also)
        dependencies = "".join(f"<dependency>{coordinates(a)}</dependency>\n" for a in artifacts)
        manifest = (
            f"<project><modelVersion>4.0.0</modelVersion>{coordinates('lockmark:adapter:1')}\n"
            f"<dependencies>\n{dependencies}</dependencies></project>\n"
        )
        folder = cache.folder / "maven" / f"{Path(self.adapter).stem}@{version}"
        return Client(cache.build(folder, ADAPTERS / self.adapter, "pom.xml", manifest))


@dataclass(frozen=True)
class Shipped:
    name: str
    has_lock_name: bool = True  # False: lockmark does not list it, so it runs as an executable

    def install(self, version: str, cache: Cache) -> Client:
        release = f"{self.name}@{version}"
        cache.execute(CLIENTS / "build", "--to", cache.shipped, release)
        return Client(release if self.has_lock_name else cache.shipped / release / "adapter")
