#!/usr/bin/env python3
"""Test clients/build, which `lockmark fetch` runs.

Usage: test_fetch.py [Offline|Downloads]...

Offline gives pip a folder of small stand-in packages. Downloads uses the real registries.
"""

import hashlib
import json
import os
import re
import shutil
import socket
import subprocess
import sys
import tempfile
import unittest
import zipfile
from pathlib import Path

CLIENTS = Path(__file__).resolve().parent


class Fetching(unittest.TestCase):
    def setUp(self):
        self.folder = Path(tempfile.mkdtemp(prefix="fetch test "))
        self.addCleanup(shutil.rmtree, self.folder)
        self.out = self.folder / "clients"
        self.environment = dict(os.environ)

    def run_command(self, *command, status=0, **variables):
        result = subprocess.run(
            command,
            cwd=self.folder,
            env={**self.environment, **variables},
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
            timeout=600,
            check=False,
        )
        self.assertEqual(result.returncode, status, result.stdout)
        return result.stdout

    def fetch(self, *clients, status=0, **variables):
        command = (CLIENTS / "build", "--to", self.out, *clients)
        return self.run_command(*command, status=status, **variables)

    def assert_installed(self, client, title, version):
        name = client.partition("@")[0]
        self.assertEqual((self.out / client).resolve().name, f"{name}@{version}")
        described = self.run_command(CLIENTS / "describe", "fetched", self.out / client)
        self.assertIn(f"dependency\tlibrary\t{title} {version}\n", described)


class Offline(Fetching):
    def setUp(self):
        super().setUp()
        self.wheels = self.folder / "wheels"
        self.wheels.mkdir()
        self.environment = {k: v for k, v in os.environ.items() if not k.startswith("PIP_")}
        self.environment.update(
            LOCKMARK_PYTHON=sys.executable,
            PIP_CONFIG_FILE=os.devnull,
            PIP_NO_INDEX="1",
            PIP_FIND_LINKS=self.wheels.as_uri(),
        )

    def publish(self, *versions, requires=""):
        for version in versions:
            info = f"redis-{version}.dist-info"
            metadata = f"Metadata-Version: 2.1\nName: redis\nVersion: {version}\n"
            with zipfile.ZipFile(self.wheels / f"redis-{version}-py3-none-any.whl", "w") as wheel:
                wheel.writestr("redis.py", "")
                wheel.writestr(
                    f"{info}/METADATA", metadata + (requires and f"Requires-Dist: {requires}\n")
                )
                wheel.writestr(f"{info}/WHEEL", "Wheel-Version: 1.0\nRoot-Is-Purelib: true\n")
                wheel.writestr(f"{info}/RECORD", "")

    def assert_redis(self, client, version):
        self.assert_installed(client, "redis-py", version)
        self.assertTrue((self.out / client / f"lib/redis-{version}.dist-info").is_dir())

    def newest(self, series, versions):
        """Choose among the versions for a client that supports 3.1 to 6.x."""
        script = """set -euo pipefail
            declare -A lowest_of=([a]=3.1) last_major_of=([a]=6) exceptions_of=([a]=)
            name=a
            . "$1"
            tr ' ' '\\n' <<<"$3" | newest_in "$(series_of "$2")"
        """
        library = CLIENTS / "builders/versions.sh"
        return self.run_command("bash", "-c", script, "-", library, series, versions).strip()

    def test_order_of_versions(self):
        for series, versions, expected in (
            ("5", "5.9.0 5.10.0 5.2.11 6.0.0 50.0.0", "5.10.0"),
            ("5.2", "5.2.9 5.2.10 5.20.0 5.3.0", "5.2.10"),
            ("5.2.x", "5.2 5.2.1", "5.2.1"),
            ("5", "5.0.0 5.1.0rc1 5.1.0-M2 5.1.0-SNAPSHOT 5.1.0.dev0 5.1.0-alpha.0", "5.0.0"),
            ("5", "4.2.0 5.0.0-beta.1 5.0.0-beta.2 5.0.0-beta2", "5.0.0-beta.2"),
            ("5", "5.0.0b9 5.0.0b10 5.0.0.dev11 5.0.0a12", "5.0.0b10"),
            ("5", "5.0.0-M3 5.0.0-RC1", "5.0.0-RC1"),
            ("5", "5.0.0.post1 5.0.0", "5.0.0.post1"),
            ("5", "5.3.8.RELEASE 5.3.7 nonsense", "5.3.8.RELEASE"),
            ("latest", "5.0.0 6.1.0 6.2.0b1 7.0.0", "6.1.0"),
            ("3", "3.0.9", ""),
        ):
            with self.subTest(series=series, versions=versions):
                self.assertEqual(self.newest(series, versions), expected)

    def test_a_series_follows_new_releases_and_works_offline(self):
        self.publish("5.0.0", "5.9.0", "5.10.0b1", "6.0.0")
        self.assertIn("redis-py 5.9.0", self.fetch("redis_py@5"))
        self.assert_redis("redis_py@5", "5.9.0")

        self.publish("5.10.0")
        self.fetch("redis_py@5")
        self.assert_redis("redis_py@5", "5.10.0")
        self.assert_redis("redis_py@5.9.0", "5.9.0")

        shutil.rmtree(self.wheels)
        self.assertIn("using the installed 5.10.0", self.fetch("redis_py@5"))
        self.assert_redis("redis_py@5", "5.10.0")
        self.assertNotIn("could not", self.fetch("redis_py@5.9.0"))

    def test_an_unsupported_version_is_refused_before_any_download(self):
        for client, supported, language in (
            ("redis_py@2.9.1", "2.10 or later", "python"),
            ("spring@5.5.12", "5.5.13 or later", "java"),
            ("spring@5.4", "5.5.13 or later", "java"),
            ("node_redlock@2", "3.1.2 or later", "node"),
            ("redsync@v5.0.0", "4.x", "go"),
            ("etcd@3.3", "3.4.3, and 3.5 to 3.x", "go"),
        ):
            with self.subTest(client):
                output = self.fetch("kazoo", client, status=2)
                self.assertIn(supported, output)
                self.assertIn(f"lockmark init {language}", output)
                self.assertFalse(self.out.exists())

    def test_versions_in_use_are_supported(self):
        defaults = self.run_command(CLIENTS / "build", "--list").replace(" ", "@").split()
        audited = """redisson@3.16.2 redisson@4.8.0 spring@6.1.2 spring@5 spring@5.5 kazoo@2.11.0
            node_redlock@4.2.0 redsync@4.0.3 redsync@v4.18.1 etcd@3.4 etcd@3.4.3 etcd@3.7.5
            etcd@0.0.0-20191023171146-3cf2f69b5738 shedlock@7.10.1 go_zookeeper@1.0.4""".split()
        # The arguments are checked in order, and --supported then ends the script.
        self.assertRegex(self.fetch(*defaults, *audited, "--supported"), r"redsync .*supports 4\.x")

    def test_invalid_versions(self):
        for version in ("", "v", "five", "../5", "5/..", "5 6", ">=5", "-5", "1" * 30):
            with self.subTest(version):
                self.assertIn("invalid version", self.fetch(f"redis_py@{version}", status=2))

    def test_a_missing_version_names_its_neighbors(self):
        self.publish("2.9.0", "5.0.0", "5.1.0b1", "5.2.0")
        output = self.fetch("redis_py@5.0.7", "redis_py@7", status=1)
        self.assertIn("finds no redis-py 5.0.7; nearby versions: 5.0.0, 5.2.0\n", output)
        self.assertIn("finds no redis-py 7.x; nearby versions: 5.0.0, 5.2.0\n", output)
        self.assertEqual(os.listdir(self.out), ["logs"])

    def test_a_failure_shows_its_cause_without_credentials(self):
        python = self.folder / "python"
        python.write_text(
            "#!/bin/sh\n"
            "echo 'ERROR: 401 for https://me:se@cret@127.0.0.1/simple' >&2\n"
            "seq 100 >&2\n"
            '[ "$1" = -c ]\n'
        )
        python.chmod(0o755)
        output = self.fetch("redis_py", status=1, LOCKMARK_PYTHON=str(python))
        self.assertIn("ERROR: 401 for https://***@127.0.0.1/simple", output)
        self.assertLess(len(output.splitlines()), 30)
        output = self.fetch("redis_py@6", status=1, LOCKMARK_PYTHON=str(python))
        self.assertRegex(output, "could not list the versions.*\n  ERROR: 401")

    def test_a_missing_dependency_is_not_a_missing_version(self):
        self.publish("5.0.0", requires="absent-dependency")
        output = self.fetch("redis_py@5.0.0", status=1)
        self.assertIn("absent-dependency", output)
        self.assertNotIn("finds no", output)

    def test_pip_settings_in_an_active_virtual_environment_without_pip(self):
        self.publish("5.0")  # a full version with the same name as its series
        venv, elsewhere = self.folder / "venv", self.folder / "elsewhere"
        self.run_command(sys.executable, "-m", "venv", "--without-pip", venv)
        del self.environment["LOCKMARK_PYTHON"]
        settings = self.folder / "pip.conf"
        settings.write_text(
            "[global]\nrequire-virtualenv = true\n"
            f"[install]\nuser = true\nprefix = {elsewhere}\ntarget = {elsewhere}\n"
            f"root = {elsewhere}\n"
        )
        self.fetch(
            "redis_py@5.0",
            VIRTUAL_ENV=str(venv),
            PATH=f"{venv}/bin:{os.environ['PATH']}",
            PIP_CONFIG_FILE=str(settings),
            PIP_USER="1",
            PIP_REQUIRE_VIRTUALENV="1",
            PIP_PREFIX=str(elsewhere),
            PIP_TARGET=str(elsewhere),
        )
        self.assert_installed("redis_py@5.0", "redis-py", "5.0.0")
        self.assertFalse(elsewhere.exists())
        self.assertEqual(list(venv.rglob("redis*")), [])


class Downloads(Fetching):
    def test_a_series_in_every_language(self):
        # These series get no more releases.
        for client, title, version in (
            ("redis_py@4.5", "redis-py", "4.5.5"),
            ("node_redlock@4", "node-redlock", "4.2.0"),
            ("node_redlock@5", "node-redlock", "5.0.0-beta.2"),
            ("redsync@4.12", "redsync", "4.12.1"),
            ("curator@5.2", "Curator", "5.2.1"),
        ):
            with self.subTest(client):
                self.assertEqual(self.fetch(client), f"{client:14} {title} {version}\n")
                self.assert_installed(client, title, version)

    def test_a_missing_version_in_every_language(self):
        for client, neighbor in (
            ("node_redlock@4.9.0", "4.2.0"),
            ("redsync@4.12.9", "4.12.1"),
            ("curator@5.2.9", "5.2.1"),
        ):
            with self.subTest(client):
                self.assertRegex(self.fetch(client, status=1), f"nearby versions: .*{neighbor}")

    def failure_after_edit(self, client, file, old, new, **options):
        """Edit a fetched library, and return its error for a server that never replies."""
        self.fetch(client)
        source = self.out / client / file
        original = source.read_text()
        self.assertIn(old, original)
        source.write_text(original.replace(old, new))
        command = ("timeout", "60", self.out / client / "adapter")
        pipes = dict(stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
        with socket.create_server(("127.0.0.1", 0)) as silent:
            hosts = [f"127.0.0.1:{silent.getsockname()[1]}"]
            server = dict(scheme="", hosts=hosts, user="", password="", path="")
            hello = dict(op="hello", server=server, options=options, prefix="/p", clients=1)
            with subprocess.Popen(command, **pipes) as adapter:
                print(json.dumps(hello), file=adapter.stdin, flush=True)
                reply = adapter.stdout.readline()
                adapter.terminate()
        source.write_text(original)
        return json.loads(reply)["failed"]

    def test_kazoo_that_ignores_the_node_name_is_refused(self):
        edit = ("lib/kazoo/recipe/lock.py", "_NODE_NAME", "_RENAMED")
        self.assertIn("nodes=kazoo", self.failure_after_edit("kazoo", *edit))

    def test_redlock_that_ignores_the_overrides_is_refused(self):
        for old, new, message in (
            ('this.emit("error", error);', "", "cannot observe the errors"),
            ("settings.retryDelay +", "", "cannot end the retries"),
        ):
            with self.subTest(message):
                edit = ("node_modules/redlock/dist/cjs/index.js", old, new)
                self.assertIn(message, self.failure_after_edit("node_redlock", *edit))

    def publish_curator(self, has_right_checksum):
        """Put an empty Curator 5.99.0 in a repository that Maven searches before Central."""
        folder = self.folder / "repository/org/apache/curator/curator-recipes/5.99.0"
        folder.mkdir(parents=True, exist_ok=True)
        pom, jar = (folder / f"curator-recipes-5.99.0.{kind}" for kind in ("pom", "jar"))
        pom.write_text(
            "<project><modelVersion>4.0.0</modelVersion><groupId>org.apache.curator</groupId>"
            "<artifactId>curator-recipes</artifactId><version>5.99.0</version></project>"
        )
        (folder.parent / "maven-metadata.xml").write_text(
            "<metadata><versioning><versions><version>5.99.0</version></versions></versioning>"
            "</metadata>"
        )
        with zipfile.ZipFile(jar, "w") as archive:
            archive.writestr("empty", "")
        for file in (pom, jar, folder.parent / "maven-metadata.xml"):
            content = file.read_bytes() if has_right_checksum or file != jar else b"other"
            Path(f"{file}.sha1").write_text(hashlib.sha1(content).hexdigest())

    def test_maven_verifies_checksums(self):
        home = Path(tempfile.mkdtemp())  # MAVEN_OPTS cannot contain a path with spaces
        self.addCleanup(shutil.rmtree, home)
        (home / ".m2").mkdir()
        (home / ".m2/settings.xml").write_text(
            "<settings><profiles><profile><id>test</id><repositories><repository><id>test</id>"
            f"<url>{(self.folder / 'repository').as_uri()}</url></repository></repositories>"
            "</profile></profiles><activeProfiles><activeProfile>test</activeProfile>"
            "</activeProfiles></settings>"
        )
        self.environment["MAVEN_OPTS"] = f"{os.environ.get('MAVEN_OPTS', '')} -Duser.home={home}"
        self.publish_curator(has_right_checksum=False)
        self.assertIn("Checksum validation failed", self.fetch("curator@5.99.0", status=1))

        shutil.rmtree(home / ".m2/repository/org/apache/curator")
        self.publish_curator(has_right_checksum=True)
        output = self.fetch("curator@5.99.0", status=1)
        self.assertNotIn("Checksum", output)
        self.assertRegex(output, r"CuratorAdapter\.java:\d+: error: package org.apache.curator")
        self.assertIn("does not compile against Curator 5.99.0", output)

    def test_the_class_archive_uses_only_loopback_servers(self):
        # In place of a client, this lists the sockets of the archive script's other children.
        adapter = self.folder / "adapter"
        adapter.write_text(
            "#!/bin/sh\n"
            'script=$(cut -d " " -f 4 /proc/$PPID/stat)\n'
            "ss -H --listening --tcp --udp --numeric --processes >sockets\n"
            "cat /proc/$script/task/$script/children >children\n"
            "touch classes.jsa.new\n"
            "read -r hello\n"
            """echo '{"op":"failed"}'\n"""
            "cat >/dev/null\n"
        )
        adapter.chmod(0o755)
        for server in ("zookeeper", "redis"):
            with self.subTest(server):
                self.run_command(CLIENTS / "java/archive", self.folder, server)
                children = (self.folder / "children").read_text().split()
                addresses = [
                    line.split()[4]
                    for line in (self.folder / "sockets").read_text().splitlines()
                    if any(pid in children for pid in re.findall(r"pid=(\d+)", line))
                ]
                self.assertEqual(len(addresses), 1, addresses)
                self.assertRegex(addresses[0], r"^(127\.0\.0\.1|\[::ffff:127\.0\.0\.1\]):")


if __name__ == "__main__":
    unittest.main()
