"""PgBouncer and Pgpool-II in front of the servers of support.Servers. Each yields its URL."""
import contextlib
import os
import signal
import subprocess
import tempfile
from pathlib import Path
from urllib.parse import urlsplit

from administration import free_port, listens, local
from support import wait_for, with_hosts

PGBOUNCER = """\
[databases]
lockmark = host={hosts} port={server_port}
[pgbouncer]
listen_addr = 127.0.0.1
listen_port = {port}
unix_socket_dir =
auth_type = trust
auth_file = {folder}/users
pool_mode = {mode}
default_pool_size = {size}
{more}
"""
PGPOOL = """\
backend_clustering_mode = 'streaming_replication'
listen_addresses = '127.0.0.1'
port = {port}
pcp_port = {pcp_port}
pcp_listen_addresses = ''
socket_dir = '{folder}'
unix_socket_directories = '{folder}'
pcp_socket_dir = '{folder}'
pid_file_name = '{folder}/pgpool.pid'
logdir = '{folder}'
num_init_children = 24
load_balance_mode = on
sr_check_period = 0
sr_check_user = 'lockmark'
sr_check_password = '{password}'
backend_hostname0 = '127.0.0.1'
backend_port0 = {primary}
backend_weight0 = {primary_weight}
{more}
"""
PGPOOL_STANDBY = """
backend_hostname1 = '127.0.0.1'
backend_port1 = {port}
backend_weight1 = 1
"""


@contextlib.contextmanager
def running(command, folder, port, stop):
    with (folder / "log").open("w") as log:
        process = subprocess.Popen(list(map(str, command)), stdout=log, stderr=log)
    try:
        wait_for(lambda: process.poll() is not None or listens(port), command[0])
        assert process.poll() is None, (folder / "log").read_text()
        yield
    finally:
        process.send_signal(stop)
        process.wait()


@contextlib.contextmanager
def pgbouncer(url, hosts, server_port, mode, size, more=""):
    with tempfile.TemporaryDirectory(prefix="lm-") as name:
        folder, port = Path(name), free_port()
        folder.chmod(0o755)
        (folder / "users").write_text(f'"lockmark" "{urlsplit(url).password}"\n')
        (folder / "pgbouncer.ini").write_text(PGBOUNCER.format(
            hosts=hosts, server_port=server_port, port=port, folder=folder, mode=mode, size=size,
            more=more))
        user = ["--user=postgres"] if os.geteuid() == 0 else []
        command = ["/usr/sbin/pgbouncer", *user, folder / "pgbouncer.ini"]
        with running(command, folder, port, signal.SIGKILL):
            yield with_hosts(url, local(port))


@contextlib.contextmanager
def pgpool(servers, primary_weight=1, more=""):
    with tempfile.TemporaryDirectory(prefix="lm-") as name:
        folder, port, password = Path(name), free_port(), urlsplit(servers.url).password
        if "postgres-2" in servers.ports:
            more += PGPOOL_STANDBY.format(port=servers.ports["postgres-2"])
        (folder / "pgpool.conf").write_text(PGPOOL.format(
            port=port, pcp_port=free_port(), folder=folder, password=password, more=more,
            primary=servers.port, primary_weight=primary_weight))
        (folder / "pool_passwd").write_text(f"lockmark:TEXT{password}\n")
        (folder / "pcp.conf").touch()
        command = ["/usr/sbin/pgpool", "-n", "-f", folder / "pgpool.conf", "-F",
                   folder / "pcp.conf"]
        with running(command, folder, port, signal.SIGINT):
            yield with_hosts(servers.url, local(port))
