"""The image under test, Podman and a scratch folder for the container tests.

Run one script as root with `python3 tests/containers/NAME_test.py IMAGE.tar [TEST...]`. It restarts
itself in private namespaces, so its servers, mounts and networks end with it.
"""
import json
import os
import re
import subprocess
import sys
import tarfile
import tempfile
import time
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
ARCHIVE = Path(sys.argv[1]).resolve()
# Results may vanish with their container, so host_noise.py cannot judge status 3. Every test that
# accepts it must also require the verdict "held", which needs grants and a complete run.
MEASURED = (0, 3)


def run(*command, statuses=(0,), **options):
    """Returns standard output. Fails if the exit status is not one of `statuses`."""
    done = subprocess.run([*map(str, command)], capture_output=True, text=True, check=False,
                          timeout=1200, **options)
    assert done.returncode in statuses, (
        f"{command} exited with status {done.returncode}:\n{done.stdout}{done.stderr}")
    return done.stdout


def wait_for(condition, what):
    deadline = time.monotonic() + 600
    while not (value := condition()):
        assert time.monotonic() < deadline, f"still waiting for {what}"
        time.sleep(0.5)
    return value


def from_manual(text):
    """The one block of commands in docs/containers.md that contains this text."""
    manual = (ROOT / "docs/containers.md").read_text()
    blocks = re.findall(r"```(?:ba)?sh\n(.*?)```", manual, re.DOTALL)
    [block] = [block for block in blocks if text in block]
    return block


def read_image():
    """The name and the configuration of the image in the archive."""
    with tarfile.open(ARCHIVE) as archive:
        def blob(descriptor):
            return json.load(archive.extractfile("blobs/" + descriptor["digest"].replace(":", "/")))
        [manifest] = json.load(archive.extractfile("index.json"))["manifests"]
        name = manifest["annotations"]["org.opencontainers.image.ref.name"]
        return name, blob(blob(manifest)["config"])


IMAGE, CONFIGURATION = read_image()


def set_up_podman():
    """Loads the image as `lockmark`, and makes `docker` an alias of Podman."""
    folder = Path(tempfile.mkdtemp())
    folder.chmod(0o755)
    for path in ("/var/lib", "/var/log", "/dev/shm"):
        run("mount", "-t", "tmpfs", "tmpfs", path)
    (folder / "bin").mkdir()
    (folder / "bin/docker").write_text('#!/bin/sh\nexec podman "$@"\n')
    (folder / "bin/docker").chmod(0o755)
    (folder / "containers.conf").write_text(f"""
[containers]
cgroups = "disabled"
default_ulimits = []
log_driver = "k8s-file"
[engine]
cgroup_manager = "cgroupfs"
events_logger = "none"
runtime = "crun"
[network]
network_backend = "cni"
network_config_dir = "{folder}/networks"
""")
    (folder / "storage.conf").write_text(f"""
[storage]
driver = "overlay"
graphroot = "{folder}/storage"
runroot = "/run/storage"
[storage.options.overlay]
mountopt = "userxattr"
""")
    os.environ.update(CONTAINERS_CONF=f"{folder}/containers.conf",
                      CONTAINERS_STORAGE_CONF=f"{folder}/storage.conf",
                      PATH=f"{folder}/bin:{os.environ['PATH']}")
    # crun is the runtime that can do without cgroups, but it refuses a mix of v1 and v2.
    if Path("/sys/fs/cgroup/unified").exists():
        run("mount", "--bind", "/sys/fs/cgroup/unified", "/sys/fs/cgroup")
    run("docker", "load", "--input", ARCHIVE)
    run("docker", "tag", IMAGE, "lockmark")


class Case(unittest.TestCase):
    """Has a scratch folder, `self.path`."""

    maxDiff = None

    def setUp(self):
        self.path = Path(tempfile.mkdtemp())

    def shell(self, commands, statuses=(0,)):
        """Runs the commands in the scratch folder, and returns both output streams."""
        return run("bash", "-ec", "exec 2>&1\n" + commands, statuses=statuses, cwd=self.path,
                   stdin=subprocess.DEVNULL)

    def only_run(self, folder):
        [file] = Path(folder).glob("*/run.json")
        return json.loads(file.read_text())


def main():
    if "LOCKMARK_TEST_ISOLATED" in os.environ:
        unittest.main(argv=[sys.argv[0], *sys.argv[2:]])
    with tempfile.TemporaryDirectory(prefix="lm-") as folder:
        os.chmod(folder, 0o755)
        sys.exit(subprocess.call(
            [ROOT / "deploy/debian/isolate", "--network", "--arch", CONFIGURATION["architecture"],
             sys.executable, "-B", *sys.argv],
            env=dict(os.environ, LOCKMARK_TEST_ISOLATED="yes", TMPDIR=folder, HOME=folder)))
