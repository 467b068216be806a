"""Asks the server of known_servers_test.py once for each acquire. Every key is used only once.

With options.serial_s, the acquires of one process also take turns for that long.
"""
import socket
import threading
import time

import lockmark


class QueuedLock(lockmark.Adapter):
    def connect(self, setup):
        self.address, self.local = (setup.host, setup.port), threading.local()
        self.serial_s, self.turn = float(setup.options.get("serial_s", 0)), threading.Lock()

    def acquire(self, call):
        if not hasattr(self.local, "server"):
            self.local.server = socket.create_connection(self.address)
        with self.turn:
            time.sleep(self.serial_s)
        self.local.server.sendall(b"A")
        return self.local.server.recv(1)

    def release(self, handle, call):
        return True


lockmark.run(QueuedLock())
