"""Finds the files to lint and identifies their language."""

import re
from pathlib import Path

from .process import capture, require

# A list rather than a git query, so that shallow clones and source archives are linted too.
EXEMPT_LIST = Path("tools/linting/exempt.txt")
UNTRACKED_FOLDERS = {"build", "runs", ".cache"}
LANGUAGE_BY_SUFFIX = {
    ".c": "c++",
    ".h": "c++",
    ".cpp": "c++",
    ".hpp": "c++",
    ".sh": "shell",
    ".bash": "shell",
    ".py": "python",
    ".go": "go",
    ".js": "javascript",
    ".cjs": "javascript",
    ".mjs": "javascript",
    ".jsx": "jsx",
    ".ts": "javascript",
}
LANGUAGE_BY_INTERPRETER = {b"sh": "shell", b"bash": "shell", b"python3": "python"}


def language(file: Path) -> str | None:
    if file.suffix:
        return LANGUAGE_BY_SUFFIX.get(file.suffix)
    with file.open("rb") as stream:
        shebang = re.match(rb"#!\S*/(?:env +)?(\w+)", stream.readline(200))
    return LANGUAGE_BY_INTERPRETER.get(shebang[1]) if shebang else None


def is_test(file: Path) -> bool:
    return (
        file.parts[0] == "tests"
        or "testing" in file.parts
        or file.stem.startswith("test_")
        or file.stem.endswith(("_test", ".test"))
    )


def _renames() -> list[tuple[str, str]]:
    """Return the renames since the exempt list last changed, oldest first."""
    since = capture("git", "log", "-1", "--format=%H", "--", EXEMPT_LIST)
    if since.returncode != 0 or not since.stdout:
        return []
    only_renames = ("--find-renames", "--diff-filter=R", "--name-status")
    commits = f"{since.stdout.strip()}..HEAD"
    committed = require("git", "log", "--reverse", "--format=", *only_renames, commits)
    uncommitted = require("git", "diff", *only_renames, "HEAD")
    return re.findall(r"^R\d+\t(.+)\t(.+)$", committed + uncommitted, re.MULTILINE)


def changed_files() -> list[Path]:
    """Return the new files that differ from the upstream branch, or from HEAD if there is none."""
    if not Path(".git").exists():
        return []
    fork = capture("git", "merge-base", "HEAD", "@{upstream}")
    base = fork.stdout.strip() if fork.returncode == 0 else "HEAD"
    edited = require("git", "diff", "-z", "--name-only", base)
    untracked = require("git", "ls-files", "-z", "--others", "--exclude-standard")
    changed = {Path(name) for name in (edited + untracked).split("\0")}
    return [file for file in new_files() if file in changed]


def new_files() -> list[Path]:
    exempt = set(EXEMPT_LIST.read_text().splitlines())
    if Path(".git").exists():
        names = require("git", "ls-files", "-z", "--cached", "--others", "--exclude-standard")
        files = {Path(name) for name in names.split("\0")}
        for old, new in _renames():
            if old in exempt:
                exempt.remove(old)
                exempt.add(new)
    else:
        top_level = {entry for entry in Path().iterdir() if entry.name not in UNTRACKED_FOLDERS}
        files = top_level.union(*(entry.rglob("*") for entry in top_level))
    return sorted(f for f in files if str(f) not in exempt and f.is_file() and language(f))
