"""ZooKeeper with TLS, mutual TLS and SASL, against real servers and a real KDC."""
import contextlib
import json
import os
import re
import signal
import socket
import ssl
import subprocess
import sys
import tempfile
import time
from pathlib import Path
from urllib.parse import parse_qsl, urlencode, urlsplit

sys.path.append(str(Path(__file__).resolve().parents[1] / "support"))
from support import Balancer, Case, Servers, main, wait_for, with_hosts, with_query

LOCK = ("--lock", "zookeeper/sequential")
SBIN = os.environ["PATH"] + ":/usr/sbin"


def parameters(url):
    return dict(parse_qsl(urlsplit(url).query))


def changed(url, login=None, **changes):
    """The URL with other parameters (None removes one) and, if given, another "user:password@"."""
    parts = urlsplit(url)
    query = parameters(url) | {name.replace("_", "-"): value for name, value in changes.items()}
    query = {name: value for name, value in query.items() if value is not None}
    hosts = parts.netloc if login is None else login + parts.netloc.rpartition("@")[2]
    return parts._replace(netloc=hosts, query=urlencode(query, safe="/")).geturl()


def ask(port, word, url=""):
    """The reply to a four-letter word, over TLS if the URL has it; empty if there is none."""
    files = parameters(url)
    with contextlib.suppress(OSError), contextlib.ExitStack() as stack:
        server = stack.enter_context(socket.create_connection(("127.0.0.1", port), timeout=20))
        if "tls" in files:
            context = ssl.create_default_context(cafile=files["ca"])
            context.verify_flags &= ~ssl.VERIFY_X509_STRICT
            context.load_cert_chain(files["cert"], files["key"])
            server = stack.enter_context(context.wrap_socket(server, server_hostname="localhost"))
        server.sendall(word.encode())
        return b"".join(iter(lambda: server.recv(65536), b"")).decode()
    return ""


def count(port, name, url=""):
    """A number from the reply to srvr."""
    found = re.search(name + r": (\w+)", ask(port, "srvr", url))
    return int(found[1], 0) if found else 0


def free_port():
    with socket.create_server(("127.0.0.1", 0)) as listener:
        return listener.getsockname()[1]


@contextlib.contextmanager
def running(*argv, env=None):
    with subprocess.Popen(list(map(str, argv)), env=env, stdout=subprocess.DEVNULL,
                          stderr=subprocess.DEVNULL) as process:
        try:
            yield process
        finally:
            process.kill()


@contextlib.contextmanager
def zookeeper(settings="", jaas="", options=(), data=None):
    """Yields the plain-text port of a new server, which keeps its state in `data` if given."""
    port = free_port()
    with tempfile.TemporaryDirectory() as name:
        folder = Path(name)
        if jaas:
            (folder / "jaas.conf").write_text(f"Server {{ {jaas}; }};")
            options = [*options, f"-Djava.security.auth.login.config={folder}/jaas.conf"]
            settings += ("authProvider.1=org.apache.zookeeper.server.auth."
                         "SASLAuthenticationProvider\nsessionRequireClientSASLAuth=true\n")
        (folder / "zoo.cfg").write_text(
            f"dataDir={data or folder}\nclientPort={port}\nclientPortAddress=127.0.0.1\n"
            "tickTime=500\nforceSync=no\nadmin.enableServer=false\n4lw.commands.whitelist=*\n"
            + settings)
        jars = ("zookeeper", "netty-codec", "netty-resolver", "netty-transport-native-unix-common")
        with running("java", "-Xmx128m", "-XX:TieredStopAtLevel=1", "-XX:-UsePerfData", *options,
                     "-cp", ":".join(f"/usr/share/java/{jar}.jar" for jar in jars),
                     "org.apache.zookeeper.server.ZooKeeperServerMain", folder / "zoo.cfg"):
            wait_for(lambda: "Mode" in ask(port, "srvr"), "ZooKeeper")
            yield port


@contextlib.contextmanager
def kerberos_realm(folder):
    """Yields the environment for a new KDC, which has zookeeper/localhost and alice."""
    address = f"127.0.0.1:{free_port()}"
    (folder / "krb5.conf").write_text(
        "[libdefaults]\ndefault_realm = TEST\ndns_lookup_kdc = false\ndns_lookup_realm = false\n"
        'rdns = false\ndns_canonicalize_hostname = false\nqualify_shortname = ""\n'
        f"udp_preference_limit = 1\n[realms]\nTEST = {{\nkdc = {address}\n}}\n")
    (folder / "kdc.conf").write_text(
        f"[realms]\nTEST = {{\nkdc_listen = {address}\nkdc_tcp_listen = {address}\n"
        f"database_name = {folder}/db\nkey_stash_file = {folder}/stash\n}}\n")
    env = {"KRB5_CONFIG": f"{folder}/krb5.conf", "KRB5_KDC_PROFILE": f"{folder}/kdc.conf",
           "KRB5CCNAME": f"FILE:{folder}/tickets", "KRB5_CLIENT_KTNAME": f"{folder}/none"}

    def tool(*argv, check=True):
        return subprocess.run(argv, env=dict(env, PATH=SBIN), capture_output=True, check=check)

    tool("kdb5_util", "create", "-s", "-P", "master")
    for principal, keytab in (("zookeeper/localhost", "server"), ("alice", "alice")):
        tool("kadmin.local", "addprinc", "-randkey", principal)
        tool("kadmin.local", "ktadd", "-k", f"{folder}/{keytab}.keytab", principal)
    with running("krb5kdc", "-n", env=dict(env, PATH=SBIN)) as kdc:
        wait_for(lambda: tool("kinit", "-k", "-t", f"{folder}/alice.keytab", "alice",
                              check=False).returncode == 0, "a ticket")
        yield env, kdc


class SecurityCase(Case):
    def start_run(self, url, *more, **options):
        self.out = tempfile.mkdtemp(dir=self.path)
        return self.start("run", "small.yaml", *LOCK, "--on", url, "--out", self.out, *more,
                          **options)

    def expect_held(self, process):
        done = self.finish(process)
        self.assert_passed_or_noisy(done)
        [run] = self.runs(self.out)
        self.assertEqual(run["run"]["status"], "complete", done.text)
        self.assertEqual(run["verdict"]["violations"], 0)
        self.assertGreater(run["counts"]["granted"], 0)
        self.assertNotIn("clean-up is incomplete", done.text)
        return run, done.text

    def expect_refused(self, url, *phrases, more=(), **options):
        done = self.finish(self.start_run(url, *more, **options))
        self.assertEqual(done.returncode, 2, done.text)
        for phrase in phrases:
            self.assertIn(phrase, done.text)
        if urlsplit(url).password:
            self.assertNotIn(urlsplit(url).password, done.text)

    @staticmethod
    def wait_for_load(port, url=""):
        def transactions():  # of the current epoch
            return count(port, "Zxid", url) % 2**32

        before = transactions()
        wait_for(lambda: transactions() > before + 100, "lock traffic")

    def finish_after_more_load(self, process, port, url=""):
        """Stops an endless run once it takes locks again, and expects a complete clean-up."""
        self.wait_for_load(port, url)
        process.send_signal(signal.SIGINT)
        done = self.finish(process)
        [run] = self.runs(self.out)
        self.assertEqual(run["verdict"]["violations"], 0, done.text)
        self.assertGreater(run["cost_per_acquire"]["reconnects"], 0)
        self.assertNotIn("clean-up is incomplete", done.text)

    def make_certificate(self):
        """A self-signed certificate, which no server trusts."""
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt",
                        "ec_paramgen_curve:P-256", "-nodes", "-subj", "/CN=other", "-keyout",
                        "other.key", "-out", "other.pem"], cwd=self.path, check=True,
                       capture_output=True)
        return self.path / "other.pem", self.path / "other.key"


class Quick(SecurityCase):
    @classmethod
    def setUpClass(cls):
        cls.secure = cls.enterClassContext(Servers("zookeeper-tls"))
        cls.plain_port = cls.enterClassContext(zookeeper())

    def test_a_run_reports_the_relay_and_reads_four_letter_words_over_tls(self):
        nodes = count(self.secure.port, "Node count", self.secure.url)
        run, text = self.expect_held(self.start_run(self.secure.url))
        self.assertRegex(text, r"relay \d+ us per request for mutual TLS and SASL DIGEST-MD5")
        self.assertRegex(run["provenance"]["server"]["server.version"], r"^3\.")
        self.assertGreater(run["cost_per_acquire"]["server_commands_per_grant"], 1)
        self.assertEqual(count(self.secure.port, "Node count", self.secure.url), nodes)

    def test_a_lost_connection_is_not_blamed_on_sasl(self):
        # A cut session leaves nodes that expire later, and another test counts the shared server's.
        self.secure = self.enterContext(Servers("zookeeper-tls"))
        with Balancer(self.secure.port) as front:
            process = self.start_run(with_hosts(self.secure.url, front.address), "--duration", "10m",
                                     "--wait", "5ms", "--set", "command_timeout=5ms",
                                     "--set", "load.clients=16")
            self.wait_for_load(self.secure.port, self.secure.url)
            front.ports, before = [free_port()], front.accepted
            front.reset()
            wait_for(lambda: front.accepted > before + 20, "attempts to reconnect")
            front.ports = [self.secure.port]
            self.wait_for_load(self.secure.port, self.secure.url)
            process.send_signal(signal.SIGINT)
            text = self.finish(process).text + json.dumps(self.runs(self.out))
        self.assertIn("no connection", text)
        self.assertNotIn("/etc/hosts", text)

    def test_wrong_certificates_and_logins_are_named(self):
        url = self.secure.url
        cert, key = self.make_certificate()
        no_tls = {"tls": None, "ca": None, "cert": None, "key": None}
        for wrong, phrase in (
                (changed(url, ca=cert), "certificate verify failed"),
                (changed(url, server_name="other.test"), "certificate is not for other.test"),
                (changed(url, cert=cert, key=key), "client certificate"),
                (changed(url, cert=None, key=None), "client certificate"),
                (changed(url, "lockmark:not-the-one@"), "rejected the SASL DIGEST-MD5 login"),
                (changed(url, sasl=None), "sasl=digest-md5"),
                (changed(url, **no_tls), "add tls=yes"),
                (with_hosts(url, f"127.0.0.1:{self.plain_port}"), "secureClientPort"),
                (with_hosts(changed(url, **no_tls), f"127.0.0.1:{self.plain_port}"),
                 "rejected the SASL DIGEST-MD5 login")):
            with self.subTest(phrase):
                self.expect_refused(wrong, phrase)

    def test_the_certificate_must_name_the_host_in_the_url(self):
        with Balancer(self.secure.port, host="127.0.0.2") as elsewhere:
            url = with_hosts(self.secure.url, elsewhere.address)
            self.expect_refused(url, "certificate is not for 127.0.0.2")
            self.expect_held(self.start_run(changed(url, server_name="localhost")))

    def test_ipv6_without_a_relay(self):
        with Balancer(self.plain_port, host="::1") as proxy:
            _, text = self.expect_held(self.start_run(f"zookeeper://{proxy.address}"))
        self.assertNotIn("relay", text)

    def test_a_rotated_digest_password_still_owns_the_nodes_of_the_run(self):
        password = self.path / "password"
        password.write_text("first")
        nodes = count(self.plain_port, "Node count")
        with Balancer(self.plain_port) as proxy:
            process = self.start_run(f"zookeeper://app@{proxy.address}?password-file={password}",
                                     "--duration", "10m")
            self.wait_for_load(self.plain_port)
            password.write_text("second")
            proxy.reset()
            self.finish_after_more_load(process, self.plain_port)
        self.assertEqual(count(self.plain_port, "Node count"), nodes)

    def test_kerberos(self):
        env, kdc = self.enterContext(kerberos_realm(self.path))
        files = Path(parameters(self.secure.url)["ca"]).parent
        tls_port = free_port()
        port = self.enterContext(zookeeper(
            f"secureClientPort={tls_port}\nsecureClientPortAddress=127.0.0.1\n"
            "serverCnxnFactory=org.apache.zookeeper.server.NettyServerCnxnFactory\n"
            f"ssl.keyStore.location={files}/store.pem\nssl.trustStore.location={files}/ca.pem\n",
            "com.sun.security.auth.module.Krb5LoginModule required useKeyTab=true storeKey=true "
            f'isInitiator=false keyTab="{self.path}/server.keytab" '
            'principal="zookeeper/localhost@TEST"',
            [f"-Djava.security.krb5.conf={env['KRB5_CONFIG']}"]))
        url = f"zookeeper://localhost:{port}?sasl=gssapi"
        with Balancer(tls_port) as proxy:
            over_tls = changed(with_hosts(self.secure.url, proxy.address), "", sasl="gssapi",
                               sasl_host="localhost")
            process = self.start_run(over_tls, "--duration", "10m", env=env)
            self.wait_for_load(port)
            proxy.reset()
            self.finish_after_more_load(process, port)

        keytab = {"KRB5_CLIENT_KTNAME": f"{self.path}/alice.keytab"}
        no_ticket = env | {"KRB5CCNAME": f"FILE:{self.path}/empty"}
        self.expect_refused(url, "No Kerberos credentials", "kinit", env=no_ticket)
        self.expect_refused(with_query(url, "sasl-service=zk"), "zk/localhost", "not found",
                            env=env)
        _, text = self.expect_held(self.start_run(url, env=no_ticket | keytab))
        self.assertIn("per request for SASL GSSAPI", text)
        kdc.send_signal(signal.SIGSTOP)
        self.expect_refused(with_query(url, "sasl-service=new"), "KDC did not reply", env=env)


class Extended(SecurityCase):
    def test_every_command_works_on_a_secure_ensemble(self):
        with Servers("zookeeper-3-tls") as servers:
            url = servers.url
            done = self.call("doctor", url, "--format", "json")
            self.assertEqual(done.returncode, 0, done.text)
            self.assertIn("leader", json.loads(done.stdout)["server"]["server.mode"])
            for command in (
                    ("table", "--scenarios", "small.yaml", "--repeats", "1", "--out", "table"),
                    ("capacity", "small.yaml", "--slo", "p50<900ms", "--budget", "20s",
                     "--out", "capacity")):
                done = self.call(*command, *LOCK, "--on", url)
                self.assert_passed_or_noisy(done)
                self.assertGreater(self.runs(command[-1])[0]["counts"]["granted"], 0)

            nodes = count(servers.port, "Node count", url)
            process = self.start_run(url, "--duration", "10m")
            self.wait_for_load(servers.port, url)
            process.kill()
            wait_for(lambda: self.call("clean", url, "--yes").returncode == 0
                     and count(servers.port, "Node count", url) == nodes, "the clean-up")

    def test_a_run_survives_the_loss_of_the_leader(self):
        with Servers("zookeeper-3-tls") as servers:
            url = servers.url
            [leader] = [name for name, port in servers.ports.items()
                        if "Mode: leader" in ask(port, "srvr", url)]
            survivor = next(port for name, port in servers.ports.items() if name != leader)
            process = self.start_run(url, "--duration", "10m")
            self.wait_for_load(survivor, url)
            epoch = count(survivor, "Zxid", url) >> 32
            os.kill(servers.pids[leader], signal.SIGKILL)
            wait_for(lambda: count(survivor, "Zxid", url) >> 32 > epoch, "a new leader")
            self.finish_after_more_load(process, survivor, url)

    def test_injected_faults(self):
        for fault in ("{do: kill, who: leader, at: 2s, for: 2s}",
                      "{do: cut, who: servers, at: 2s, for: 500ms}"):
            with self.subTest(fault):
                job = self.path / "small.yaml"
                job.write_text(job.read_text().split("faults")[0] + f"faults: [{fault}]\n")
                run, _ = self.expect_held(
                    self.start_run("local:zookeeper-3-tls", "--duration", "12s"))
                self.assertGreater(run["cost_per_acquire"]["reconnects"], 0)

    def test_a_rotated_sasl_password_is_used_for_reconnections_and_the_clean_up(self):
        module = "org.apache.zookeeper.server.auth.DigestLoginModule required user_app="
        old = self.enterContext(zookeeper(jaas=module + '"first"'))
        new = self.enterContext(zookeeper(jaas=module + '"second"'))
        password = self.path / "password"
        password.write_text("first")
        nodes = count(new, "Node count")
        with Balancer(old) as proxy:
            url = f"zookeeper://app@{proxy.address}?sasl=digest-md5&password-file={password}"
            # A server accepts only clients that have not seen more transactions than it has.
            warm = self.start_run(f"zookeeper://app:second@127.0.0.1:{new}?sasl=digest-md5",
                                  "--duration", "10m")
            wait_for(lambda: count(new, "Zxid") > 3000, "transactions")
            warm.send_signal(signal.SIGINT)
            self.finish(warm)
            process = self.start_run(url, "--duration", "10m", "--set", "load.instances=1")
            self.wait_for_load(old)
            password.write_text("second")
            proxy.ports = [new]
            proxy.reset()
            self.wait_for_load(new)
            process.send_signal(signal.SIGINT)
            self.assertNotIn("rejected", self.finish(process).text)
        self.assertEqual(count(new, "Node count"), nodes)

    def test_a_session_that_outlives_a_restart_runs_the_password_command_again(self):
        module = "org.apache.zookeeper.server.auth.DigestLoginModule required user_app="
        password, data = self.path / "password", self.path / "data"
        password.write_text("first")
        with zookeeper(jaas=module + '"first"', data=data) as port:
            proxy = self.enterContext(Balancer(port))
            process = self.start_run(f"zookeeper://app@{proxy.address}?sasl=digest-md5",
                                     "--duration", "10m", "--set", "give_up_after=15s",
                                     "--password-command", "cat password")
            self.wait_for_load(port)
        password.write_text("second")
        with zookeeper(jaas=module + '"second"', data=data) as port:
            proxy.ports = [port]
            self.finish_after_more_load(process, port)

    def test_a_paused_server_neither_hangs_a_run_nor_delays_a_signal(self):
        with Servers("zookeeper-tls") as servers, Balancer(servers.port) as proxy:
            url = with_hosts(servers.url, proxy.address)
            os.kill(servers.pids["zookeeper"], signal.SIGSTOP)
            try:
                self.expect_refused(url, "did not reply")
                before = proxy.accepted
                process = self.start_run(url)
                wait_for(lambda: proxy.accepted > before + 1, "a connection")
                began = time.monotonic()
                process.terminate()
                self.finish(process)
                self.assertLess(time.monotonic() - began, 20)
            finally:
                os.kill(servers.pids["zookeeper"], signal.SIGCONT)


if __name__ == "__main__":
    main()
