"""Every backend is reached wherever its usual clients reach it."""
import contextlib
import os
import socket
import sys
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1] / "support"))
from backends import BACKENDS
from support import Balancer, Case, Servers, main, with_hosts


@contextlib.contextmanager
def dropping_packets(host, port):
    """A listener with a full queue, for which the kernel ignores new connections."""
    with socket.create_server((host, port), backlog=0), socket.create_connection((host, port)):
        yield


class Quick(Case):
    @classmethod
    def setUpClass(cls):
        cls.servers = {name: cls.enterClassContext(Servers(name)) for name in BACKENDS}

    def start_run(self, name, url, *options):
        """The run sees the file `hosts` of the scratch folder as /etc/hosts."""
        launcher = ["unshare", "-rm", "sh", "-c", 'mount --bind hosts /etc/hosts && exec "$@"', "-"]
        return self.start("run", "small.yaml", "--on", url, "--out", name, *options,
                          launcher=launcher, env={"RESOLV_MULTI": "on"})

    def check_runs(self, processes):
        for name, process in processes.items():
            done = self.finish(process)
            with self.subTest(name):
                self.assert_passed_or_noisy(done)
                [run] = self.runs(name)
                self.assertGreater(run["counts"]["granted"], 0, done.text)

    def test_a_name_whose_first_addresses_fail(self):
        (self.path / "hosts").write_text(
            "127.0.0.1 localhost\n127.0.0.4 several\n127.0.0.5 several\n127.0.0.6 several\n")
        processes = {}
        for name, servers in self.servers.items():
            working = self.enterContext(Balancer(servers.port, host="127.0.0.6"))
            self.enterContext(dropping_packets("127.0.0.4", working.port))
            url = with_hosts(servers.url, f"several:{working.port}")
            processes[name] = self.start_run(name, url)
        self.check_runs(processes)

    def test_a_host_list_with_a_name_that_never_resolves(self):
        os.mkfifo(self.path / "hosts")  # every lookup blocks for ever
        processes = {}
        for name, servers in self.servers.items():
            if name == "redis":
                servers = self.enterContext(Servers("redis-sentinel"))
            hosts = servers.url.rpartition("@")[2].split("://")[-1].split("/")[0]
            processes[name] = self.start_run(name, with_hosts(servers.url, f"gone:1234,{hosts}"))
        self.check_runs(processes)

    def test_ipv6(self):
        (self.path / "hosts").write_text("127.0.0.1 localhost\n")
        processes = {}
        for name, servers in self.servers.items():
            front = self.enterContext(Balancer(servers.port, host="::1"))
            processes[name] = self.start_run(name, with_hosts(servers.url, front.address))
        self.check_runs(processes)


if __name__ == "__main__":
    main()
