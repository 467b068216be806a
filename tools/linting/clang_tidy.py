"""Runs clang-tidy in batches, and skips batches that have already passed in any checkout."""

import functools
import hashlib
import json
import os
import re
import shlex
from collections import defaultdict
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from .process import passes, require

# From version 22 on, clang-tidy skips system headers, which makes it several times faster.
CLANG_TIDY = "clang-tidy-22"
COMPILER = "clang++-22"
BUILD = Path("build/lint")
# Precompiled for the batches of tests, which include most of them. Other batches gain nothing.
LIBRARY_HEADERS = Path("tools/linting/library_headers.hpp")
PRECOMPILED = BUILD / "library_headers.pch"


def _configure() -> dict[Path, str]:
    """Generate the headers that sources need, and return each source's compile command."""
    require("cmake", "--preset", "edit", "-B", BUILD, f"-DCMAKE_CXX_COMPILER={COMPILER}")
    targets = require("ninja", "-C", BUILD, "-t", "targets", "all")
    generated = re.findall(r"^([^/\n][^:\n]*\.pb\.h|lm_revision):", targets, re.MULTILINE)
    if generated:
        require("ninja", "-C", BUILD, *generated)
    entries = json.loads((BUILD / "compile_commands.json").read_text())
    return {Path(os.path.relpath(entry["file"])): entry["command"] for entry in entries}


def _passed_folder() -> Path:
    """Return the folder that has a marker for each batch that this clang-tidy has passed."""
    home = os.environ.get("HOME")
    cache = os.environ.get("XDG_CACHE_HOME") or (f"{home}/.cache" if home else BUILD)
    version = hashlib.sha256(require(CLANG_TIDY, "--version").encode()).hexdigest()[:16]
    folder = Path(cache, "lockmark", "clang-tidy", version)
    folder.mkdir(parents=True, exist_ok=True)
    return folder


def _precompile(compile_command: str) -> None:
    """Use the options of a source that has only the definitions which all targets share."""
    options = [word for word in shlex.split(compile_command) if word.startswith(("-D", "-std"))]
    require(COMPILER, *options, "-w", "-fpch-instantiate-templates", "-x", "c++-header",
            LIBRARY_HEADERS, "-o", PRECOMPILED)


def _is_test_batch(inputs: list[Path]) -> bool:
    return any(re.search(r"<g(test|mock)/", file.read_text()) for file in inputs)


def _with_includes(files: list[Path]) -> set[Path]:
    found: set[Path] = set()
    pending = list(files)
    while pending:
        file = pending.pop()
        if file in found or not file.is_file():
            continue
        found.add(file)
        for name in re.findall(r'^#include "(.+?)"', file.read_text(), re.MULTILINE):
            pending += [Path(name), file.parent / name]
    return found


def _batches(files: list[Path], commands: dict[Path, str]) -> list[list[Path]]:
    """Group sources by CMake target, and headers that no listed file includes by folder."""
    groups: dict[str | Path, list[Path]] = defaultdict(list)
    sources = [file for file in files if file.suffix in (".c", ".cpp")]
    for source in sources:
        target = re.search(r"CMakeFiles/([^/]+)\.dir/", commands.get(source, ""))
        groups[target[1] if target else source].append(source)
    headers = set(files) - _with_includes(sources)
    # `#pragma once` does not protect the main file, so no header of a batch may include another.
    included = set().union(*(_with_includes([header]) - {header} for header in headers))
    for header in sorted(headers - included):
        groups[header.parent].append(header)
    return sorted(groups.values(), key=len, reverse=True)


@functools.cache
def _gcc_folder() -> Path:
    """Return the GCC whose headers the compiler uses. clang-tidy by itself may choose another."""
    return Path(require(COMPILER, "-print-libgcc-file-name").strip()).parent


def _check(batch: list[Path], selected: list[Path], compile_command: str, passed: Path) -> bool:
    inputs = sorted(_with_includes(batch))
    reported = "|".join(re.escape(str(file)) for file in inputs if file in selected)
    command = [
        CLANG_TIDY,
        f"-p={BUILD}",
        "--quiet",
        f"--extra-arg=--gcc-install-dir={_gcc_folder()}",
        f"--header-filter=(^|/)({reported})$",
        str(batch[0]),
        *(f"--extra-arg=-include{file.resolve()}" for file in batch[1:]),
    ]
    if _is_test_batch(inputs):
        precompiled = ("-O0", "-include-pch", PRECOMPILED.resolve())
        command += [f"--extra-arg={word}" for word in precompiled]
    digest = hashlib.sha256(repr((command, compile_command)).replace(os.getcwd(), ".").encode())
    for file in [Path(".clang-tidy"), LIBRARY_HEADERS, *inputs]:
        digest.update(file.read_bytes())
    marker = passed / digest.hexdigest()
    if not marker.exists() and passes(*command):
        marker.touch()
    return marker.exists()


def clang_tidy(files: list[Path]) -> bool:
    commands = _configure()
    batches = _batches(files, commands)
    if any(_is_test_batch(sorted(_with_includes(batch))) for batch in batches):
        _precompile(commands[Path("harness/base/time/clock.cpp")])
    passed = _passed_folder()
    with ThreadPoolExecutor(len(os.sched_getaffinity(0))) as pool:
        checks = [
            pool.submit(_check, batch, files, commands.get(batch[0], ""), passed)
            for batch in batches
        ]
    return all(check.result() for check in checks)
