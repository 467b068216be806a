"""The lock of memory_lock.py with an asynchronous acquire and release."""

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

    async def release(self, handle, call):
        if self.is_first_release(call, "stalls"):
            print("releasing", call.name, flush=True)
            try:
                await asyncio.Event().wait()
            finally:
                asyncio.current_task().cancel()  # as a library does that passes a cancellation on
        await asyncio.sleep(0)
        return super().release(handle, call)


lockmark.run(AsyncMemoryLock())
