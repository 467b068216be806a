"""What an operator does to the servers of support.Servers, with each backend's own tools."""
import json
import os
import re
import socket
import subprocess
from pathlib import Path
from urllib.parse import urlsplit


def output_of(*command, env=None):
    done = subprocess.run(list(map(str, command)), env=dict(os.environ, **(env or {})), text=True,
                          capture_output=True, check=False, timeout=120)
    assert done.returncode == 0, done.stderr
    return done.stdout.strip()


def free_port():
    with socket.create_server(("127.0.0.1", 0)) as listener:
        return listener.getsockname()[1]


def listens(port, host="127.0.0.1"):
    with socket.socket() as client:
        return client.connect_ex((host, port)) == 0


def local(*ports):
    """A host list for a URL."""
    return ",".join(f"127.0.0.1:{port}" for port in ports)


def folder_of(servers, name):
    [state] = (servers.folder / "lockmark").glob("*.json")
    return Path(re.search(r'"directory": ?"([^"]+)"', state.read_text())[1]) / name


def sql(servers, name, statement):
    """Runs a statement as the superuser of a MariaDB, MySQL or PostgreSQL server."""
    folder = folder_of(servers, name)
    if servers.url.startswith("mysql"):
        return output_of("mariadb", "--no-defaults", "--user=root", "--skip-column-names",
                         f"--socket={folder}/data/{name.split('-')[0]}.sock",
                         "--execute", statement)
    return output_of("psql", "-XAtq", "-h", "127.0.0.1", "-p", servers.ports[name], "-U",
                     "postgres", "-d", "lockmark", "-c", statement,
                     env={"PGPASSFILE": str(folder / "logins")})


def share_password(source, servers):
    """Makes the URL of `source` valid for an unrelated server."""
    password = urlsplit(source.url).password
    [name] = servers.ports
    if servers.url.startswith("mysql"):
        sql(servers, name, f"ALTER USER lockmark@'127.0.0.1' IDENTIFIED BY '{password}'")
    elif servers.url.startswith("postgres"):
        sql(servers, name, f"ALTER ROLE lockmark PASSWORD '{password}'")
    servers.url = source.url.replace(local(source.port), local(servers.port))


def redis(port, *words):
    return output_of("redis-cli", "-p", port, *words)


def etcdctl(port, *words):
    return output_of("etcdctl", "--command-timeout=60s", "--endpoints", local(port), *words,
                     env={"ETCDCTL_API": "3"})


def etcd_status(port):
    return json.loads(etcdctl(port, "endpoint", "status", "-w", "json"))[0]["Status"]


def zookeeper_mode(port):
    """Empty while the server is down or serves no requests."""
    try:
        # A server that is still starting may leave the connection open.
        with socket.create_connection(("127.0.0.1", port), timeout=10) as server:
            server.sendall(b"srvr")
            found = re.search(r"Mode: (\S+)", server.makefile().read())
    except OSError:
        return ""
    return found[1] if found else ""
