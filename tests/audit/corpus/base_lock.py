"""The acquire loop and the release that the locks share, whatever they store on the server."""

import os
import queue
import random
import threading
import time
from time import monotonic as now

from network import Limit

# Clients rely on this share of a lease. The rest allows for clock drift and scheduling delays.
TRUSTED = 0.9


def in_thread(function, *arguments):
    thread = threading.Thread(target=function, args=arguments, daemon=True)
    thread.start()
    return thread


class Retries:
    """Repeats actions in one background thread until they succeed."""

    def __init__(self):
        self.actions = queue.SimpleQueue()
        in_thread(self.run)

    def add(self, action):
        self.actions.put(action)

    def run(self):
        seconds = 1
        while True:
            action = self.actions.get()
            try:
                action(Limit(seconds))
                seconds = 1
            except OSError as error:
                if isinstance(error, TimeoutError):
                    seconds = min(seconds * 2, 4)
                time.sleep(0.1)
                self.add(action)


class Hold:
    """One attempt to take a lock, and the handle if the attempt succeeds."""

    def __init__(self, call):
        self.call = call
        self.name = call.name
        self.lease = call.lease
        self.shared = call.shared
        self.id = self.owner = os.urandom(8).hex()
        self.token = None
        self.expires = float("inf")
        self.release_sent = False
        self.released = False
        self.lost = False


class Wait:
    """The time limits of one call, and the attempts that may have left something on the server."""

    def __init__(self, call):
        self.call = call
        self.deadline = now() + call.wait
        self.grace = max(call.grace, 0.2)
        self.request_timeout = 1
        self.doubts = []
        self.error = None
        self.attempts = 0

    def left(self):
        return self.deadline - now()

    def over(self):
        return self.left() <= 0 or self.call.cancelled.is_set()

    def limit(self, extra=0):
        seconds = min(self.request_timeout + extra, self.left() + 0.65 * self.grace)
        return Limit(seconds, self.call.cancelled)

    def clean_up_limit(self):
        return Limit(min(self.request_timeout, self.left() + 0.8 * self.grace))

    def failed(self, error):
        self.error = error
        if isinstance(error, TimeoutError):
            # The server may only be slow.
            self.request_timeout = min(self.request_timeout * 2, 4)

    def sleep(self, seconds):
        self.call.cancelled.wait(max(min(seconds, self.left()), 0))


class Lock:
    """Subclasses define take(), free() and abandon(), and extend() if they renew.

    Each attempt has a new owner ID. An attempt with an unknown outcome is abandoned, which frees
    the lock and also makes the server reject that attempt if its request arrives later.
    """

    features = set()

    def __init__(self, setup):
        self.setup = setup
        self.retries = Retries()

    def start(self):
        self.pool.put(self.pool.get(Limit(self.setup.connect_timeout)))

    def new_hold(self, call):
        return Hold(call)

    def new_wait(self, call):
        return Wait(call)

    def acquire(self, call):
        wait = self.new_wait(call)
        if call.handle and call.handle.release_sent:
            wait.doubts.append(call.handle)
        while True:
            wait.attempts += 1
            wait.error = None
            try:
                hold = self.attempt(wait)
                if hold:
                    return self.granted(hold)
            except OSError as error:
                wait.failed(error)
            if wait.over() or not self.pause(wait):
                return self.give_up(wait)

    def attempt(self, wait):
        while wait.doubts:
            self.abandon(wait.doubts[-1], wait.limit())
            wait.doubts.pop()
        hold = self.new_hold(wait.call)
        wait.doubts.append(hold)
        sent = now()
        taken = self.take(hold, wait)
        if taken and "lease" in self.features:
            hold.expires = self.expiry(hold, sent)
            if hold.expires <= now():
                raise TimeoutError("the lease ended before the reply arrived")
        wait.doubts.pop()
        return hold if taken else None

    def expiry(self, hold, sent):
        return sent + hold.lease * TRUSTED

    def pause(self, wait):
        """Wait between attempts, and return whether to make another."""
        wait.sleep(random.uniform(0.04, 0.08))
        return not wait.call.cancelled.is_set()

    def granted(self, hold):
        if "fencing token" in self.features:
            hold.call.token = hold.token
        if "validity" in self.features:
            hold.call.valid = max(hold.expires - now(), 0)
        return hold

    def give_up(self, wait):
        """Return None only if the call certainly left nothing behind."""
        unsettled = None
        for hold in wait.doubts:
            try:
                self.abandon(hold, wait.clean_up_limit())
            except OSError as error:
                unsettled = error
                self.abandon_later(hold)
        if unsettled:
            raise unsettled
        if wait.error and not wait.call.cancelled.is_set():
            raise wait.error

    def abandon_later(self, hold):
        self.retries.add(lambda limit: self.abandon(hold, limit))

    def renew(self, hold, call):
        if hold.released:
            return False
        hold.lease, sent = call.lease, now()
        if not self.extend(hold, self.new_wait(call).limit(extra=1.5)):
            return False
        hold.expires = self.expiry(hold, sent)
        if hold.expires <= now():
            raise TimeoutError("the lease ended before the reply arrived")
        call.valid = max(hold.expires - now(), 0)
        return True

    def release(self, hold, call):
        if hold.released:
            return False
        repeated, hold.release_sent = hold.release_sent, True
        owned = bool(self.free(hold, self.new_wait(call).limit(extra=1.5)))
        hold.released = True
        if hold.lost:
            return False
        # The release that failed may have freed the lock, so the ownership is unknown.
        return None if repeated and not owned else owned
