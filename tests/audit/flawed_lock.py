"""A Redis lock with the one defect that options.defect names, or with none.

It uses only the standard library, so that no client library adds retries of its own.
"""
# mypy: ignore-errors

import collections
import contextlib
import hashlib
import os
import socket
import sys
import threading
import time
import uuid

import lockmark

IF_OWNER = "if redis.call('GET', KEYS[1]) ~= ARGV[1] then return 0 end "
RELEASE = IF_OWNER + "return redis.call('DEL', KEYS[1])"
RENEW = IF_OWNER + "return redis.call('PEXPIRE', KEYS[1], ARGV[2])"
ENTER = """if redis.call('EXISTS', KEYS[1]) == 1 and redis.call('HEXISTS', KEYS[1], ARGV[1]) == 0
then return 0 end
redis.call('HINCRBY', KEYS[1], ARGV[1], 1) return redis.call('PEXPIRE', KEYS[1], ARGV[2])"""
LEAVE = """if redis.call('HINCRBY', KEYS[1], ARGV[1], -1) < 1 then redis.call('DEL', KEYS[1]) end
return 1"""
TIMES_OUT = ("retry_counts_twice", "release_hides_errors", "token_comes_second",
             "renews_in_two_steps", "watchdog_renews_in_two_steps", "watchdog_gets_then_sets")
OWN_LEASES = {"declares_lease": 3, "declares_too_much": 1, "hashes_and_pings": 12}


class Connection(threading.local):
    def __init__(self, setup, timeout):
        self.setup, self.timeout, self.stream = setup, timeout, None

    def ask(self, *words, retry=False):
        try:
            if not self.stream:
                address = (self.setup.host, self.setup.port)
                self.stream = socket.create_connection(address, self.timeout).makefile("rwb")
                if self.setup.password:
                    self.exchange("AUTH", self.setup.password)
            return self.exchange(*words)
        except (OSError, IndexError):
            self.stream = None
            if retry:
                return self.ask(*words)
            raise

    def exchange(self, *words):
        body = "".join(f"${len(word)}\r\n{word}\r\n" for word in map(str, words))
        self.stream.write(f"*{len(words)}\r\n{body}".encode())
        self.stream.flush()
        return self.read()

    def read(self):
        line = self.stream.readline().decode().strip()
        if self.setup.options.get("defect") == "indexes_empty_reply" and line[0] == "-":
            raise ConnectionError(line)
        if not line or line[0] == "-":
            raise ConnectionError(line or "connection closed")
        if line[0] == "+":
            return line[1:]
        number = int(line[1:])
        if line[0] == ":":
            return number
        if number < 0:
            return None
        if line[0] == "*":
            return [self.read() for _ in range(number)]
        return self.stream.readline().decode().strip()


class FlawedLock(lockmark.Adapter):
    def connect(self, setup):
        self.defect = setup.options.get("defect", "none")
        self.has_watchdog = "watchdog" in self.defect
        self.times_out = self.defect in TIMES_OUT
        self.redis = Connection(setup, 1 if self.times_out else None)
        self.redis.ask("PING")
        self.released = set()
        self.tried, self.stale = set(), {}
        self.calls, self.holds = collections.Counter(), set()
        setup.label = f"flawed {self.defect}"
        setup.features |= {"cancel", "watchdog"} if self.has_watchdog else {"cancel", "validity"}
        if self.defect == "undeclared_watchdog":
            setup.features.remove("watchdog")
        if self.defect in ("no_validity", "short_lease"):
            setup.features.remove("validity")
        if self.defect == "declared_to_try_once":
            setup.features.remove("server-side wait")
        if self.defect == "claims_session":
            setup.features.add("session-bound")
        if self.defect == "same_token":
            setup.features.add("fencing token")
        if self.defect.startswith("declares_"):
            setup.fixed_lease = 3
        if self.defect == "hashes_and_pings":
            threading.Thread(target=self.ping, daemon=True).start()
        print(f"connected with {setup.url}", file=sys.stderr)

    def ping(self):
        while True:
            time.sleep(0.3)
            with contextlib.suppress(OSError):
                self.redis.ask("PUBLISH", "health", "ping")

    def adjust(self, call):
        """Replace the name or the lease, as the library would."""
        if self.defect.startswith("hashes"):
            call.name = hashlib.sha1(call.name.encode()).hexdigest()
        if self.defect.startswith("one_key_for_all"):
            call.name = "lock"
        if self.defect == "whole_seconds":
            call.lease = int(call.lease)
        if self.defect == "nearest_second":
            call.lease = round(call.lease)
        if self.defect == "short_lease":
            call.lease *= 0.6
        call.lease = OWN_LEASES.get(self.defect, call.lease)

    def try_once(self, name, owner, lease_ms, is_try):
        ask = self.redis.ask
        if self.defect == "expiry_comes_second":
            return ask("SETNX", name, owner) and ask("PEXPIRE", name, lease_ms)
        if self.defect == "never_expires" or (is_try and self.defect == "try_never_expires"):
            return ask("SETNX", name, owner)
        if is_try and self.defect == "try_holds_nothing":
            return not ask("EXISTS", name)
        if self.defect == "records_each_owner":
            ask("SET", f"{name}:{owner}", 1)
        if is_try and self.defect == "try_halves_lease":
            lease_ms //= 2
        if self.defect == "checks_then_sets" or (is_try and self.defect == "try_checks_then_sets"):
            return not ask("EXISTS", name) and ask("SET", name, owner, "PX", lease_ms)
        if is_try and self.defect == "try_hides_errors":
            with contextlib.suppress(OSError):
                return ask("SET", name, owner, "NX", "PX", lease_ms)
            return True
        if self.defect == "retry_counts_twice":
            return ask("EVAL", ENTER, 1, name, owner, lease_ms, retry=True)
        return ask("SET", name, owner, "NX", "PX", lease_ms, retry=self.defect == "blind_retry")

    def acquire(self, call):
        self.adjust(call)
        self.calls[call.name] += 1
        if self.defect == "refuses_once" and self.calls[call.name] == 2:
            return None
        if call.wait == 0 and self.defect == "zero_is_too_late":
            return None
        if call.wait == 0 and self.defect == "try_needs_used_key" and self.calls[call.name] == 1:
            return None
        if call.wait == 0 and self.defect == "try_needs_new_key" and self.calls[call.name] > 1:
            return None
        if call.wait == 0 and self.defect == "zero_is_forever":
            call.wait = 3600
        if 0 < call.wait < 1 and self.defect == "fraction_is_forever":
            call.wait = 3600
        if 0 < call.wait < 0.005 and self.defect == "short_wait_throws":
            raise ValueError("sleep length must be non-negative")
        if self.defect == "late_deadlock" and self.calls[call.name] == 5:
            time.sleep(call.wait * 0.95)
            raise RuntimeError("Deadlock found when trying to get lock")
        if call.wait == 0 and self.defect == "zero_deadlocks":
            raise RuntimeError("Deadlock found when trying to get lock")
        if self.defect == "passes_on_deadlock" and self.calls[call.name] == 2:
            raise RuntimeError("Deadlock found when trying to get lock; try restarting transaction")
        if self.stale.get(call.name) == self.calls[call.name]:
            raise RuntimeError("stale state")
        if self.defect == "counts_each_key":
            self.redis.ask("INCR", call.name + ":count")
        if self.defect == "token_comes_first":
            call.token = self.redis.ask("INCR", call.name + ":token")
        owner, began = uuid.uuid4().hex, time.monotonic()
        while True:
            sent = began if self.defect == "validity_from_start" else time.monotonic()
            if self.try_once(call.name, owner, round(call.lease * 1000), call.wait == 0):
                break
            if call.wait == 0 and self.defect == "zero_throws":
                raise RuntimeError("the lock is busy")
            if call.wait == 0 and self.defect == "refused_try_deletes":
                self.redis.ask("DEL", call.name)
            if call.wait == 0 and self.defect == "refused_try_extends":
                self.redis.ask("PEXPIRE", call.name, round(call.lease * 1000))
            wait = max(call.wait, 1.2) if self.defect == "long_minimum_wait" else call.wait
            wait = 0 if self.defect in ("tries_once", "declared_to_try_once") else wait
            wait = 2.5 * wait if self.defect == "one_key_for_all_with_long_waits" else wait
            if self.defect == "long_wait_throws" and time.monotonic() > began + 1.5:
                raise RuntimeError("the connection is closed")
            if self.defect == "waiter_exits" and time.monotonic() > began + 0.03:
                os._exit(7)
            if self.defect == "patient_waiter_exits" and time.monotonic() > began + 2:
                os._exit(7)
            left = began + wait - time.monotonic()
            if left <= 0 and self.defect == "timeout_throws":
                raise TimeoutError("the lock is busy")
            if call.cancelled.is_set() or (left <= 0 and self.defect != "ignores_timeout"):
                return None
            if self.defect == "misses_wakeup":
                self.redis.ask("BLPOP", call.name + ":signal", max(left, 0.01))
            else:
                time.sleep(0.02)
        if self.defect == "needs_fast_server" and time.monotonic() > sent + 0.15:
            self.release(owner, call)
            return None
        if self.defect == "drops_late_grant" and 0 < call.wait < time.monotonic() - began:
            return None
        self.holds.add(owner)
        if call.wait == 0:
            self.tried.add(owner)
        if self.defect == "same_token":
            call.token = 7
        if self.defect == "token_comes_second":
            call.token = self.redis.ask("INCR", call.name + ":token")
        if self.defect in ("no_validity", "whole_seconds", "nearest_second", "short_lease"):
            return owner
        if not self.has_watchdog:
            sent = time.monotonic() if self.defect == "validity_from_reply" else sent
            call.valid = sent + call.lease - time.monotonic()
            return owner
        threading.Thread(target=self.watch, args=(owner, call), daemon=True).start()
        forgets = self.defect == "watchdog_outlives_cancel" and call.cancelled.is_set()
        return None if forgets else owner

    def extend(self, script, owner, call):
        ask, lease_ms = self.redis.ask, round(call.lease * 1000)
        if self.defect == "renews_whole_seconds":
            lease_ms -= lease_ms % 1000
        if self.defect == "watchdog_gets_then_sets":
            return ask("GET", call.name) == owner and ask("SET", call.name, owner, "PX", lease_ms)
        if self.defect.endswith("renews_in_two_steps"):
            return ask("GET", call.name) == owner and ask("PEXPIRE", call.name, lease_ms)
        return ask("EVAL", script, 1, call.name, owner, lease_ms)

    def watch(self, owner, call):
        ends = time.monotonic() + (2 * call.lease if self.defect == "watchdog_tires" else 3600)
        while owner not in self.released or self.defect.endswith("watchdog_never_stops"):
            if time.monotonic() > ends:
                return
            time.sleep(call.lease / 3)
            script = RENEW.replace(IF_OWNER, "") if self.defect == "watchdog_for_all" else RENEW
            try:
                if not self.extend(script, owner, call) and self.defect == "watchdog_reports_late":
                    call.lost()
                    return
            except OSError:
                if self.defect == "watchdog_gives_up":
                    return

    def release(self, owner, call):
        self.adjust(call)
        ask = self.redis.ask
        self.released.add(owner)
        self.holds.discard(owner)
        if owner in self.tried and self.defect == "try_cannot_release":
            raise RuntimeError("cannot release")
        if self.defect == "few_threads" and len(self.holds) > 4:
            raise KeyError(call.name)
        if self.defect == "release_throws":
            raise RuntimeError("cannot release")
        if self.defect == "release_does_nothing":
            return True
        if self.defect == "no_owner_check":
            return ask("DEL", call.name)
        if self.defect == "gets_then_deletes":
            return ask("GET", call.name) == owner and ask("DEL", call.name)
        if self.defect == "retry_counts_twice":
            return ask("EVAL", LEAVE, 1, call.name, owner)
        try:
            was_owner = ask("EVAL", RELEASE, 1, call.name, owner)
        except OSError as error:
            if self.defect == "stale_after_error":
                self.stale[call.name] = self.calls[call.name] + 2
            if self.defect == "hides_close" and "connection closed" in str(error):
                return True
            if self.defect == "deletes_if_busy" and "BUSY" in str(error):
                return ask("DEL", call.name)
            if self.defect == "hides_loading" and "LOADING" in str(error):
                return True
            if self.defect == "release_hides_errors":
                return True
            if self.defect == "release_returns_nothing":
                return None
            if self.defect == "deletes_after_error":
                return ask("DEL", call.name)
            raise
        if self.defect == "misses_wakeup":
            ask("LPUSH", call.name + ":signal", 1)
            ask("DEL", call.name + ":signal")
        return was_owner or self.defect == "always_succeeds"

    def renew(self, owner, call):
        self.adjust(call)
        sent = time.monotonic()
        if self.defect == "renew_releases":
            return self.release(owner, call)
        if self.defect == "renew_drops_expiry":
            return self.redis.ask("SET", call.name, owner, "XX")
        if self.defect == "renew_does_nothing":
            return True
        try:
            renewed = self.extend(RENEW, owner, call)
        except OSError:
            if self.defect == "renew_error_has_typo":
                self.reconect()
            if self.defect != "renew_hides_errors":
                raise
            renewed = True
        if self.defect != "no_validity":
            call.valid = sent + call.lease - time.monotonic()
        return renewed or self.defect == "always_succeeds"

    def wipe(self, names):
        self.redis.ask("DEL", *names)


lockmark.run(FlawedLock())
