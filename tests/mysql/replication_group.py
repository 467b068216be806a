"""MySQL servers that can form multi-primary replication groups, all with the same name."""
import contextlib
import shutil
import subprocess
import tempfile
from pathlib import Path

from administration import free_port, local, output_of
from support import ROOT, wait_for

ACCOUNTS = """\
SET sql_log_bin = 0;
CREATE DATABASE lockmark;
CREATE USER lockmark IDENTIFIED BY 'secret', restricted IDENTIFIED BY 'secret';
GRANT ALL ON lockmark.* TO lockmark, restricted;
GRANT SELECT ON performance_schema.replication_group_members TO lockmark;
"""
STORAGE = ("--no-defaults", "--user=root", "--innodb-buffer-pool-size=32M",
           "--innodb-redo-log-capacity=8M", "--innodb-flush-method=nosync",
           "--innodb-doublewrite=OFF", "--innodb-flush-log-at-trx-commit=0", "--sync-binlog=0")


def url_of(hosts, user="lockmark"):
    return f"mysql://{user}:secret@{hosts}/lockmark?tls=yes&verify=no"


class Member:
    """A writable server that is in no group yet."""

    def __init__(self, programs, folder):
        self.programs, self.folder = programs, folder
        self.port, self.group_address = free_port(), local(free_port())
        self.process = subprocess.Popen(
            [programs / "mysqld", *STORAGE, f"--datadir={folder}", f"--port={self.port}",
             f"--server-id={self.port}", "--bind-address=127.0.0.1", "--report-host=127.0.0.1",
             "--socket=mysql.sock", "--log-error=error.log", "--mysqlx=OFF", "--gtid-mode=ON",
             "--enforce-gtid-consistency=ON", "--plugin-load-add=group_replication.so",
             "--group-replication-group-name=aaaaaaaa-aaaa-aaaa-aaaa-aaaaaaaaaaaa",
             f"--group-replication-local-address={self.group_address}",
             "--group-replication-start-on-boot=OFF", "--group-replication-single-primary-mode=OFF",
             "--group-replication-recovery-get-public-key=ON"],
            stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)

    def is_ready(self):
        log = self.folder / "error.log"
        text = log.read_text() if log.exists() else ""
        assert self.process.poll() is None, text
        return "ready for connections" in text

    def sql(self, statement):
        return output_of(self.programs / "mysql", "--no-defaults", "--user=root", "--batch",
                         "--skip-column-names", f"--socket={self.folder}/mysql.sock", "--execute",
                         statement)

    def bootstrap(self):
        self.sql("SET GLOBAL group_replication_bootstrap_group = ON; START GROUP_REPLICATION; "
                 "SET GLOBAL group_replication_bootstrap_group = OFF")
        self._wait_until_writable()

    def join(self, other):
        self.sql(f"SET GLOBAL group_replication_group_seeds = '{other.group_address}'; "
                 "START GROUP_REPLICATION USER = 'root'")
        self._wait_until_writable()

    def leave(self):
        self.sql("STOP GROUP_REPLICATION")

    def _wait_until_writable(self):
        wait_for(lambda: self.sql("SELECT @@read_only") == "0", "a writable member")


@contextlib.contextmanager
def members(count):
    programs = Path(output_of(ROOT / "deploy/conda-mysql"))
    with tempfile.TemporaryDirectory(prefix="lm-") as name, contextlib.ExitStack() as stack:
        folder = Path(name)
        (folder / "accounts.sql").write_text(ACCOUNTS)
        output_of(programs / "mysqld", *STORAGE, "--initialize-insecure",
                  f"--datadir={folder}/empty", f"--init-file={folder}/accounts.sql")
        (folder / "empty/auto.cnf").unlink()  # so that each copy gets its own server_uuid
        started = []
        for n in range(count):
            member = Member(programs, shutil.copytree(folder / "empty", folder / str(n)))
            stack.enter_context(member.process)
            stack.callback(member.process.kill)
            started.append(member)
        wait_for(lambda: all(member.is_ready() for member in started), "MySQL")
        yield started
