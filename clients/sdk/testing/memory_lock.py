"""An in-memory lock for test_helpers.py. The locks in the other languages behave in the same way.

It prints to standard output, and lets a holder acquire again. The handle and the token are the
number of holds. Acquiring "waits" blocks until cancelled, acquiring "throws" fails, and releasing
"silent" returns nothing. The first release of "stalls" blocks until cancelled, and that of "flaky"
fails. Acquiring "doomed" reports its loss at once, and a wipe reports the loss of each key's latest
grant.
"""

import lockmark


class MemoryLock(lockmark.Adapter):
    def connect(self, setup):
        if "fail" in setup.options:
            raise OSError(f"rejected {setup.password}")
        self.holders, self.grants, self.tried = {}, {}, set()
        setup.features |= {"cancel", setup.options.get("feature", "cancel")}
        if "polls" in setup.options:
            setup.features.remove("server-side wait")
        if "fixed_ms" in setup.options:
            setup.fixed_lease = float(setup.options["fixed_ms"]) / 1000
        setup.version, setup.label = f"lease {setup.lease * 1000:.0f}", "memory"

    def acquire(self, call):
        print("acquiring", call.name, flush=True)
        if call.key == "waits":
            call.cancelled.wait()
            return None
        if call.key == "throws":
            raise OSError("broken")
        if call.key == "doomed":
            call.lost()
        holders = self.holders.setdefault(call.name, [])
        if holders and not call.shared and call.client not in holders:
            return None
        holders.append(call.client)
        self.grants[call.name] = call
        call.token = len(holders)
        return call.token

    def renew(self, handle, call):
        call.token = handle
        return call.client in self.holders[call.name]

    def is_first_release(self, call, key):
        if call.key != key or key in self.tried:
            return False
        self.tried.add(key)
        return True

    def release(self, handle, call):
        print("releasing", call.name, "with", handle, flush=True)
        if self.is_first_release(call, "stalls"):
            call.cancelled.wait()
            raise lockmark.Refused("cancelled")
        if self.is_first_release(call, "flaky"):
            raise OSError("broken")
        if call.client not in self.holders[call.name]:
            return False
        self.holders[call.name].remove(call.client)
        return None if call.key == "silent" else True

    def wipe(self, names):
        for name in names:
            self.holders[name] = []
            self.grants[name].lost()


if __name__ == "__main__":
    lockmark.run(MemoryLock())
