"""The first build of an adapter does not count toward its time to reply."""
import os
import shlex
import shutil
import sys
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1] / "support"))
from support import ROOT, Case, main


class Quick(Case):
    def test_a_build_can_take_longer_than_hello_within(self):
        go = self.path / "bin/go"
        go.parent.mkdir()
        go.write_text('#!/bin/sh\nif [ "$1" = build ]; then sleep 7; fi\n'
                      f'exec {shlex.quote(shutil.which("go"))} "$@"\n')
        go.chmod(0o755)
        shutil.copy(ROOT / "clients/sdk/testing/memory_lock.go", self.path)
        done = self.call("audit", "--on", "local:redis", "--client", "memory_lock.go",
                         "--case", "exclusion.one-process", "--set", "options.hello_within=6s",
                         launcher=["env", f"PATH={go.parent}:{os.environ['PATH']}"],
                         env={"LOCKMARK_CACHE": str(self.path / ".cache")})
        # The adapter got as far as locking, which it does in memory.
        self.assertEqual(done.returncode, 3, done.text)
        self.assertIn("acquire reports success without sending a request", done.text)


if __name__ == "__main__":
    main()
