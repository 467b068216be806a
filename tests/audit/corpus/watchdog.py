"""Background renewal of a lease or a session."""

import threading
from time import monotonic as now

from base_lock import TRUSTED, in_thread
from network import Limit


class Watchdog:
    """Calls extend(limit) four times per lease, and on_loss() before the lease can have ended.

    Each renewal has its own thread, so a slow reply delays neither the next one nor on_loss().
    """

    def __init__(self, lease, expires, extend, on_loss):
        self.lease = lease
        self.expires = expires
        self.extend = extend
        self.on_loss = on_loss
        self.due = expires - lease * TRUSTED + lease / 4
        self.stopped = threading.Event()
        self.mutex = threading.Lock()
        self.renewals = []

    def run(self):
        while not self.stopped.wait(max(min(self.due - now(), self.expires - now(), 0.1), 0)):
            if now() >= self.expires:
                self.lose()
            elif now() >= self.due:
                self.due = now() + self.lease / 4
                with self.mutex:
                    running = [thread for thread in self.renewals if thread.is_alive()]
                    self.renewals = [*running, in_thread(self.renew)]

    def renew(self):
        sent = now()
        try:
            if self.extend(Limit(self.lease, self.stopped)):
                self.expires = max(self.expires, sent + self.lease * TRUSTED)
            else:
                self.lose()
        except OSError:
            self.failed()

    def failed(self):
        self.due = min(self.due, now() + 0.1)

    def lose(self):
        with self.mutex:
            if not self.stopped.is_set():
                self.stopped.set()
                self.on_loss()

    def stop(self):
        """After this, no renewal is sent and no loss is reported."""
        with self.mutex:
            self.stopped.set()
            renewals = self.renewals
        for thread in renewals:
            thread.join(0.2)


class Watched:
    """A mixin for a Lock that renews every hold until it is released."""

    watchdog_type = Watchdog

    def granted(self, hold):
        hold.watchdog = self.watchdog_type(
            hold.lease,
            hold.expires,
            lambda limit: self.extend(hold, limit),
            lambda: self.lost(hold),
        )
        self.start_watchdog(hold)
        return super().granted(hold)

    def start_watchdog(self, hold):
        in_thread(hold.watchdog.run)

    def lost(self, hold):
        hold.lost = True
        hold.call.lost()
        self.abandon_later(hold)

    def release(self, hold, call):
        hold.watchdog.stop()
        return super().release(hold, call)
