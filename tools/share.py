#!/usr/bin/env python3
"""Chooses the share of a slow check that CI runs for a commit.

Reads lines of the form "NAME FOLDER...", and prints the chosen names: those whose folders changed
most, and a rotating part of the rest. A name without folders only rotates.
The choice depends only on the commit and its history.
"""

import argparse
import math
import subprocess
import sys
from collections import Counter
from collections.abc import Iterable
from pathlib import Path

# A fresh clone cannot tell which commits are new, so all in this period before the last one count.
RECENT_SECONDS = 24 * 3600
# Each commit checks one of this many parts, whatever it has changed.
PARTS = 16
# The most that changes can add, so that a change to every folder stays within the time limit.
MOST_CHANGED = 1 / 8
# The server tests are divided into this many groups. It divides PARTS, so all are equally likely.
SERVER_GROUPS = 4
# Even a small share of a sanitizer's tests needs most libraries, so each commit makes only one of
# these builds.
SANITIZER_PRESETS = ("dev", "tsan")


def _git(*arguments: str) -> str:
    done = subprocess.run(["git", *arguments], capture_output=True, text=True, check=False)
    if done.returncode != 0:
        sys.exit(f"Cannot choose a share: {done.stderr.strip()}")
    return done.stdout


class Share:
    def __init__(self, commit: str) -> None:
        digest, seconds = _git("log", "-1", "--format=%H %ct", commit, "--").split()
        turn, self._part = divmod(int(digest, 16), PARTS)
        self.sanitizer_preset = SANITIZER_PRESETS[turn % len(SANITIZER_PRESETS)]
        self.server_groups = [(self._part + n) % SERVER_GROUPS + 1 for n in range(SERVER_GROUPS)]
        self.changed_lines: Counter[Path] = Counter()
        recent = f"--max-age={int(seconds) - RECENT_SECONDS}"
        # The oldest commit of a shallow clone seems to add every file.
        is_shallow = _git("rev-parse", "--is-shallow-repository").strip() == "true"
        if is_shallow and _git("rev-list", recent, "--max-parents=0", digest):
            sys.exit("Cannot choose a share: this shallow clone lacks the recent history. "
                     "Run 'git fetch --unshallow'.")
        # Moving a file, or changing only its includes, is not a change to its code.
        log = _git("log", recent, "--reverse", "--format=", "--numstat", "-z", "--find-renames",
                   "--ignore-matching-lines=^#include", digest)
        fields = filter(None, log.split("\0"))
        for field in fields:
            *counts, name = field.split("\t")
            lines = sum(int(n) for n in counts if n.isdigit())
            if not name:
                old, name = next(fields), next(fields)
                lines += self.changed_lines.pop(Path(old), 0)
            if lines:
                self.changed_lines[Path(name)] += lines

    def in_rotation(self, names: Iterable[str]) -> set[str]:
        """Return this commit's part of the names, which is empty only if there are none."""
        ordered = sorted(set(names))
        return set(ordered[self._part % max(1, len(ordered))::PARTS])

    def choose(self, folders_by_name: dict[str, list[str]]) -> set[str]:
        changed: Counter[str] = Counter()
        for name, folders in sorted(folders_by_name.items()):
            for file, lines in self.changed_lines.items():
                if file.suffix in (".c", ".cpp", ".hpp") and any(map(file.is_relative_to, folders)):
                    changed[name] += lines
        most = changed.most_common(math.ceil(MOST_CHANGED * len(folders_by_name)))
        return {name for name, _ in most} | self.in_rotation(folders_by_name)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("commit")
    parser.add_argument("--sanitizer", action="store_true",
                        help="print the preset of the commit's sanitizer build instead")
    parser.add_argument("--server-groups", action="store_true",
                        help="print the groups of server tests instead, the commit's own first")
    options = parser.parse_args()
    share = Share(options.commit)
    if options.sanitizer:
        print(share.sanitizer_preset)
        return
    if options.server_groups:
        print(*share.server_groups)
        return
    folders_by_name = {name: folders for name, *folders in map(str.split, sys.stdin)}
    for name in sorted(share.choose(folders_by_name)):
        print(name)


if __name__ == "__main__":
    main()
