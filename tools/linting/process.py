"""Runs external tools and shows their output only when they fail."""

import subprocess
from pathlib import Path


class SetupError(Exception):
    """A tool is missing or could not be prepared."""


def capture(*command: str | Path) -> subprocess.CompletedProcess[str]:
    try:
        return subprocess.run(
            command,
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            errors="replace",
            check=False,
        )
    except FileNotFoundError as error:
        raise SetupError(f"{command[0]} is missing. Run ./check --lint to install it.") from error


def passes(*command: str | Path) -> bool:
    result = capture(*command)
    if result.returncode != 0:
        print(result.stdout, end="", flush=True)
    return result.returncode == 0


def require(*command: str | Path) -> str:
    """Return the output of a command that must succeed."""
    result = capture(*command)
    if result.returncode != 0:
        raise SetupError(f"{command[0]} failed:\n{result.stdout}")
    return result.stdout
