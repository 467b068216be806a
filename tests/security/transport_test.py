"""A connection is as protected as its URL asks, and as the server's own client would make it."""
import json
import sys
from pathlib import Path
from urllib.parse import parse_qs, urlsplit

sys.path.append(str(Path(__file__).resolve().parents[1] / "support"))
from support import Balancer, Case, Servers, main, with_hosts, with_query

SQL = ("mysql", "postgres")
# Connects at its first acquire, like a library that does not know the URL's TLS parameters.
PLAIN_ADAPTER = """\
import json, socket, sys
hello = json.loads(input())
print(json.dumps({"ready": True}), flush=True)
input()
host, port = hello["server"]["hosts"][0].rsplit(":", 1)
socket.create_connection((host, int(port))).sendall(bytes(64))
sys.stdin.read()
"""
# Logs in with the server's own client, and saves the request that lockmark sent.
CLIENT_ADAPTER = """\
import json, subprocess, sys
hello = json.loads(input())
server = hello["server"]
host, port = server["hosts"][0].rsplit(":", 1)
mariadb = ["mariadb", "--no-defaults", "-h", host, "-P", port, "-u", server["user"],
           "-p" + server["password"], "--ssl" if server["tls"] else "--skip-ssl", "-e", "DO 1"]
psql = ["psql", hello["target"], "-c", "SELECT 1"]
subprocess.run(mariadb if server["scheme"] == "mysql" else psql, check=True, stdout=sys.stderr)
json.dump(hello, open("hello.json", "w"))
print(json.dumps({"ready": True, "wipes": False}), flush=True)
for request in map(json.loads, sys.stdin):
    if "id" in request:
        print(json.dumps({"id": request["id"], "outcome": "busy"}), flush=True)
"""


def without_query(url):
    return url.partition("?")[0]


class Quick(Case):
    def adapter(self, code):
        (self.path / "adapter.py").write_text(code)
        return ("--lock=exec/lock", "--set=options.command=python3 adapter.py")

    def transport(self, url, *options, env=None):
        done = self.call("doctor", url, "--format=json", *options, env=env)
        self.assertNotEqual(done.returncode, 2, done.text)
        return json.loads(done.stdout)["server"].get("transport")

    def hello(self):
        return json.loads((self.path / "hello.json").read_text())

    def assert_refuses_plain_adapter(self, url):
        for command in (("doctor",), ("run", "small.yaml", "--on"), ("audit", "--on")):
            done = self.call(*command, url, *self.adapter(PLAIN_ADAPTER))
            self.assertNotEqual(done.returncode, 0, done.text)
            self.assertIn("the adapter connects in plain text", done.text)

    def test_tls_is_used_if_the_server_offers_it(self):
        for backend in SQL:
            with self.subTest(backend), Servers(f"{backend}-tls") as servers:
                url = without_query(servers.url)
                self.call("run", "small.yaml", "--on", url, "--out", backend)
                self.assertEqual(self.runs(backend)[0]["provenance"]["server"]["transport"], "TLS")
                self.assertEqual(self.call("clean", url).returncode, 0)
                self.assertEqual(self.transport(url, *self.adapter(CLIENT_ADAPTER)), "TLS")
                server = self.hello()["server"]
                self.assertEqual((server["tls"], server["tls_verify"]), (True, False))
                self.assert_refuses_plain_adapter(url)
                self.assert_refuses_plain_adapter(servers.url)
                # The system does not trust the certificate, whatever the adapter would accept.
                untrusted = with_query(url, "sslmode=verify-full")
                done = self.call("doctor", untrusted, *self.adapter(CLIENT_ADAPTER))
                self.assertEqual(done.returncode, 2, done.text)
                self.assertIn("TLS failed", done.text)
                if backend == "postgres":
                    self.check_environment(url, parse_qs(urlsplit(servers.url).query)["ca"][0])

    def check_environment(self, url, authority):
        env = {"PGSSLMODE": "verify-full", "PGSSLROOTCERT": authority}
        self.assertEqual(self.transport(url, *self.adapter(CLIENT_ADAPTER), env=env), "TLS")
        server = self.hello()["server"]
        self.assertEqual((server["tls"], server["tls_verify"], server["tls_ca"]),
                         (True, True, authority))

    def test_a_server_without_tls(self):
        for backend in SQL:
            with self.subTest(backend), Servers(backend) as servers:
                adapter = self.adapter(CLIENT_ADAPTER)
                self.assertEqual(self.transport(servers.url), "plain text")
                for url in (servers.url, with_query(servers.url, "sslmode=disable")):
                    self.assertEqual(self.transport(url, *adapter), "plain text")
                    self.assertFalse(self.hello()["server"]["tls"])
                (self.path / "hello.json").unlink()
                done = self.call("doctor", with_query(servers.url, "sslmode=require"), *adapter)
                self.assertEqual(done.returncode, 2, done.text)
                self.assertFalse((self.path / "hello.json").exists(), "the adapter has logged in")

    def test_a_plain_adapter_never_reaches_a_tls_port(self):
        with Servers("redis-tls") as servers, Balancer(servers.port) as watched:
            watched.cuts_once_at = bytes(64)
            self.assert_refuses_plain_adapter(with_hosts(servers.url, watched.address))
            self.assertIsNotNone(watched.cuts_once_at)


if __name__ == "__main__":
    main()
