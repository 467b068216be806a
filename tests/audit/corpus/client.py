"""The adapter for every lock of the corpus. `--set options.lock=NAME` selects the lock."""

import lockmark
from entries import find


class CorpusAdapter(lockmark.Adapter):
    def connect(self, setup):
        name = setup.options.get("lock", "")
        entry = find(name)
        if not entry:
            raise ValueError(f"options.lock is '{name}', but `run --list` shows no such lock")
        self.lock = entry.type(setup)
        setup.label = name
        setup.features.clear()
        setup.features.update({"server-side wait", "cancel"}, self.lock.features)
        self.lock.start()

    def acquire(self, call):
        return self.lock.acquire(call)

    def release(self, handle, call):
        return self.lock.release(handle, call)

    def renew(self, handle, call):
        return self.lock.renew(handle, call)

    def wipe(self, names):
        self.lock.wipe(names)


lockmark.run(CorpusAdapter())
