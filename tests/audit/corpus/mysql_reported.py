"""MySQL locks modelled on public bug reports, written without knowledge of the audit."""

from entries import defect
from mysql_locks import NamedLock

COM_QUIT = b"\1\0\0\0\1"


@defect("mysql-reported-release-by-closing", "release leftover wake-up", "block/spirit#761")
class ReleaseByClosing(NamedLock):
    """Releases by closing the connection, and returns before the server has freed the lock."""

    def unlock(self, hold, limit):
        hold.connection.send(COM_QUIT, limit)
        hold.connection.close()
        return True
