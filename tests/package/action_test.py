"""Tests the GitHub action's scripts with a fake gh and a fake lockmark: action_test.py [TEST...]"""
import json
import os
import re
import subprocess
import tempfile
import unittest
from pathlib import Path

ACTION = Path(__file__).resolve().parents[2] / "deploy/package/action"
BOT = "github-actions[bot]"
NOTE = "*This summary was truncated. The job log has the full text.*\n"
FORBIDDEN = "gh: Resource not accessible by integration (HTTP 403)"

FAKE_LOCKMARK = r"""#!/usr/bin/env bash
if [ "$1 $2" = "report --brief" ]; then
  echo "${FAKE_BRIEF:-}"
  exit "${FAKE_STATUS:-0}"
fi
printf '%s\n' "$@" >"$FAKES/arguments"
while [ "$1" != --out ]; do shift; done
session=$(mktemp -d "$2/gate-XXXXXX")
for file in ${FAKE_FILES:-}; do echo "${FAKE_CONTENT:-[1]}" >"$session/$file"; done
cat "$FAKES/report"
exit "${FAKE_STATUS:-0}"
"""

# The fake accepts only the action's two jq programs, so no user text can be part of them.
FAKE_GH = r'''#!/usr/bin/env -S python3 -S
import json, os, sys
ROWS = r'.[] | [.id, .user.login, (.body // "" | split("\n")[0] // "" | rtrimstr("\r"))] | @tsv'
words = sys.argv[1:]
def after(flag):
    return words[words.index(flag) + 1]
store = os.environ["FAKES"] + "/comments.json"
comments = json.load(open(store))
user = os.environ["FAKE_USER"]
call = after("--method") if "--method" in words else "USER" if "graphql" in words else "LIST"
if call == os.environ.get("FAKE_FAILS"):
    print('{"message": "error"}')
    sys.exit(os.environ["FAKE_ERROR"])
if call == "USER":
    assert after("--jq") == ".data.viewer.login"
    print(user)
elif call == "LIST":
    assert after("--jq") == ROWS
    for id, comment in enumerate(comments if "--paginate" in words else comments[:100]):
        print(id, comment["user"], (comment["body"].splitlines() or [""])[0], sep="\t")
else:
    body = open(after("--field").removeprefix("body=@"), encoding="utf-8").read()
    if call == "POST":
        assert after(call) == "repos/a/b/issues/7/comments"
        comments.append({"user": user, "body": body})
    else:
        comments[int(after(call).removeprefix("repos/a/b/issues/comments/"))]["body"] = body
    with open(store, "w") as file:
        json.dump(comments, file)
'''


class Action(unittest.TestCase):
    def setUp(self):
        self.root = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.fakes = self.root / "fakes"
        self.workspace = self.root / "work space"
        self.fakes.mkdir()
        self.workspace.mkdir()
        for name, text in {"gh": FAKE_GH, "lockmark": FAKE_LOCKMARK}.items():
            (self.fakes / name).write_text(text)
            (self.fakes / name).chmod(0o755)
        self.set_comments([])
        self.start_job()

    def start_job(self):
        self.temp = Path(tempfile.mkdtemp(dir=self.root))

    def comments(self):
        return json.loads((self.fakes / "comments.json").read_text())

    def set_comments(self, comments):
        (self.fakes / "comments.json").write_text(json.dumps(comments))

    def results(self):
        return [comment["body"].splitlines()[-1] for comment in self.comments()]

    def script(self, name, env):
        done = subprocess.run([ACTION / name], env=env, cwd=self.workspace, capture_output=True,
                              encoding="utf-8", check=False)
        self.assertEqual((done.returncode, done.stderr), (0, ""))
        return done.stdout

    def step(self, report="PASS\n", arguments="contended", **variables):
        """Runs the gate and comment scripts in the current job, and returns the outputs."""
        output, summary = self.root / "output", self.root / "step-summary"
        output.write_text("")
        summary.write_text("")
        (self.fakes / "report").write_text(report, encoding="utf-8")
        env = {
            "PATH": f"{self.fakes}:{os.environ['PATH']}", "FAKES": self.fakes, "FAKE_USER": BOT,
            "GITHUB_OUTPUT": output, "GITHUB_STEP_SUMMARY": summary, "GITHUB_JOB": "gate",
            "GITHUB_WORKFLOW_REF": "a/b/.github/workflows/ci.yml@refs/pull/7/merge",
            "GITHUB_WORKSPACE": self.workspace, "RUNNER_TEMP": self.temp,
            "GH_REPO": "a/b", "LOCKMARK_PULL_REQUEST": "7", "LOCKMARK_MATRIX": "null",
            "LOCKMARK_ARGUMENTS": arguments, **variables,
        }
        self.gate_log = self.script("gate", env)
        self.job_summary = summary.read_text(encoding="utf-8")
        outputs = dict(line.split("=", 1) for line in output.read_text().splitlines())
        env |= {"LOCKMARK_ID": outputs["id"], "LOCKMARK_SUMMARY": outputs["summary"]}
        self.comment_log = self.script("comment", env)
        return outputs

    def job(self, *arguments, **variables):
        self.start_job()
        return self.step(*arguments, **variables)

    def test_passes_each_line_as_one_argument(self):
        side = "--baseline=options.command='python3 main/my_lock.py'"
        self.job(arguments=f"  contended \n\n{side}\n")
        passed = (self.fakes / "arguments").read_text().splitlines()
        self.assertEqual(passed[:4], ["gate", "contended", side, "--format"])

    def test_the_log_has_the_short_form_and_the_comment_the_long_one(self):
        self.job("long\n", FAKE_BRIEF="short")
        self.assertEqual((self.gate_log, self.results()), ("short\n", ["long"]))

    def test_rerun_updates_its_comment(self):
        self.set_comments([{"user": "alice", "body": "hello"}] * 150)
        self.job("first\n")
        self.job("second\n")
        self.assertEqual(self.results()[150:], ["second"])
        self.assertEqual(self.comment_log, "")

    def test_each_gate_has_its_own_comment_and_folder(self):
        gates = [
            {},
            {"arguments": "herd"},
            {"GITHUB_JOB": "other"},
            {"GITHUB_WORKFLOW_REF": "a/b/.github/workflows/other.yml@refs/pull/7/merge"},
            {"LOCKMARK_MATRIX": '{\n  "os": "a"\n}'},
            {"LOCKMARK_MATRIX": '{\n  "os": "b"\n}'},
            {"LOCKMARK_MATRIX": '{"keys": 1000000}', "LOCKMARK_MATRIX_INDEX": "0"},
            {"LOCKMARK_MATRIX": '{"keys": 2000000}', "LOCKMARK_MATRIX_INDEX": "1"},
            {"LOCKMARK_NAME": "redis"},
            {"LOCKMARK_NAME": "redis-2"},
        ]
        for push in ("first", "second"):
            reports = [f"{push} {n}" for n in range(len(gates))]
            outputs = [self.job(f"{report}\n", **gate) for report, gate in zip(reports, gates)]
            self.assertEqual(self.results(), reports)
            summaries = [Path(each["summary"]).read_text().splitlines()[-1] for each in outputs]
            self.assertEqual(summaries, reports)
        self.assertIn('<code>gate { "os": "b" }</code>', self.comments()[5]["body"])

    def test_identity_ignores_commits_and_temporary_folders(self):
        for sha, name in (("0a1b2c3d" * 5, "Xy12Zq"), ("12345678" * 5, "pQ9rSt")):
            self.start_job()
            self.step(f"{sha}\n", f"contended\n--commit={sha}\n--set=a={sha[:7]}-{sha[:9]}\n"
                      f"--baseline=with={self.temp}/{name}/lockmark\n--history=/tmp/{name}/h\n"
                      f"--against=/scratch/tmp.{name}", LOCKMARK_MATRIX=f'{{"base": "{sha}"}}')
            self.assertEqual(self.results(), [sha])

    def test_similar_gates_in_one_job_stay_separate(self):
        for push in ("first", "second"):
            self.start_job()
            self.step(f"{push} a\n", "--baseline=with=/tmp/a/lockmark")
            self.step(f"{push} b\n", "--baseline=with=/tmp/b/lockmark")
            self.assertEqual(self.results(), [f"{push} a", f"{push} b"])

    def test_named_gate_keeps_its_comment_when_arguments_change(self):
        self.job("first\n", "contended", LOCKMARK_NAME="redis")
        outputs = self.job("second\n", "herd", LOCKMARK_NAME="redis")
        self.assertEqual(self.results(), ["second"])
        self.assertEqual(outputs["folder"], str(self.workspace / "lockmark-gate/redis"))

    def test_name_is_only_text(self):
        names = ['a "b" \\(c) $(d)', "--> <b>&", "../up", "..", "a\nstatus=9", "锁", "x" * 300]
        for name in names * 2:
            outputs = self.job(LOCKMARK_NAME=name)
            self.assertRegex(outputs["id"], r"^[0-9a-f]{16}$")
            self.assertEqual(outputs["status"], "0")
        self.assertEqual(len(self.comments()), len(names))
        self.assertIn("<p><code>--&gt; &lt;b&gt;&amp;</code></p>\n", self.comments()[1]["body"])

    def test_never_edits_another_users_comment(self):
        self.job("first\n")
        own = self.comments()[0]
        copies = [{"user": user, "body": own["body"]} for user in ("alice", "other[bot]")]
        for existing in (copies, [own, *copies]):
            self.set_comments(existing)
            self.job("second\n")
            self.assertEqual([c for c in self.comments() if c["user"] != BOT], copies)
            self.assertEqual(self.results().count("second"), 1)
            self.assertEqual(len(self.comments()), len(copies) + 1)

    def test_personal_token_updates_its_own_comment(self):
        self.job("first\n", FAKE_USER="alice")
        self.job("second\n", FAKE_USER="alice")
        self.assertEqual(self.results(), ["second"])

    def test_failed_call_gives_one_notice_and_changes_nothing(self):
        self.job("first\n", LOCKMARK_NAME="old")
        for call, name in (("USER", "old"), ("LIST", "old"), ("PATCH", "old"), ("POST", "new")):
            for error in (FORBIDDEN, "gh: Bad Gateway (HTTP 502)\nmore"):
                with self.subTest(call=call, error=error):
                    self.job("second\n", LOCKMARK_NAME=name, FAKE_FAILS=call, FAKE_ERROR=error)
                    self.assertRegex(self.comment_log, r"\A::notice::.*HTTP \d+.*job summary\.\n\Z")
                    self.assertEqual("forks" in self.comment_log, error == FORBIDDEN)
                    self.assertIn("second\n", self.job_summary)
                    self.assertEqual(self.results(), ["first"])

    def test_long_summary_is_cut_at_a_line(self):
        line = "| 锁 | 1.5 µs |\n"
        report = line * 70_000
        outputs = self.job(report)
        for text, limit in ((self.comments()[0]["body"], 65_536), (self.job_summary, 2**20)):
            self.assertIn(len(text.encode()), range(limit - 100, limit + 1))
            self.assertTrue(text.endswith(f"{line}\n{NOTE}"), text[-200:])
        self.assertTrue(Path(outputs["summary"]).read_text(encoding="utf-8").endswith(report))
        self.assertTrue(self.gate_log.endswith(report))

    def test_comment_is_cut_only_above_the_limit(self):
        self.job("\n")
        room = 65_536 - len(self.comments()[0]["body"])
        self.job("x" * room + "\n")
        self.assertEqual(len(self.comments()[0]["body"]), 65_536)
        self.job("x" * (room + 1) + "\n")
        self.assertEqual(self.results(), [NOTE.strip()])

    def test_note_is_outside_code_blocks_and_details(self):
        self.job("<details>\n</details>\n<details>\n\n````text\n```\n" + "row\n" * 20_000)
        body = self.comments()[0]["body"]
        self.assertTrue(body.endswith(f"row\n````\n\n</details>\n\n{NOTE}"), body[-200:])
        self.assertLessEqual(len(body), 65_536)

    def test_export_paths_belong_to_the_current_session(self):
        outputs = self.job(FAKE_FILES="benchmark.json bencher.json", FAKE_STATUS="1")
        self.assertEqual(outputs["status"], "1")
        for name in ("benchmark", "bencher"):
            self.assertEqual([Path(outputs[name])],
                             list(Path(outputs["folder"]).glob(f"gate-*/{name}.json")))
        outputs = self.job("", FAKE_STATUS="2")
        self.assertEqual((outputs["benchmark"], outputs["bencher"]), ("", ""))
        self.assertIn("stopped with an error", self.job_summary)

    def test_exports_without_metrics_are_not_offered(self):
        for empty in ("[]", "{}"):
            outputs = self.job(FAKE_FILES="benchmark.json bencher.json", FAKE_CONTENT=empty)
            self.assertEqual((outputs["benchmark"], outputs["bencher"]), ("", ""))

    def test_action_file_connects_the_scripts(self):
        text = (ACTION / "action.yml").read_text()
        self.assertEqual(set(re.findall(r"steps\.gate\.outputs\.(\w+)", text)), set(self.job()))
        for script in ("gate", "identify", "comment"):
            for variable in re.findall(r"LOCKMARK_\w+", (ACTION / script).read_text()):
                self.assertIn(f" {variable}: ", text)
        self.assertIn("LOCKMARK_COMMIT: ${{ github.event.pull_request.head.sha || github.sha }}",
                      text)


if __name__ == "__main__":
    unittest.main()
