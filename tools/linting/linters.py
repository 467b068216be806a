"""The linters and type checkers. Python and npm tools are installed under build/ on first use."""

import hashlib
import json
import re
import shutil
import sys
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path

from .clang_tidy import clang_tidy
from .files import is_test, language
from .process import passes, require

CONFIG = Path("tools/linting")


@dataclass(frozen=True)
class Linter:
    name: str
    language: str
    run: Callable[[list[Path]], bool]
    checks_tests: bool = True
    is_slow: bool = False

    def select(self, files: list[Path]) -> list[Path]:
        matching = (file for file in files if language(file) == self.language)
        return [file for file in matching if self.checks_tests or not is_test(file)]


def _installed(manifests: list[Path], install: Callable[[Path], object]) -> Path:
    """Return the folder with the tools that this version of the manifests lists."""
    digest = hashlib.sha256(b"".join(manifest.read_bytes() for manifest in manifests))
    digest.update(sys.implementation.cache_tag.encode())  # mypy is compiled for one Python
    folder = Path("build/linters", digest.hexdigest()[:12]).resolve()
    complete = folder / "complete"
    if not complete.exists():
        folder.mkdir(parents=True, exist_ok=True)
        install(folder)
        complete.touch()
    return folder


def _python_tools() -> Path:
    # mypy checks the dashboards against the types of Grafana's SDK.
    manifests = [CONFIG / "requirements.txt", Path("dashboards/source/requirements.txt")]
    pip = (sys.executable, "-m", "pip", "install", "--upgrade", "--no-compile",
           *(f"--requirement={manifest}" for manifest in manifests))
    return _installed(manifests, lambda folder: require(*pip, "--target", folder))


def _node_modules() -> Path:
    def install(folder: Path) -> None:
        for name in ("package.json", "package-lock.json"):
            shutil.copy(CONFIG / name, folder)
        require("npm", "ci", "--ignore-scripts", "--no-audit", "--no-fund", "--prefix", folder)

    return _installed([CONFIG / "package-lock.json"], install) / "node_modules"


def _clang_format(files: list[Path]) -> bool:
    return passes("clang-format-22", "--dry-run", "--Werror", *files)


def _shellcheck(files: list[Path]) -> bool:
    return passes("shellcheck", "--external-sources", *files)


def _ruff(files: list[Path]) -> bool:
    return passes(_python_tools() / "bin/ruff", "check", "--no-cache", *files)


def _mypy(files: list[Path]) -> bool:
    mypy = (f"PYTHONPATH={_python_tools()}", sys.executable, "-m", "mypy", "--strict")
    options = ("--follow-imports=silent", "--cache-dir=build/mypy")
    results = []
    # One run per file, because unrelated scripts may have the same module name.
    for file in files:
        script_folder = "" if file.suffix else file.parent
        results.append(passes("env", f"MYPYPATH={script_folder}", *mypy, *options, file))
    return all(results)


def _go_series(text: str) -> int:
    """Return 24 for the line "go 1.24.4" or "go1.24.4", and 0 if the text has no such line."""
    found = re.search(r"^go ?1\.(\d+)", text, re.MULTILINE)
    return int(found[1]) if found else 0


def _go_vet(files: list[Path]) -> bool:
    installed = _go_series(require("go", "env", "GOVERSION"))
    results = []
    for folder in sorted({file.parent for file in files}):
        manifests = (parent / "go.mod" for parent in (folder, *folder.parents))
        module = next((manifest for manifest in manifests if manifest.exists()), None)
        needed = _go_series(module.read_text()) if module else 0
        if 0 < installed < needed:
            print(f"lint: go vet skips {folder}, which needs Go 1.{needed}", flush=True)
            continue
        package = ["."] if module else [file.name for file in folder.glob("*.go")]
        results.append(passes("env", "-C", folder, "go", "vet", *package))
    return all(results)


def _eslint(files: list[Path]) -> bool:
    modules = _node_modules()
    eslint = ("env", f"NODE_PATH={modules}", modules / ".bin/eslint")
    return passes(*eslint, "--config", CONFIG / "eslint.config.cjs", "--max-warnings=0", *files)


def _tsc(files: list[Path]) -> bool:
    modules = _node_modules()
    options = {
        **dict.fromkeys(("noEmit", "strict", "allowJs", "checkJs", "skipLibCheck"), True),
        "target": "es2022", "module": "preserve", "moduleDetection": "force",
        "paths": {"*": [f"{modules}/*"]}, "types": ["node"],
    }
    # `paths` has no command-line flag.
    project = modules.parent / "tsconfig.json"
    project.write_text(json.dumps(
        {"compilerOptions": options, "files": [str(file.resolve()) for file in files]}))
    return passes(modules / ".bin/tsc", "--project", project)


LINTERS = [
    Linter("clang-format", "c++", _clang_format),
    Linter("shellcheck", "shell", _shellcheck),
    Linter("ruff", "python", _ruff),
    Linter("mypy", "python", _mypy, checks_tests=False),
    Linter("go vet", "go", _go_vet, is_slow=True),
    Linter("eslint", "javascript", _eslint),
    # tsc would need the types of the several hundred packages that the dashboard preview uses.
    Linter("eslint for JSX", "jsx", _eslint),
    Linter("tsc", "javascript", _tsc, checks_tests=False),
    Linter("clang-tidy", "c++", clang_tidy, is_slow=True),
]
