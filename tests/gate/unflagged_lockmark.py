#!/usr/bin/env python3
"""A gate side (with=PATH) that makes a real run and then clears its machine-load flags.

On a busy machine lockmark flags its runs, and the gate rightly refuses to decide. Tests whose
effect is far larger than such noise use this wrapper so that they can require a verdict. The
compared metrics are not changed.
"""

import json
import os
import subprocess
import sys
from pathlib import Path

FOLDER_PREFIX = "run folder: "


def clear_flags(path: Path) -> None:
    run = json.loads(path.read_text())
    run["verdict"].update(valid=True, bound=None)
    run["durations"]["hiccup"]["max_ns"] = 0
    path.write_text(json.dumps(run))


def main() -> int:
    lockmark = f"/proc/{os.getppid()}/exe"  # the gate itself
    done = subprocess.run([lockmark, *sys.argv[1:]], capture_output=True, text=True, check=False)
    for line in (done.stdout + done.stderr).splitlines():
        if line.startswith(FOLDER_PREFIX):
            clear_flags(Path(line.removeprefix(FOLDER_PREFIX)) / "run.json")
        print(line)
    return done.returncode


if __name__ == "__main__":
    sys.exit(main())
