"""ZooKeeper's lock recipe. Replace the method bodies with calls to your own lock.

Run it with: lockmark audit --on local:zookeeper --client my_lock.py
"""
# mypy: disable-error-code="import-not-found, import-untyped, misc"

from __future__ import annotations

import contextlib
import threading
import time
import uuid

import lockmark
from kazoo.client import KazooClient, KazooState
from kazoo.exceptions import NoNodeError, ThrottledOpError
from kazoo.retry import ForceRetryError


class MyLock(lockmark.Adapter):
    def connect(self, setup: lockmark.Setup) -> None:
        self.run_node = setup.prefix.rstrip("/")
        self.zookeeper = KazooClient(
            ",".join(setup.hosts) + setup.path, timeout=setup.session_timeout, use_ssl=setup.tls,
            auth_data=[("digest", f"{setup.user}:{setup.password}")] if setup.password else None,
            command_retry={"max_tries": -1, "max_delay": 0.5},
        )
        # Without a connection, the session and its locks may expire unnoticed.
        self.zookeeper.add_listener(lambda state: setup.alive(state == KazooState.CONNECTED))
        self.zookeeper.start(timeout=setup.connect_timeout)
        setup.features.add("fair")

    # kazoo's own Lock can overrun its timeout and leave its node behind, which fails an audit.
    def acquire(self, call: lockmark.Call) -> str | None:
        owner, deadline, granted = uuid.uuid4().hex, time.monotonic() + call.wait, False
        try:
            node = self.zookeeper.create(  # call.name is an absolute path
                f"{call.name}/{owner}-", ephemeral=True, sequence=True, makepath=True
            )
            granted = self.wait_until_first(call.name, node.rpartition("/")[2], deadline)
            return node if granted else None
        finally:
            if not granted:
                self.zookeeper.retry(self.leave_queue, call.name, owner)

    def wait_until_first(self, parent: str, child: str, deadline: float) -> bool:
        changed = threading.Event()
        while True:
            changed.clear()
            queue = sorted(self.zookeeper.get_children(parent), key=lambda name: name[-10:])
            position = queue.index(child)  # raises an error if the session has expired
            if position == 0:
                return True
            ahead = f"{parent}/{queue[position - 1]}"
            must_wait = self.zookeeper.exists(ahead, watch=lambda _: changed.set())
            if must_wait and not changed.wait(deadline - time.monotonic()):
                return False

    def leave_queue(self, parent: str, owner: str) -> None:
        """Search for the node, because a create may have succeeded without a reply."""
        try:
            self.zookeeper.sync(parent)
            for child in self.zookeeper.get_children(parent):
                if child.startswith(owner):
                    self.zookeeper.delete(f"{parent}/{child}")
        except NoNodeError:
            pass
        except ThrottledOpError as error:
            raise ForceRetryError from error

    def release(self, node: str, call: lockmark.Call) -> None:
        # There is no result, because a retry cannot tell who deleted the node.
        with contextlib.suppress(NoNodeError):
            self.zookeeper.retry(self.zookeeper.delete, node)

    def wipe(self, names: list[str]) -> None:
        self.zookeeper.delete(self.run_node, recursive=True)

    def close(self) -> None:
        self.zookeeper.stop()


lockmark.run(MyLock())
