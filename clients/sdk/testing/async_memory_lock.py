"""The lock of memory_lock.py with an asynchronous acquire."""

import asyncio

import lockmark
from memory_lock import MemoryLock


class AsyncMemoryLock(MemoryLock):
    async def acquire(self, call):
        if call.key == "waits":
            print("acquiring", call.name, flush=True)
            await asyncio.Event().wait()
        await asyncio.sleep(0)
        return super().acquire(call)


lockmark.run(AsyncMemoryLock())
