"""etcd locks modelled on public bug reports, written without knowledge of the audit."""

import math
from time import monotonic as now

from entries import defect
from etcd_locks import LeasedKey, ReadWriteQueue
from etcd_wire import absent, put
from network import Cancelled, ErrorReply


@defect("etcd-reported-overwrite-after-error", "exclusion harm renewal", "docker/libkv#186")
class OverwriteAfterError(LeasedKey):
    """After a connection error, it updates an existing key without checking who wrote it."""

    def take(self, hold, wait):
        try:
            return super().take(hold, wait)
        except (Cancelled, ErrorReply):
            raise
        except OSError:
            if not self.update(hold, wait):
                raise
            return True

    def update(self, hold, wait):
        if not hold.lease_id:
            hold.grant_sent = now()
            hold.lease_id = self.etcd.grant(wait.limit(), math.ceil(hold.lease))
        write = put(hold.key, hold.owner, hold.lease_id)
        free, hold.token, _ = self.etcd.transaction(wait.limit(), [absent(hold.key)], [], [write])
        return not free


@defect("etcd-reported-waits-for-deleted-key", "wake-up leftover", "etcd-io/etcd#6408")
class WaitsForDeletedKey(ReadWriteQueue):
    """A writer sees the queue as it was when it joined, so it waits for keys that are gone."""

    def enqueue(self, hold, wait):
        hold.first_view = super().enqueue(hold, wait)
        return hold.first_view

    def blockers(self, hold, keys):
        return super().blockers(hold, keys if hold.shared else hold.first_view)
