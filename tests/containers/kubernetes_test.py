"""Runs deploy/kubernetes on a real cluster, using the commands in docs/containers.md."""
import re
import shutil
import unittest

from cluster import Cluster, create, ctr, get, kubectl
from support import IMAGE, MEASURED, ROOT, Case, from_manual, main, set_up_podman

cluster = Cluster()


def setUpModule():
    set_up_podman()
    unittest.enterModuleContext(cluster).start()
    # The default target of the manifests is redis://redis:6379.
    kubectl("run", "redis", "--image", IMAGE, "--port", "6379", "--command", "--",
            "redis-server", "--save", "", "--protected-mode", "no")
    kubectl("expose", "pod", "redis", "--cluster-ip", "None")
    cluster.wait_for(lambda: " Running " in kubectl("get", "pod", "redis"), "Redis")
    kubectl("label", "namespace", "default", "pod-security.kubernetes.io/enforce=restricted")


def pods(component):
    return get("pods", "--selector", f"app.kubernetes.io/component={component}")["items"]


def exit_statuses(component):
    return sorted(pod["status"]["containerStatuses"][0]["state"]["terminated"]["exitCode"]
                  for pod in pods(component))


def outcome(job):
    """Waits for the end of the Job, and returns Complete or Failed."""
    def ended():
        conditions = get("job", job)["status"].get("conditions", [])
        return {each["type"] for each in conditions} & {"Complete", "Failed"}
    return cluster.wait_for(ended, f"the end of {job}").pop()


def redis(*command):
    return kubectl("exec", "redis", "--", "redis-cli", *command)


class Manifests(Case):
    def setUp(self):
        super().setUp()
        self.manifests = self.path / "deploy/kubernetes"
        shutil.copytree(ROOT / "deploy/kubernetes", self.manifests,
                        ignore=shutil.ignore_patterns("secret"))
        name, tag = IMAGE.split(":")
        self.edit("kustomization.yaml", "newName: lockmark", f"newName: {name}")
        self.edit("kustomization.yaml", "newTag: latest", f"newTag: {tag}")
        self.edit("results/reader.yaml", "image: debian:12-slim", f"image: {IMAGE}")
        # All pods must fit on this machine.
        self.edit("agents.yaml", 'cpu: "2"', "cpu: 200m")
        self.edit("coordinator.yaml", 'cpu: "1"', "cpu: 200m")
        self.lockmark(from_manual("lockmark invitation"))
        self.addCleanup(self.delete)

    def lockmark(self, commands):
        return self.shell('lockmark() { docker run --rm --network none --user 0 -v "$PWD:$PWD" '
                          '-w "$PWD" lockmark "$@"; }\n' + commands)

    def edit(self, name, old, new):
        text = (self.manifests / name).read_text()
        self.assertIn(old, text)
        (self.manifests / name).write_text(text.replace(old, new))

    def delete(self):
        self.shell(from_manual("kubectl delete --kustomize"))
        cluster.wait_for(lambda: "lockmark" not in kubectl("get", "all,pvc,secrets,configmaps"),
                         "the deletion of all resources")

    def provide_volume(self):
        """Stands in for a storage class. Like a new disk, the volume belongs to root."""
        (self.path / "volume").mkdir(mode=0o755)
        (self.path / "volume/lost+found").mkdir(mode=0o700)
        create({"apiVersion": "v1", "kind": "PersistentVolume", "metadata": {"name": "disk"},
                "spec": {"capacity": {"storage": "1Gi"}, "accessModes": ["ReadWriteOnce"],
                         "local": {"path": str(self.path / "volume")},
                         "nodeAffinity": {"required": {"nodeSelectorTerms": [{"matchExpressions": [
                             {"key": "kubernetes.io/hostname", "operator": "Exists"}]}]}}}})
        self.addCleanup(kubectl, "delete", "pv", "disk", "--wait=false")

    def test_two_agents_load_redis_and_the_run_folder_can_be_copied(self):
        self.edit("agents.yaml", "completions: 3\n  parallelism: 3",
                  "completions: 2\n  parallelism: 2")
        self.edit("coordinator.yaml", '- "3"', '- "2"')
        self.edit("kustomization.yaml", "# components:", "components:")
        self.provide_volume()
        redis("config", "resetstat")

        log = self.shell(from_manual("kubectl apply --kustomize"))
        self.assertRegex(log, r"verdict +held")
        self.assertNotIn((self.manifests / "secret/invitation").read_text().strip(), log)
        self.assertEqual(outcome("lockmark-agents"), "Complete")
        ended = outcome("lockmark-coordinator")
        [status] = exit_statuses("coordinator")
        self.assertIn(status, MEASURED)
        self.assertEqual(ended, "Failed" if status else "Complete")
        addresses = {pod["status"]["podIP"] for pod in pods("agent") + pods("coordinator")}
        self.assertEqual(len(addresses), 3)

        self.shell(from_manual("kubectl cp"))
        result = self.only_run(self.path / "runs")
        self.assertIs(result["run"]["complete"], True)
        self.assertIs(result["verdict"]["held"], True)
        self.assertCountEqual([(host["agent"], host["relayed"]) for host in result["hosts"]],
                              [("agent-0", False), ("agent-1", False)])
        self.assertRegex(redis("info", "commandstats"), r"cmdstat_evalsha:calls=\d{3}")
        self.assertEqual(redis("dbsize").strip(), "0")
        self.assertRegex(self.lockmark("lockmark report $(dirname runs/*/run.json)"),
                         r"verdict +held")

    def test_the_other_agents_continue_when_one_is_killed(self):
        self.edit("job.yaml", "duration: 5s", "duration: 25s")
        kubectl("apply", "--kustomize", self.manifests)

        def log():
            return kubectl("logs", "job/lockmark-coordinator", statuses=(0, 1))
        cluster.wait_for(lambda: "measuring" in log(), "the measurement")
        victim = pods("agent")[0]
        container = victim["status"]["containerStatuses"][0]["containerID"].split("//")[1]
        ctr("tasks", "kill", "--signal", "KILL", container)

        self.assertEqual(outcome("lockmark-coordinator"), "Failed")
        self.assertEqual(outcome("lockmark-agents"), "Failed")
        self.assertEqual(exit_statuses("coordinator"), [3])
        self.assertEqual(exit_statuses("agent"), [0, 0, 137])
        index = victim["metadata"]["annotations"]["batch.kubernetes.io/job-completion-index"]
        self.assertRegex(log(), re.compile(f"INVALID.*agent-{index}", re.DOTALL))


if __name__ == "__main__":
    main()
