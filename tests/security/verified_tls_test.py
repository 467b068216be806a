"""The certificate is checked against the URL's host, with and without lockmark's proxy.

Each server is reached as 127.0.0.2, and the proxy listens on 127.0.0.1. The right certificate lists
only the first address, and the wrong one only the second.
"""
import contextlib
import itertools
import os
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path
from unittest import mock
from urllib.parse import parse_qs, urlsplit

sys.path.append(str(Path(__file__).resolve().parents[1] / "support"))
from backends import BACKENDS
from support import LOCKMARK, Balancer, Case, Servers, main, with_hosts, with_query

PROXIES = {"direct": (), "rtt": ("--set", "rtt=1ms")}
ADAPTER = "open('started', 'w')\n"


# Stands in for openssl, and changes the address in the file of extensions.
WRAPPER = f"""#!/bin/sh
for word; do
  [ "$last" != -extfile ] || sed -i s/127.0.0.1/127.0.0.2/ "$word"
  last=$word
done
exec {shutil.which("openssl")} "$@"
"""


@contextlib.contextmanager
def certificates_for_second_address():
    with tempfile.TemporaryDirectory() as folder:
        wrapper = Path(folder) / "openssl"
        wrapper.write_text(WRAPPER)
        wrapper.chmod(0o755)
        wrapper.parent.chmod(0o755)
        with mock.patch.dict(os.environ, PATH=f"{folder}:{os.environ['PATH']}"):
            yield


def start_servers(backend, is_right):
    if not is_right:
        return Servers(f"{backend}-tls")
    if backend != "etcd":
        with certificates_for_second_address():
            return Servers(f"{backend}-tls")
    # etcd's set-up needs the first address, and etcd reads its certificate at each handshake.
    servers = Servers("etcd-tls")
    folder = Path(parse_qs(urlsplit(servers.url).query)["ca"][0]).parent
    with certificates_for_second_address():
        subprocess.run(["openssl", "x509", "-req", "-in", "server.csr", "-CA", "ca.pem", "-CAkey",
                        "ca.key", "-extfile", "server.ext", "-out", "server.pem"], cwd=folder,
                       check=True, capture_output=True)
    return servers


@contextlib.contextmanager
def tls_target(backend, is_right):
    with (start_servers(backend, is_right) as servers,
          Balancer(servers.port, host="127.0.0.2") as front):
        yield with_hosts(servers.url, front.address)


class Quick(Case):
    def setUp(self):
        super().setUp()
        (self.path / "adapter.py").write_text(ADAPTER)
        self.folders = (f"run-{n}" for n in itertools.count())

    def run_on(self, url, *options):
        out = next(self.folders)
        done = self.call("run", "small.yaml", "--on", url, "--out", out, "--set", "stop.samples=20",
                         "--set", "stop.at_most=30s", *options)
        return done, sum(run["counts"]["granted"] for run in self.runs(out))

    def expect_grants(self, url, *options):
        done, grants = self.run_on(url, *options)
        self.assert_passed_or_noisy(done)
        self.assertGreater(grants, 0, done.text)

    def expect_mismatch(self, url, *options):
        done, grants = self.run_on(url, *options)
        self.assertEqual((done.returncode, grants), (2, 0), done.text)
        self.assertIn("set server-name=NAME", done.text)

    def test_each_backend_with_and_without_the_proxy(self):
        for backend, is_right in itertools.product(BACKENDS, (True, False)):
            with tls_target(backend, is_right) as url:
                for route, options in PROXIES.items():
                    with self.subTest(backend, right=is_right, route=route):
                        (self.expect_grants if is_right else self.expect_mismatch)(url, *options)
                if not is_right:
                    with self.subTest(backend, route="adapter"):
                        self.expect_mismatch(url, "--client", "adapter.py", *PROXIES["rtt"])
                        self.assertFalse((self.path / "started").exists())
                    with self.subTest(backend, route="server-name"):
                        self.expect_grants(with_query(url, "server-name=localhost"), *PROXIES["rtt"])

    def test_each_host_is_checked_before_an_adapter_starts(self):
        with Servers("redis-tls") as servers, Balancer(servers.port, host="127.0.0.2") as wrong:
            url = with_hosts(servers.url, f"127.0.0.1:{servers.port},{wrong.address}")
            for scheme in ("rediss+independent", "tcp"):
                with self.subTest(scheme):
                    target = with_query(url.replace("rediss", scheme, 1), "tls=yes")
                    self.expect_mismatch(target, "--client", "adapter.py")
                    self.assertFalse((self.path / "started").exists())

    def test_an_agent_uses_the_tls_settings_of_the_coordinators_environment(self):
        with tls_target("postgres", True) as url:
            bare, _, query = url.partition("?")
            launch = f"env -u PGSSLMODE -u PGSSLROOTCERT {LOCKMARK} agent"
            with mock.patch.dict(os.environ, PGSSLMODE="verify-full",
                                 PGSSLROOTCERT=parse_qs(query)["ca"][0]):
                self.expect_grants(bare, "--agents", "1", "--launch", launch, *PROXIES["rtt"])

    def test_an_audit_of_a_sql_lock(self):
        for backend, lock in (("mysql", "mysql/get_lock"), ("postgres", "postgres/advisory")):
            with self.subTest(backend), tls_target(backend, True) as url:
                done = self.call("audit", "--on", url, "--lock", lock, "--case", "acquire.*",
                                 "--out", backend)
                self.assertEqual(done.returncode, 0, done.text)

    def test_a_bundled_adapter_is_not_sent_through_the_proxy_unverified(self):
        done, _ = self.run_on("rediss://127.0.0.2:1", "--client", "redisson", *PROXIES["rtt"])
        self.assertEqual(done.returncode, 2, done.text)
        self.assertIn("cannot verify the server's certificate through the proxy", done.text)


if __name__ == "__main__":
    main()
