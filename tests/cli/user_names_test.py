"""The names that a user chooses are shown as they are."""
import sys
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1] / "support"))
from support import JOB, Case, main


class Quick(Case):
    def test_a_sweep_of_an_operation_named_like_a_secret_is_shown_and_resumed(self):
        job = JOB.replace("{duration: 1s}", "{samples: 20}")
        (self.path / "mix.yaml").write_text(job + "operations: {refresh_token: {weight: 1}}\n")
        first = self.call("table", "--on", "local:redis", "--locks", "redis/lua",
                          "--scenarios", "mix.yaml", "--repeats", "1",
                          "--sweep", "operations.refresh_token.hold=1ms,2ms", "--out", "out")
        for done in (first, self.call("table", "--resume", "out")):
            self.assert_passed_or_noisy(done)
            self.assertIn("2ms", done.text)
            self.assertNotIn("***", done.text)


if __name__ == "__main__":
    main()
