"""MySQL locks with one defect each."""

from entries import defect
from mysql_locks import LeaseRow, NamedLock
from mysql_wire import DEADLOCK, LOCK_WAIT_TIMEOUT, SqlError


@defect("mysql-claim-ignores-name", "leftover wake-up harm exclusion release renewal")
class ClaimIgnoresName(LeaseRow):
    """The claim's WHERE lacks the name, so it also takes other locks that have the same version."""

    CLAIM = LeaseRow.CLAIM.replace("name = {name} AND ", "")


@defect("mysql-release-ignores-deadlock", "leftover wake-up")
class ReleaseIgnoresDeadlock(LeaseRow):
    """Release reports success after error 1213 or 1205, although its UPDATE was rolled back."""

    def free(self, hold, limit):
        try:
            return super().free(hold, limit)
        except SqlError as error:
            if error.code not in (DEADLOCK, LOCK_WAIT_TIMEOUT):
                raise
            return True


@defect("mysql-waiter-locks-twice", "leftover wake-up leak")
class WaiterLocksTwice(NamedLock):
    """After a long wait it confirms the grant with a second GET_LOCK, but releases only once."""

    def lock(self, hold, wait):
        taken = super().lock(hold, wait)
        if taken and wait.attempts > 1:
            return super().lock(hold, wait)
        return taken
