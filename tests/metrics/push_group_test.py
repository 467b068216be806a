"""The groups that runs leave on a real Pushgateway."""
import re
import socket
import subprocess
import sys
import urllib.request
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1] / "support"))
from support import JOB, Case, main, wait_for

NO_CI = dict.fromkeys(("CI", "GITHUB_ACTIONS", "GITLAB_CI", "JENKINS_URL", "CIRCLECI", "BUILDKITE",
                       "TF_BUILD", "TEAMCITY_VERSION"), "")
DIRECT = urllib.request.build_opener(urllib.request.ProxyHandler({}))


class Quick(Case):
    def setUp(self):
        super().setUp()
        (self.path / "small.yaml").write_text(JOB.replace("{duration: 1s}", "{samples: 20}"))
        with socket.create_server(("127.0.0.1", 0)) as probe:
            address = f"127.0.0.1:{probe.getsockname()[1]}"
        gateway = self.enterContext(subprocess.Popen(
            ["prometheus-pushgateway", f"--web.listen-address={address}", "--persistence.file="],
            stderr=subprocess.DEVNULL))
        self.addCleanup(gateway.kill)
        self.url = f"http://{address}"
        wait_for(self.metrics, "the Pushgateway")

    def metrics(self):
        try:
            with DIRECT.open(self.url + "/metrics") as reply:
                return reply.read().decode()
        except OSError:
            return ""

    def instances(self):
        return set(re.findall(r'^lockmark_.*\binstance="([^"]*)"', self.metrics(), re.MULTILINE))

    def push(self, group="", **variables):
        done = self.call("run", "small.yaml", "--on", "memory:", "--push", self.url + group,
                         env={**NO_CI, **variables})
        self.assert_passed_or_noisy(done)
        self.assertNotIn("cannot push", done.text)

    def test_a_ci_job_replaces_its_own_series(self):
        for run in ("1", "2"):
            self.push(CI="true", GITHUB_ACTIONS="true", GITHUB_REPOSITORY="acme/shop",
                      GITHUB_WORKFLOW="Load test", GITHUB_JOB="locks", GITHUB_RUN_ID=run)
        self.assertEqual(self.instances(), {"ci-acme-shop-Load-test-locks"})
        self.push(CI="true")
        self.push()
        self.assertEqual(self.instances(),
                         {"ci-acme-shop-Load-test-locks", "ci", socket.gethostname()})

    def test_jobs_that_differ_only_in_symbols_or_non_ascii_letters_have_separate_groups(self):
        labels = {name: name for name in ("订单锁", "库存锁", "n<2", "n>2", "c++")}
        labels["锁".encode("gbk")] = "%CB%F8"
        for name in labels:
            self.push(GITLAB_CI="true", CI_PROJECT_PATH="acme/shop", CI_JOB_NAME=name)
        self.assertEqual(self.instances(), {f"ci-acme-shop-{label}" for label in labels.values()})

    def test_a_group_can_be_chosen_and_removed(self):
        group = "/metrics/job/lockmark/instance/nightly"
        self.push(group, CI="true")
        self.assertEqual(self.instances(), {"nightly"})
        for path in (group, group + "/command/run"):
            DIRECT.open(urllib.request.Request(self.url + path, method="DELETE")).close()
        wait_for(lambda: not self.instances(), "the removal")

    def test_another_kind_of_group_is_refused(self):
        done = self.call("run", "small.yaml", "--on", "memory:", "--push",
                         self.url + "/metrics/job/mine")
        self.assertEqual(done.returncode, 2, done.text)
        self.assertIn("/metrics/job/lockmark/instance/NAME", done.text)


if __name__ == "__main__":
    main()
