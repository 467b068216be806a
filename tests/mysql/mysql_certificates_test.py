"""A MySQL login reaches only a server that passes the target's TLS checks.

The client library's defaults differ between its versions, so this tries every mode with every kind
of certificate. A scripted server records whether the login arrived.
"""
import contextlib
import itertools
import os
import socket
import ssl
import struct
import subprocess
import sys
import threading
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from urllib.parse import parse_qs

sys.path.append(str(Path(__file__).resolve().parents[1] / "support"))
from support import Case, Servers, main

USER = b"someuser"
CLIENT_SSL = 0x800
REFUSAL = "the scripted server got the login"

# Each certificate's authority and names. "ca" is the authority that the targets trust.
RIGHT_NAMES = "DNS:localhost,IP:127.0.0.1"
CERTIFICATES = {
    "right": ("ca", RIGHT_NAMES),
    "wrong name": ("ca", "DNS:other.example"),
    "wrong authority": ("other", RIGHT_NAMES),
    "self-signed": (None, RIGHT_NAMES),
}
NO_TLS = "no TLS"

# The servers that may get the login in each mode. {ca} is also the system's authority.
MODES = {
    "sslmode=verify-full&ca={ca}": {"right"},
    "tls=yes": {"right"},
    "sslmode=verify-ca&ca={ca}": {"right", "wrong name"},
    "sslmode=verify-ca": {"right"},
    "tls=yes&verify=no": set(CERTIFICATES),
    "sslmode=prefer": {*CERTIFICATES, NO_TLS},
    "tls=no": {*CERTIFICATES, NO_TLS},
}


def packet(number, payload):
    return len(payload).to_bytes(3, "little") + bytes([number]) + payload


def greeting(offers_tls):
    flags = 0x0008A20F | (CLIENT_SSL if offers_tls else 0)
    return packet(0, b"\x0a8.0.0\0" + struct.pack("<I", 7) + b"abcdefgh\0"
                  + struct.pack("<HBHHB10x", flags & 0xFFFF, 33, 2, flags >> 16, 21)
                  + b"0123456789AB\0mysql_native_password\0")


def read_exactly(client, count):
    data = b""
    while len(data) < count:
        data += (part := client.recv(count - len(data)))
        if not part:
            raise ConnectionResetError
    return data


def read_packet(client):
    header = read_exactly(client, 4)
    return header[3], read_exactly(client, int.from_bytes(header[:3], "little"))


class Server(contextlib.AbstractContextManager):
    """Refuses every login. `logins` has "encrypted" or "plain" for those that it got."""

    def __init__(self, certificate, socket_path=None):
        self.logins = set()
        self._tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER) if certificate else None
        if certificate:
            self._tls.load_cert_chain(certificate, certificate.with_suffix(".key"))
        if socket_path:
            self._listener = socket.create_server(str(socket_path), family=socket.AF_UNIX)
        else:
            self._listener = socket.create_server(("127.0.0.1", 0))
            self.port = self._listener.getsockname()[1]
        self._thread = threading.Thread(target=self._accept)
        self._thread.start()

    def __exit__(self, *_):
        self._listener.shutdown(socket.SHUT_RDWR)
        self._thread.join()
        self._listener.close()

    def _accept(self):
        with contextlib.suppress(OSError), ThreadPoolExecutor(16) as pool:
            while True:
                pool.submit(self._serve, self._listener.accept()[0])

    def _serve(self, client):
        with contextlib.suppress(OSError), contextlib.ExitStack() as sockets:
            sockets.enter_context(client).sendall(greeting(self._tls is not None))
            number, message = read_packet(client)
            is_encrypted = bool(int.from_bytes(message[:2], "little") & CLIENT_SSL)
            if is_encrypted:
                client = sockets.enter_context(self._tls.wrap_socket(client, server_side=True))
                number, message = read_packet(client)
            if USER in message:
                self.logins.add("encrypted" if is_encrypted else "plain")
            error = b"\xff" + struct.pack("<H", 1045) + b"#28000" + REFUSAL.encode()
            client.sendall(packet(number + 1, error))


class Quick(Case):
    def setUp(self):
        super().setUp()
        self.socket_numbers = itertools.count()
        for authority in ("ca", "other"):
            self.make_certificate(authority)
        for name, (authority, hosts) in CERTIFICATES.items():
            signer = ["-CA", f"{authority}.pem", "-CAkey", f"{authority}.key"] if authority else []
            self.make_certificate(name, "-addext", f"subjectAltName={hosts}", *signer)

    def make_certificate(self, name, *options):
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt",
                        "ec_paramgen_curve:P-256", "-nodes", "-subj", f"/CN={name}", "-keyout",
                        f"{name}.key", "-out", f"{name}.pem", *options],
                       cwd=self.path, check=True, capture_output=True)

    def attempt(self, host, mode, kind):
        """Returns the logins that the server got, and lockmark's result."""
        authority = self.path / "ca.pem"
        certificate = None if kind == NO_TLS else self.path / f"{kind}.pem"
        path = self.path / f"{next(self.socket_numbers)}.sock" if host == "socket" else None
        with Server(certificate, path) as server:
            address = str(path).replace("/", "%2F") if path else f"{host}:{server.port}"
            url = f"mysql://{USER.decode()}:hunter2@{address}/app?{mode.format(ca=authority)}"
            done = self.call("clean", url, "--yes", env={"SSL_CERT_FILE": str(authority)})
        return server.logins, done

    def test_the_system_authorities_are_read_at_most_once(self):
        # A pipe has the certificate for its first reader, and would block a second one.
        os.mkfifo(bundle := self.path / "bundle.pem")
        with Servers("mysql-tls") as servers:
            url, _, query = servers.url.partition("?")
            for mode in ("sslmode=require", "tls=yes"):
                with self.subTest(mode):
                    if mode == "tls=yes":
                        self.enterContext(writer := subprocess.Popen(
                            ["cp", parse_qs(query)["ca"][0], bundle]))
                        self.addCleanup(writer.kill)
                    done = self.call("run", "small.yaml", "--on", f"{url}?{mode}",
                                     env={"SSL_CERT_FILE": str(bundle)})
                    self.assert_passed_or_noisy(done)

    def test_each_mode_with_each_certificate(self):
        cases = list(itertools.product(("127.0.0.1", "localhost", "socket"), MODES,
                                       (*CERTIFICATES, NO_TLS)))
        with ThreadPoolExecutor(4) as pool:
            results = list(pool.map(lambda case: self.attempt(*case), cases))
        for (host, mode, kind), (logins, done) in zip(cases, results):
            with self.subTest(host=host, mode=mode, server=kind):
                self.assertEqual(done.returncode, 2, done.text)
                if kind in MODES[mode]:
                    is_plain = kind == NO_TLS or mode == "tls=no"
                    self.assertEqual(logins, {"plain" if is_plain else "encrypted"}, done.text)
                    self.assertIn(REFUSAL, done.text)
                else:
                    self.assertEqual(logins, set(), done.text)
                    self.assertIn("TLS failed", done.text)


if __name__ == "__main__":
    main()
