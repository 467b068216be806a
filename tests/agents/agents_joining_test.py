"""Whatever keeps an agent from joining, the agent and the coordinator name the cause."""
import contextlib
import re
import socket
import ssl
import struct
import subprocess
import sys
import threading
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1] / "support"))
from support import JOB, LOCKMARK, Case, Servers, main

DATA, HEADERS, RESET, SETTINGS = 0, 1, 3, 4  # HTTP/2 frame types
END_STREAM, END_HEADERS = 1, 4
INITIAL_WINDOW_SIZE = 4
FAKETIME = "faketime -m --exclude-monotonic -f"


def read_until(process, pattern):
    for line in process.stderr:
        if found := re.search(pattern, line):
            return found
    raise AssertionError(f"lockmark ended without printing {pattern}")


def frame(kind, flags, stream, payload=b""):
    return len(payload).to_bytes(3, "big") + struct.pack(">BBI", kind, flags, stream) + payload


def start_of_large_call(method):
    """A gRPC call without a token, and the first bytes of a message of 32 MiB."""
    headers = {":method": "POST", ":scheme": "https", ":authority": "lockmark", "te": "trailers",
               ":path": f"/lockmark.agents.wire.Coordinator/{method}"}
    headers["content-type"] = "application/grpc"
    block = b"".join(b"\0" + bytes([len(name)]) + name.encode() + bytes([len(value)]) + value.encode()
                     for name, value in sorted(headers.items()))
    return (b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + frame(SETTINGS, 0, 0)
            + frame(HEADERS, END_HEADERS, 1, block)
            + frame(DATA, 0, 1, struct.pack(">BI", 0, 32 << 20) + bytes(1000)))


def window_until_end_of_call(replies):
    """Reads until the server ends the call. Returns how many bytes it allows a call to send."""
    window = 65535
    while True:
        size = int.from_bytes(replies.read(3), "big")
        kind, flags, stream = struct.unpack(">BBI", replies.read(6))
        payload = replies.read(size)
        if kind == SETTINGS:
            window = dict(struct.iter_unpack(">HI", payload)).get(INITIAL_WINDOW_SIZE, window)
        if stream == 1 and (kind == RESET or (kind == HEADERS and flags & END_STREAM)):
            return window


class Quick(Case):
    @classmethod
    def setUpClass(cls):
        cls.redis = cls.enterClassContext(Servers("redis"))

    def setUp(self):
        super().setUp()
        (self.path / "small.yaml").write_text(JOB.replace("{duration: 1s}", "{samples: 20}"))

    def run_arguments(self, *options):
        return "run", "small.yaml", "--on", self.redis.url, "--agents", "1", *options

    def coordinator(self, *options):
        """Returns the process and its address. It saves its invitation in the file `current`."""
        process = self.start(*self.run_arguments("--invitation", "current", *options))
        return process, read_until(process, r"--join (\S+)")[1]

    def check_agent_fails(self, process, cause):
        done = self.finish(process)
        self.assertEqual(done.returncode, 2, done.text)
        self.assertRegex(done.text, cause)
        self.assertEqual(done.text.count("lockmark:"), 1, done.text)

    def listener(self, serve=None):
        """Returns the address of a server that calls `serve` with each connection, if given."""
        server = self.enterContext(socket.create_server(("127.0.0.1", 0)))

        def accept():
            with contextlib.suppress(OSError):
                while True:
                    with server.accept()[0] as client, contextlib.suppress(OSError):
                        serve(client)

        if serve:
            threading.Thread(target=accept, daemon=True).start()
        return f"127.0.0.1:{server.getsockname()[1]}"

    def closed_port(self):
        reserved = self.enterContext(socket.socket())
        reserved.bind(("127.0.0.1", 0))
        return f"127.0.0.1:{reserved.getsockname()[1]}"

    def full_port(self):
        """The kernel drops new connections, as a firewall does, because the backlog is full."""
        server = self.enterContext(socket.create_server(("127.0.0.1", 0), backlog=0))
        self.enterContext(socket.create_connection(server.getsockname()))
        return f"127.0.0.1:{server.getsockname()[1]}"

    def make_certificate(self):
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt",
                        "ec_paramgen_curve:P-256", "-subj", "/CN=web", "-nodes", "-keyout", "key",
                        "-out", "cert"], cwd=self.path, check=True, capture_output=True)

    def other_tls_server(self):
        self.make_certificate()
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(self.path / "cert", self.path / "key")
        return self.listener(lambda client: context.wrap_socket(client, server_side=True).close())

    def test_agents_ignore_web_proxies(self):
        proxies = dict.fromkeys(("http_proxy", "https_proxy", "grpc_proxy"),
                                "http://" + self.closed_port())
        done = self.call(*self.run_arguments("--launch", f"{LOCKMARK} agent"),
                         env=dict(proxies, no_proxy="", no_grpc_proxy=""))
        self.assert_passed_or_noisy(done)

    def test_an_agent_joins_whatever_its_time_of_day(self):
        """Only the certificate depends on it, so this shifts the clock that dates that."""
        for offset in ("+2h", "+10y", "-2h"):
            with self.subTest(offset):
                self.call("invitation", launcher=[*FAKETIME.split(), offset])
                done = self.call(*self.run_arguments("--identity", "identity",
                                                     "--launch", f"{LOCKMARK} agent"))
                self.assert_passed_or_noisy(done)
                for name in ("identity", "invitation"):
                    (self.path / name).unlink()

    def test_an_agent_names_a_faked_clock(self):
        for faketime in (FAKETIME, "faketime -f"):
            done = self.call(*self.run_arguments("--launch", f"{faketime} -2h {LOCKMARK} agent"))
            self.assertEqual(done.returncode, 2, done.text)
            self.assertIn("clock differs from its kernel's", done.text)

    def test_an_agent_names_its_clock_if_the_invitation_is_not_valid(self):
        self.call("invitation")
        agent = self.start("agent", "--join", self.closed_port(), "--invitation", "invitation",
                           launcher=[*FAKETIME.split(), "+1y"])
        self.check_agent_fails(agent, "expired on .* this machine's clock shows")

    def test_an_agent_says_why_it_cannot_connect(self):
        self.call("invitation")
        causes = {
            self.closed_port(): "connection refused",
            "no..name:7070": "cannot resolve the host name",  # fails without a query
            self.full_port(): "the connection timed out",
            self.listener(): "accepted the connection but did not reply",
            self.listener(lambda client: None): "closed the connection",
            self.listener(lambda client: client.recv(4096) and client.sendall(b"HTTP/1.1 400\r\n")):
                "the server is not a lockmark coordinator",
            self.other_tls_server(): "certificate is not that of a lockmark coordinator",
            "127.0.0.1": "expected ADDRESS:PORT",
        }
        agents = {address: self.start("agent", "--join", address, "--invitation", "invitation",
                                      "--within", "1s") for address in causes}
        for address, cause in causes.items():
            with self.subTest(cause):
                self.check_agent_fails(agents[address], cause)

    def test_both_sides_name_a_refusal(self):
        coordinator, address = self.coordinator("--duration", "10m", "--set", "stop.samples=0")
        self.call("invitation")
        prefix, token, certificate = (self.path / "current").read_text().split(".")
        (self.path / "mistyped").write_text(f"{prefix}.{token[1:]}.{certificate}")

        def agent(name, invitation):
            return self.start("agent", "--join", address, "--name", name, "--invitation", invitation)

        def check_refused(name, invitation, agent_says, coordinator_says):
            self.check_agent_fails(agent(name, invitation), agent_says)
            read_until(coordinator, f"agent {name} at 127.0.0.1 was refused: .*{coordinator_says}")

        check_refused("stale", "invitation", "certificate does not match the invitation",
                      "from another coordinator or an earlier command")
        check_refused("typo", "mistyped", "token does not match", "token does not match")
        read_until(agent("first", "current"), "joined")
        check_refused("extra", "current", "have already joined", "have already joined")
        coordinator.terminate()
        self.assertNotIn(token, self.finish(coordinator).text)

    def test_a_call_without_the_token_ends_before_its_message_is_read(self):
        coordinator, address = self.coordinator()
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
        context.set_alpn_protocols(["h2"])
        for method in ("Work", "Stamps", "Download", "Relay"):
            with (self.subTest(method),
                  context.wrap_socket(socket.create_connection(address.split(":"), 60)) as line):
                line.sendall(start_of_large_call(method))
                with line.makefile("rb") as replies:
                    self.assertLessEqual(window_until_end_of_call(replies), 256 << 10)
        read_until(coordinator, "a caller at 127.0.0.1 was refused: it sent no token")

    def test_the_coordinator_says_why_nobody_came(self):
        nobody = r"joined 127.0.0.1:\d+ within 3 s; no agent connected to that address"
        cases = {
            nobody: ["--agents-within", "3s"],
            "no nodes .* ended with exit status 7": ["--launch", "echo no nodes; exit 7"],
            r"127 \(program not found\); check .*PATH": ["--launch", "lockmark.absent agent"],
            f"not found .*{nobody}.* ended with exit status 0":
                ["--agents-within", "3s", "--launch", "lockmark.absent agent & wait"],
        }
        started = {cause: self.start(*self.run_arguments(*options, "--out", f"runs{number}"))
                   for number, (cause, options) in enumerate(cases.items())}
        for cause, process in started.items():
            with self.subTest(cause):
                done = self.finish(process)
                self.assertEqual(done.returncode, 2, done.text)
                self.assertRegex(done.text, cause)


if __name__ == "__main__":
    main()
